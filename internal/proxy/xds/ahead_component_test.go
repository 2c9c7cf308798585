//go:build component

package xds

import (
	"os"
	"os/exec"
	"testing"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/envoyadmin"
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
	r.awaitMarker()
	r.stop()
	must.NoError(r.t, os.RemoveAll(r.dir+"/state"))
	must.NoError(r.t, os.Rename(r.dir+"/earlier", r.dir+"/state"))
	r.serve()
	r.until("configured", func(o resource.Observed) bool { return o.Configured })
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
		r.until("configured from last-good", func(o resource.Observed) bool { return o.Configured && !o.Inherited })
		r.want(host(0), 200)
	})
}

// awaitMarker waits until Envoy has the marker of a complete configuration.
func (r *fixture) awaitMarker() {
	r.t.Helper()
	admin := envoyadmin.New(r.dir + "/admin.sock")
	defer admin.Close()
	wait.Until(r.t, "Envoy has the marker", func() bool { return must.Get(admin.Runtime(r.t.Context(), markerKey))(r.t) != "" })
}

// restartDamaged restarts the server with the store that damage returns.
func (r *fixture) restartDamaged(damage func(store []byte) []byte) {
	r.t.Helper()
	r.stop()
	path := r.dir + "/state/last-good"
	must.NoError(r.t, os.WriteFile(path, damage(must.Get(os.ReadFile(path))(r.t)), 0o600))
	r.serve()
}

func zeroed(store []byte) []byte { return make([]byte, len(store)) }

func TestServingEnvoyStaysConfiguredWithADamagedStore(t *testing.T) {
	for name, damage := range map[string]func([]byte) []byte{
		"the last record is cut":  func(store []byte) []byte { return store[:len(store)-20] },
		"the first record is cut": func(store []byte) []byte { return store[:20] },
		"the file is zeroed":      zeroed,
		"the file is empty":       func([]byte) []byte { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			r.listener("l", r.port)
			cluster := r.service(0, r.back)
			r.clean(r.apply(true))
			r.scope(host(1), cluster) // Envoy's versions do not reveal that a store lacks this update
			r.clean(r.apply(false))
			r.awaitMarker()

			r.restartDamaged(damage)
			r.until("configured", func(o resource.Observed) bool { return o.Configured })
			r.want(host(0), 200)
			r.want(host(1), 200)
			if !r.srv.Observed().Inherited {
				t.Error("the server does not report that its store lacks Envoy's configuration")
			}

			r.scope(host(2), cluster)
			r.clean(r.apply(true))
			r.want(host(2), 200)
		})
	}
}

func TestEnvoyWithoutACompleteConfigurationIsNotConfigured(t *testing.T) {
	for name, prepare := range map[string]func(*fixture){
		"a new Envoy": func(r *fixture) {
			r.kill(r.envoy)
			r.startEnvoy()
		},
		// This is the state of an Envoy whose server stopped between two responses of the first update.
		"an Envoy with listeners, but without the marker": func(r *fixture) {
			admin := envoyadmin.New(r.dir + "/admin.sock")
			defer admin.Close()
			must.NoError(r.t, admin.SetRuntime(r.t.Context(), markerKey, ""))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			r.listener("l", r.port)
			r.service(0, r.back)
			r.clean(r.apply(true))
			r.awaitMarker()
			r.stop()
			prepare(r)

			earlier := len(r.logs())
			r.restartDamaged(zeroed)
			wait.Contains(t, "envoy has no complete configuration", func() string { return r.logs()[earlier:] })
			if o := r.srv.Observed(); o.Configured {
				t.Errorf("observed %+v", o)
			}
		})
	}
}
