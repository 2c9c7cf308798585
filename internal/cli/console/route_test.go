package console

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/report"
)

func TestOnlyCurrentProxiesOfTheScopeHaveAcceptedARoute(t *testing.T) {
	own, other := resource.Name{Name: "own"}, resource.Name{Name: "other"}
	proxies := map[string]fleet.Proxy{
		"current":        {Connected: true, Current: true},
		"gone":           {Current: true},
		"behind":         {Connected: true},
		"warming":        {Connected: true, Pending: []resource.Name{own}},
		"rejects":        {Connected: true, Current: true, Refused: []resource.Rejection{{Name: own}}},
		"rejects-others": {Connected: true, Current: true, Refused: []resource.Rejection{{Name: other}}},
	}
	list := []fleet.Proxy{{ScopeName: "Gateway/a/b", Connected: true, Current: true}}
	for id, p := range proxies {
		p.ID, p.ScopeName = id, scope.Mesh().String()
		list = append(list, p)
	}
	var v routePage
	v.addProxies(list, []report.Requirement{{Scope: scope.Mesh(), Resources: []resource.Name{own}}})
	got := []string{fmt.Sprint(v.Accepted, " of ", v.Sent)}
	for _, p := range v.Proxies {
		got = append(got, p.ID+" "+p.State.Text)
	}
	want := []string{"2 of 6", "rejects Rejected", "gone Disconnected", "behind Updating", "warming Pending", "current Accepted", "rejects-others Accepted"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
