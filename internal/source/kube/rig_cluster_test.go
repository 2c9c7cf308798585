//go:build cluster

package kube_test

import (
	"os"
	"testing"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/must"
)

// rig is an API server owned by one test.
type rig struct {
	*testing.T
	*apiserver.Server
}

var servers = apiserver.Pool{CRDs: true}

func TestMain(m *testing.M) { os.Exit(servers.Run(m)) }

// newRig starts a server without CRDs.
func newRig(t *testing.T) rig {
	t.Helper()
	return rig{t, apiserver.Start(t)}
}

func (r rig) kubectl(input string, args ...string) string {
	r.Helper()
	out, err := r.Server.Kubectl(r.Context(), input, args...)
	if err != nil {
		r.Fatal(err)
	}
	return out
}

// installCRDs installs the Gateway API and Aether CRDs.
func (r rig) installCRDs() {
	r.Helper()
	must.NoError(r.T, r.InstallCRDs(r.Context()))
}

func (r rig) stop(programs ...string) {
	r.Helper()
	for _, p := range programs {
		if err := r.Stop(p); err != nil {
			r.Fatal(err)
		}
	}
}

func (r rig) start() {
	r.Helper()
	if err := r.StartAll(); err != nil {
		r.Fatal(err)
	}
	if err := r.Ready(r.Context()); err != nil {
		r.Fatal(err)
	}
}
