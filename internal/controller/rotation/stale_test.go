package rotation

import (
	"testing"

	"aether.io/aether/internal/identity/ca"
)

func TestNamespaceThatRefusesTheBundleDelaysNoStep(t *testing.T) {
	for name, lag := range map[string]func(*scenario){
		"the mounted bundle is outdated": func(s *scenario) { s.Clients[0].Status.MountedRoots = nil },
		"the proxy cannot connect":       func(s *scenario) { s.Clients = nil },
	} {
		for stale, want := range map[string]action{"ns": advance, "other": hold} {
			s := ready(ca.StepSign)
			s.Pods[0].Namespace, s.StaleBundles = "ns", []string{stale}
			lag(s)
			if d := decide(s.Rotation, s.Fleet, s.Timing, s.now); d.action != want {
				t.Errorf("%s, and namespace %s refuses the bundle: %+v, want action %d", name, stale, d, want)
			}
		}
	}
}
