package standalone

import (
	"slices"
	"testing"
)

func TestEnvoyEscapesItsLog(t *testing.T) {
	in := &Instance{c: Config{State: state(t)}}
	if args := in.envoy().Args; !slices.Contains(args, "--log-format-escaped") {
		t.Errorf("Envoy runs with %q", args)
	}
}
