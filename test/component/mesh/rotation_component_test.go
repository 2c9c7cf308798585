//go:build component && linux

package mesh_test

import (
	"net/http"
	"slices"
	"testing"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// All CAs have the same subject, as those of cert-manager do. Each step changes one secret, so that the
// others must keep working with it.
func TestRotatingTheCAKeepsConnections(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	to.serve(t, echoPort)
	db, cart := r.service("db", isTCP, to.endpoint(3306)), r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	kept, pooled := from.dial(t, db.address), from.client(t, true)
	app := accept(t, listener)
	step := func() {
		t.Helper()
		r.sync()
		kept.send("kept")
		app.receive("kept")
		from.dial(t, db.address).send("new")
		accept(t, listener).receive("new")
		pooled.expect(http.StatusOK, http.MethodGet, cart.address, "")
	}
	step()

	root, above := keypair.Authority(t, "mesh", nil), keypair.Authority(t, "company", nil)
	intermediate, anchor := keypair.Authority(t, "issuer", above), keypair.Authority(t, "issuer", keypair.Authority(t, "unknown", nil))
	below := keypair.Authority(t, "team", anchor)
	trusted := r.ca
	for _, next := range []struct {
		name            string
		trusted, issuer *keypair.Pair
	}{
		{"a root", root, root},
		{"an intermediate below the trusted root", above, intermediate},
		{"a trusted CA that is not self-signed", anchor, anchor},
		{"a root again", r.ca, r.ca},
		{"an intermediate below a trusted CA that is not self-signed", anchor, below},
	} {
		t.Log("rotating to", next.name)
		must.NoError(r.t, r.planner.SetRoots(slices.Concat(trusted.CertPEM(), next.trusted.CertPEM())))
		step()
		for _, p := range []*pod{to, from} {
			svid := r.issue(next.issuer, p.identity)
			chain := svid.CertPEM()
			if next.issuer != next.trusted {
				chain = append(chain, next.issuer.CertPEM()...)
			}
			must.NoError(r.t, r.planner.SetSVID(p.identity, chain, svid.KeyPEM(t)))
			step()
		}
		trusted = next.trusted
		must.NoError(r.t, r.planner.SetRoots(trusted.CertPEM()))
		step()
	}
	for _, stat := range []string{
		"listener_manager.listener_modified", "cluster_manager.cluster_modified",
		"cluster.shop/cart/80.upstream_cx_destroy", "cluster.shop/cart/80.upstream_rq_retry",
	} {
		if n := r.stat(stat); n != 0 {
			t.Errorf("%s is %d", stat, n)
		}
	}
}

func TestARetiredRootVerifiesNoPeer(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	next := keypair.Authority(t, "mesh", nil)
	must.NoError(r.t, r.planner.SetRoots(slices.Concat(r.ca.CertPEM(), next.CertPEM())))
	renewed, stale := r.pod("shop", "renewed"), r.pod("shop", "stale")
	r.setSVID(renewed.identity, r.issue(next, renewed.identity))
	r.sync()
	directions := [][2]*pod{{renewed, stale}, {stale, renewed}}
	for _, d := range directions {
		listener := d[1].Listen(t, ":3306")
		d[0].dial(t, d[1].address(3306)).send("before")
		accept(t, listener).receive("before")
	}

	must.NoError(r.t, r.planner.SetRoots(next.CertPEM()))
	r.sync()
	for _, d := range directions {
		d[0].dial(t, d[1].address(3306)).ends()
	}
	if n := r.stat("cluster.aether-application.upstream_cx_total"); n != len(directions) {
		t.Errorf("Envoy opened %d connections to the applications, want only the %d before the root was retired", n, len(directions))
	}
}
