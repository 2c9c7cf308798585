//go:build component && linux

package mesh_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestAPodNeverUsesAnothersIdentity(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	callers, to := []*pod{r.pod("web", "front"), r.pod("web", "admin")}, r.pod("shop", "cart")
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	for version, h2 := range versions {
		clients := []client{callers[0].client(t, h2), callers[1].client(t, h2)}
		for i := range 20 {
			forged := "URI=" + callers[1-i%2].identity
			alias := fmt.Sprintf("X%cForwarded%cClient%cCert", "-_"[i&1], "-_"[i>>1&1], "-_"[i>>2&1])
			for _, address := range []string{cart.address, to.address(echoPort)} {
				got := clients[i%2].get(address, "x-forwarded-client-cert", forged, "x_forwarded_client_cert", forged, alias, forged)
				if got.caller() != callers[i%2].identity || got.Protocol != version || strings.Contains(got.body, forged) {
					t.Fatalf("%s from %s to %s: the application received %s", version, callers[i%2].name, address, got.body)
				}
			}
		}
	}
}

func TestAnEndpointWithAnotherIdentityIsRefused(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "impostor")
	to.serve(t, echoPort)
	claimed := to.endpoint(echoPort)
	claimed.Identity = identity("shop", "cart")
	cart, db := r.service("cart", isHTTP, claimed), r.service("db", isTCP, claimed)
	r.put(plan.Registry, to.IP.String(), &meshv1.Peer{Ip: to.IP.String(), Identity: claimed.GetIdentity()})
	r.sync()

	from.client(t, false).expect(http.StatusServiceUnavailable, http.MethodGet, cart.address, "")
	from.dial(t, db.address).ends()
	from.dial(t, to.address(echoPort)).ends()
	for _, cluster := range []string{"shop/cart/80", "tcp/shop/db/80", "pods"} {
		if r.stat("cluster."+cluster+".ssl.fail_verify_san") == 0 {
			t.Errorf("cluster %s reports no failed verification", cluster)
		}
	}
	if n := r.stat("cluster.aether-application.upstream_cx_total"); n != 0 {
		t.Errorf("Envoy opened %d connections to the application", n)
	}
}

func TestInboundAdmitsOnlyTheTrustDomain(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	outsider, to := r.plainPod("other", "outsider"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	r.sync()
	valid := r.issue(r.ca, identity("web", "gateway")).TLS()
	request := func(certificate *tls.Certificate, sni, alpn string) error {
		conn := tls.Client(outsider.dial(t, to.address(mesh.InboundPort)).Conn, &tls.Config{
			InsecureSkipVerify: true, ServerName: sni, NextProtos: []string{alpn},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
		})
		_, _ = conn.Write([]byte("GET / HTTP/1.1\r\nHost: cart\r\n\r\n")) // a failure also fails the read
		_, err := conn.Read(make([]byte, 1))
		return err
	}
	for _, alpn := range []string{"http/1.1", mesh.ALPNTCP} {
		for name, certificate := range map[string]*tls.Certificate{
			"no certificate":       {},
			"another CA":           r.issue(keypair.Authority(t, "other", nil), identity("web", "front")).TLS(),
			"another trust domain": r.issue(r.ca, "spiffe://example.org.test/ns/web/sa/front").TLS(),
		} {
			if request(certificate, "8080", alpn) == nil {
				t.Errorf("%s: a client with %s was served", alpn, name)
			}
		}
		for _, sni := range []string{"", "cart", "08080", "18008"} {
			if request(valid, sni, alpn) == nil {
				t.Errorf("%s: SNI %q was served", alpn, sni)
			}
		}
	}
	if n := r.stat("cluster.aether-application.upstream_cx_total"); n != 0 {
		t.Errorf("Envoy opened %d connections to the application", n)
	}
	must.NoError(r.t, request(valid, "8080", "http/1.1"))
	must.NoError(r.t, request(valid, "8080", mesh.ALPNTCP))
}

func TestTheKeyExchangeIsPostQuantum(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	enrolled, peer := r.pod("web", "front"), r.plainPod("shop", "cart")
	enrolled.serve(t, echoPort)
	peer.identity = identity("shop", "cart")
	listener := peer.Listen(t, fmt.Sprint(":", mesh.InboundPort))
	db := r.service("db", isTCP, peer.endpoint(echoPort))
	r.sync()
	// The peer also offers classical groups, so the result shows the preference of Envoy's inbound side.
	config := &tls.Config{
		Certificates:       []tls.Certificate{*r.issue(r.ca, peer.identity).TLS()},
		InsecureSkipVerify: true, ServerName: "8080", NextProtos: []string{mesh.ALPNTCP},
	}
	check := func(side string, conn *tls.Conn) {
		must.NoError(t, conn.HandshakeContext(t.Context()))
		if s := conn.ConnectionState(); s.CurveID != tls.X25519MLKEM768 || s.HelloRetryRequest {
			t.Errorf("the %s side uses %v; second ClientHello: %t", side, s.CurveID, s.HelloRetryRequest)
		}
	}
	check("inbound", tls.Client(peer.dial(t, enrolled.address(mesh.InboundPort)).Conn, config))
	enrolled.dial(t, db.address)
	check("outbound", tls.Server(accept(t, listener).Conn, config))
}

func TestAFirstCallSucceedsWithoutTheAgent(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	to := r.pod("shop", "cart")
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	from := r.pod("web", "front")
	r.sync()
	wait.For(t, "the secret is active", func() error {
		page, err := r.plane.Admin(t.Context(), "/config_dump?resource=dynamic_active_secrets&mask=name")
		if !strings.Contains(page, "client/"+from.identity) {
			return fmt.Errorf("secrets: %s, error %w", page, err)
		}
		return nil
	})
	r.plane.StopServer()
	if got := from.client(t, false).get(cart.address).caller(); got != from.identity {
		t.Errorf("the caller is %q", got)
	}
}
