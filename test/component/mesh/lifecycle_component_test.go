//go:build component && linux

package mesh_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestALeavingPodKeepsItsConnectionsUntilTheyEnd(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	listener := to.Listen(t, ":3306")
	cart, db := r.service("cart", isHTTP, to.endpoint(echoPort)), r.service("db", isTCP, to.endpoint(3306))
	r.sync()
	const request = "GET / HTTP/1.1\r\nHost: cart\r\n\r\n"
	web, tcp := from.dial(t, cart.address), from.dial(t, db.address)
	web.send(request)
	web.response()
	app := accept(t, listener)

	for _, p := range r.enrolled {
		p.plan.Leaving = true
		must.NoError(r.t, r.planner.SetPod(p.plan))
	}
	r.sync()
	wait.For(t, "the listener drains", func() error {
		web.send(request)
		got := web.response()
		if got.Backend != "cart" {
			t.Fatalf("status %d, body %s", got.status, got.body)
		}
		if !got.closing {
			return errors.New("no response asks the client to close the connection")
		}
		return nil
	})
	tcp.send("still open")
	app.receive("still open")

	// The pods join again while their old listeners drain.
	for _, p := range r.enrolled {
		p.plan.Leaving = false
		must.NoError(r.t, r.planner.SetPod(p.plan))
	}
	r.sync()
	from.client(t, false).reaches(cart.address, "cart")
}

func TestOtherChangesCloseNoConnection(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	db := r.service("db", isTCP, to.endpoint(3306))
	r.sync()
	c := from.dial(t, db.address)
	app := accept(t, listener)

	// This replaces the Service's cluster, removes the endpoint, and gives the pod an HTTP port.
	r.setEndpoints(db, r.pod("shop", "other").endpoint(3306))
	r.service("admin", isHTTP, to.endpoint(echoPort))
	r.sync()
	c.send("still open")
	app.receive("still open")
	if r.stat("listener_manager.listener_in_place_updated") != 1 || r.stat("listener_manager.total_listeners_draining") != 0 {
		t.Error("Envoy did not update the inbound listener in place")
	}
}

// Envoy subscribes to route scopes only while it has an HTTP listener.
func TestScopesReachTheFirstPodOfANode(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		to := r.plainPod("shop", "cart")
		to.serve(t, echoPort)
		for round := range 3 {
			cart := r.service(fmt.Sprint("cart-", round), isHTTP, to.endpoint(echoPort))
			r.sync()
			from := r.pod("web", "front")
			r.sync()
			c := from.client(t, false)
			c.get(cart.address)
			c.CloseIdleConnections()
			r.remove(from)
		}
	})
}

// A runtime may delete a namespace before the agent removes its listeners. Envoy must then fail the pod's
// connections instead of opening them in its own namespace.
func TestADeletedNamespaceAffectsOnlyItsPod(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, gone, to := r.pod("web", "front"), r.pod("shop", "gone"), r.pod("shop", "cart")
	gone.serve(t, echoPort)
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	both := r.service("both", isHTTP, to.endpoint(echoPort), gone.endpoint(echoPort))
	r.sync()
	last := gone.dial(t, cart.address)
	gone.Delete()

	last.send("GET / HTTP/1.1\r\nHost: cart\r\n\r\n")
	if got := last.response(); got.status != http.StatusServiceUnavailable {
		t.Errorf("a request from the deleted pod: status %d, body %s", got.status, got.body)
	}
	from.dial(t, gone.address(9000)).ends()
	if got := from.client(t, false).backends(both.address, 20); got["cart"] != 20 {
		t.Errorf("requests by backend: %v", got)
	}
}

func TestAnIdentityCanReturnToANode(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	to := r.pod("shop", "cart")
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	for range 3 {
		from := r.pod("web", "job")
		r.sync()
		if got := from.client(t, false).get(cart.address).caller(); got != from.identity {
			t.Fatalf("the caller is %q", got)
		}
		r.remove(from)
	}
}
