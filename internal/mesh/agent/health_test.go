package agent

import (
	"errors"
	"testing"

	"aether.io/aether/internal/discovery/health"
)

func TestFindingsLowerTheState(t *testing.T) {
	for name, c := range map[string]struct{ state, reason, failed, want string }{
		"no failure":             {health.Ready, "", "", "Ready "},
		"no plugin":              {health.Degraded, health.Disconnected, PluginNotInstalled, "NotReady PluginNotInstalled"},
		"no registrar":           {health.Ready, "", RegistrarDisconnected, "Degraded RegistrarDisconnected"},
		"no registrar at first":  {health.NotReady, health.AwaitingSnapshot, RegistrarDisconnected, "NotReady RegistrarDisconnected"},
		"the worse reason stays": {health.NotReady, health.EnvoyDisconnected, InvalidMeshConfig, "NotReady EnvoyDisconnected"},
	} {
		f := finding{reason: c.failed}
		if c.failed != "" {
			f.err = errors.New("failed")
		}
		if s := combine(health.State{State: c.state, Reason: c.reason}, []finding{f}); s.State+" "+s.Reason != c.want {
			t.Errorf("%s: got %s %s, want %s", name, s.State, s.Reason, c.want)
		}
	}
}

func TestAFindingWithoutAReasonKeepsTheState(t *testing.T) {
	if s := combine(health.State{State: health.Ready}, []finding{{err: errors.New("failed")}}); s.State != health.Ready {
		t.Errorf("got %s, want %s", s.State, health.Ready)
	}
}
