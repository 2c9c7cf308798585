//go:build component

package xds

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// restartBehind applies an edit, and restarts the server with the state from before it. That is the state of a
// server that stopped between sending an update and committing it.
func (r *fixture) restartBehind(edit func()) {
	r.t.Helper()
	r.stop()
	must.NoError(r.t, exec.Command("cp", "-a", r.dir+"/state", r.dir+"/earlier").Run())
	r.serve()
	edit()
	r.clean(r.apply(false))
	r.stop()
	must.NoError(r.t, os.RemoveAll(r.dir+"/state"))
	must.NoError(r.t, os.Rename(r.dir+"/earlier", r.dir+"/state"))
	r.serve()
	wait.Until(r.t, "the server has configured Envoy or found it ahead", func() bool {
		return r.srv.Observed().Configured || strings.Contains(r.logs(), "envoy has a newer configuration")
	})
}

func TestServerRestartDoesNotUndoAnUncommittedUpdate(t *testing.T) {
	start := func(t *testing.T) (r *fixture, allowed string) {
		t.Helper()
		r = newFixture(t)
		r.listener("l", r.port)
		allowed = r.service(0, r.back)
		r.clean(r.apply(true))
		r.restartBehind(func() {
			r.put(host(0), scopeOf(host(0), &routev3.Route{
				Match:  routeTo(allowed).GetMatch(),
				Action: &routev3.Route_DirectResponse{DirectResponse: &routev3.DirectResponseAction{Status: 403}},
			}))
		})
		r.want(host(0), 403)
		return r, allowed
	}
	t.Run("the next update applies, even if it equals the stored state", func(t *testing.T) {
		r, allowed := start(t)
		r.scope(host(0), allowed)
		r.clean(r.apply(true))
		r.want(host(0), 200)
	})
	t.Run("a new Envoy gets the stored state", func(t *testing.T) {
		r, _ := start(t)
		r.kill(r.envoy)
		r.client.CloseIdleConnections()
		r.startEnvoy()
		r.until("configured from last-good", func(o resource.Observed) bool { return o.Configured })
		r.want(host(0), 200)
	})
}
