package rotation

import (
	"strings"
	"testing"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/fleet"
)

func TestStepDoesNotWaitForDeniedPods(t *testing.T) {
	const accounts = "spiffe://cluster.local/ns/ns/sa/"
	for target, want := range map[deny.Target]string{
		{Kind: deny.PodUID, Value: "1"}:                  "ns/offline",
		{Kind: deny.PodUID, Value: "2"}:                  "ns/agent",
		{Kind: deny.SPIFFEID, Value: accounts + "agent"}: "ns/offline",
		{Kind: deny.SPIFFEID, Value: accounts + "proxy"}: "ns/agent",
		{Kind: deny.SPIFFEID, Value: accounts + "other"}: "ns/agent ns/offline",
		{Kind: deny.Serial, Value: "ab"}:                 "ns/agent ns/offline",
	} {
		s := ready(ca.StepPrepare)
		s.Pods = []fleet.Pod{
			{Name: "ns/agent", UID: "1", Namespace: "ns", ServiceAccount: "agent"},
			{Name: "ns/offline", UID: "2", Namespace: "ns", ServiceAccount: "proxy"},
		}
		s.Clients[0].Identity, s.Clients[0].Serial, s.Clients[0].Status = accounts+"agent", "ab", fleet.Status{}
		f := s.WithoutDenied(deny.NewList(target), spiffeid.RequireTrustDomainFromString("cluster.local"))
		var got []string
		for _, w := range waits(s.Rotation, f, s.Timing, s.now) {
			got = append(got, w.Name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("with %s denied, the step waits for %v, want %s", target.Value, got, want)
		}
	}
}
