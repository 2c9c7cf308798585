//go:build component && linux

package mesh_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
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
			wait.For(t, "requests move", func() error {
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
	must.NoError(r.t, errors.Join(stopHTTP(), connections.Wait()))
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
	must.NoError(t, from.isRefused(t, cart.address))
}

// The slot is not 0, so the rules redirect each connection to port 18008.
func TestFailoverKeepsTheFamilyAndFollowsAccessPolicies(t *testing.T) {
	r := newRig(t, plan.Config{Slot: 1})
	from, other := r.podWith(netns.DualStack, "front"), r.podWith(netns.DualStack, "other")
	local, remote := r.podWith(netns.DualStack, "local"), r.podWith(netns.DualStack, "remote")
	for _, p := range []*pod{local, remote} {
		p.serveAt(t, p.IP)
		p.serveAt(t, p.IPv6)
	}
	r.put(plan.Registry, node, &meshv1.Topology{Zone: "east"})
	web4, web6 := r.serviceWith(netns.DualStack, "web", isHTTP)
	tcp4, tcp6 := r.serviceWith(netns.DualStack, "tcp", isTCP)
	expect := func(want string, endpoints ...*meshv1.Endpoint) {
		t.Helper()
		for _, s := range []service{web4, tcp4} {
			s.Ports[0].RemoteEndpoints = []*meshv1.Endpoint{remote.endpoint(echoPort), remote.endpoint6()}
			r.setEndpoints(s, endpoints...)
		}
		r.sync()
		for address, want := range map[string]string{web4.address: want + "/4", tcp4.address: want + "/4", web6.address: want + "/6", tcp6.address: want + "/6"} {
			wait.For(t, "requests move", func() error {
				if got := from.spread(t, address, 5); got[want] != 5 {
					return fmt.Errorf("%s: requests by backend: %v, want only %s", address, got, want)
				}
				return nil
			})
		}
	}
	r.allow(remote, from.may(echoPort), from.may(dbPort))
	farAway := []*meshv1.Endpoint{local.endpoint(echoPort), local.endpoint6()}
	for _, e := range farAway {
		e.ForZones = []string{"west"}
	}
	expect("local", farAway...) // another zone comes before another cluster
	expect("remote")

	db := netip.AddrPortFrom(remote.IPv6, dbPort).String()
	listener := remote.Listen(t, db)
	other.client(t, false).expect(http.StatusForbidden, http.MethodGet, web6.address, "")
	other.dial(t, db).ends()
	r.awaitMetric("aether_access", denials(other, remote, "http", 1), denials(other, remote, "tcp", 1))
	from.connect(t, db, listener).works()
}
