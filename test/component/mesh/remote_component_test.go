//go:build component && linux

package mesh_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
)

// Each pod has its own identity, so every change also replaces the Envoy cluster.
func TestFailoverToAnotherClusterLosesNoRequest(t *testing.T) {
	r := newRig(t, plan.Config{})
	from, local, remote := r.pod("web", "front"), r.pod("shop", "local"), r.pod("shop", "remote")
	local.serve(t, echoPort)
	remote.serve(t, echoPort)
	services := []service{r.service("http", isHTTP), r.service("tcp", isTCP)}
	c := from.client(t, false)
	c.DisableKeepAlives = true
	expect := func(want string, endpoints ...*meshv1.Endpoint) {
		t.Helper()
		for _, s := range services {
			s.Ports[0].RemoteEndpoints = []*meshv1.Endpoint{remote.endpoint(echoPort)}
			r.setEndpoints(s, endpoints...)
		}
		r.sync()
		for _, s := range services {
			eventually(t, func() error {
				if got := c.backends(s.address, 5); got[want] != 5 {
					return fmt.Errorf("%s: requests by backend: %v, want only %s", s.GetName(), got, want)
				}
				return nil
			})
		}
	}
	expect("local", local.endpoint(echoPort))

	stopHTTP := from.load(t, http.MethodPost, services[0].address)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var connections errgroup.Group
	connections.Go(func() error {
		for tick := time.Tick(5 * time.Millisecond); ctx.Err() == nil; <-tick {
			if got, err := c.try(http.MethodPost, services[1].address, "x"); err != nil || got.status != http.StatusOK {
				return fmt.Errorf("TCP: status %d, error %w", got.status, err)
			}
		}
		return nil
	})
	terminating := local.endpoint(echoPort)
	terminating.Ready, terminating.Terminating = false, true
	for range 3 {
		expect("remote", terminating)
		expect("remote")
		expect("local", local.endpoint(echoPort))
	}
	cancel()
	r.must(errors.Join(stopHTTP(), connections.Wait()))
}

// The last local pod stops before its endpoint is removed.
func TestRetriesReachAnotherCluster(t *testing.T) {
	r := newRig(t, plan.Config{})
	from, stopped, remote := r.pod("web", "front"), r.pod("shop", "stopped"), r.pod("shop", "remote")
	remote.serve(t, echoPort)
	cart := r.service("cart", isHTTP)
	cart.Ports[0].RemoteEndpoints = []*meshv1.Endpoint{remote.endpoint(echoPort)}
	r.setEndpoints(cart, stopped.endpoint(echoPort))
	r.sync()
	for version, h2 := range versions {
		if got := from.client(t, h2).expect(http.StatusOK, http.MethodPost, cart.address, "x"); got.Backend != "remote" || got.caller() != from.identity {
			t.Errorf("%s: the application received %s", version, got.body)
		}
	}

	cart.NodeLocal = true
	r.setEndpoints(cart)
	r.sync()
	c := from.client(t, false)
	eventually(t, func() error {
		if got, err := c.try(http.MethodGet, cart.address, ""); got.status != http.StatusServiceUnavailable {
			return fmt.Errorf("with internalTrafficPolicy Local: status %d, error %w", got.status, err)
		}
		return nil
	})
}
