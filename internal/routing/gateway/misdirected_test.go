package gateway

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

func TestMisdirectedHosts(t *testing.T) {
	section := func(name, host string, port uint32, secure bool) Section {
		p := key.Port{Gateway: key.Name{Namespace: "infra", Name: "web"}, Port: port}
		return Section{Name: name, Host: host, Secure: secure, Table: key.NewTable(p, key.Name{}, name, secure)}
	}
	rejected := section("rejected", "r.example", 443, true)
	rejected.Rejected = condition.Problem{Reason: "Any"}
	list := []Section{
		section("a", "a.example", 443, true), section("wild", "*.example", 443, true), section("any", "*", 443, true),
		section("deep", "*.deep.example", 443, true), section("other-port", "b.example", 8443, true),
		section("plain", "c.example", 80, false), section("plain-any", "*", 80, false), rejected,
	}
	for name, want := range map[string][]string{
		"a":          {"*", "*.deep.example", "*.example"},
		"wild":       {"*", "*.deep.example", "a.example"},
		"any":        {"*.deep.example", "*.example", "a.example"},
		"deep":       {"*", "*.example", "a.example"},
		"other-port": nil, "plain": nil, "plain-any": nil, "rejected": nil,
	} {
		i := slices.IndexFunc(list, func(s Section) bool { return s.Name == name })
		got := MisdirectedHosts(list)[i]
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	crowded := func() int {
		markOverLimit(list)
		n := 0
		for _, s := range list {
			if s.OverMisdirectionLimit {
				n++
			}
		}
		return n
	}
	list = append(list, section("below", "x.example", 443, true))
	for i := range MisdirectionLimit - 5 { // the port already has five listeners
		list = append(list, section(fmt.Sprintf("more-%d", i), fmt.Sprintf("h%d.other", i), 443, true))
	}
	if n := crowded(); n > 0 {
		t.Errorf("%d of %d sections are crowded", n, MisdirectionLimit)
	}
	if got := len(MisdirectedHosts(list)[1]); got != MisdirectionLimit-1 {
		t.Errorf("at the limit: got %d misdirected hosts, want %d", got, MisdirectionLimit-1)
	}
	list = append(list, section("one-more", "one-more.other", 443, true))
	if n := crowded(); n != MisdirectionLimit+1 {
		t.Errorf("%d of %d sections are crowded", n, MisdirectionLimit+1)
	}
	got := MisdirectedHosts(list)[1]
	slices.Sort(got)
	if diff := cmp.Diff([]string{"*.deep.example", "a.example", "x.example"}, got); diff != "" {
		t.Errorf("above the limit, want only covered hostnames (-want +got):\n%s", diff)
	}
}
