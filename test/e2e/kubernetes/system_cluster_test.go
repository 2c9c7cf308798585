//go:build cluster

package kubernetes_test

import (
	"os"
	"testing"

	benchrig "aether.io/aether/test/bench/rig"
	"aether.io/aether/test/framework/programs"
)

// system runs the binaries against a new API server.
func system(t *testing.T) *benchrig.Rig {
	t.Helper()
	dir, err := os.MkdirTemp("", "as") //nolint:usetesting // Unix socket paths must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	r, err := benchrig.Start(t.Context(), benchrig.Config{Programs: programs.Dir(t), Envoy: programs.Envoy(t), Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}
