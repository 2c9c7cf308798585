//go:build component

package gatewaymesh_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/spireagent"
	"aether.io/aether/test/framework/wait"
)

func TestProxyGetsItsSVIDFromSPIRE(t *testing.T) {
	spire := spireagent.New(t)
	r := startWith(t, spire)
	a, plain := r.startPod("a", "a"), r.startPod("plain", "plain")
	certify := func() {
		roots := x509.NewCertPool()
		roots.AddCert(spire.Signer())
		a.tls.Store(&tls.Config{
			MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: roots,
			Certificates: []tls.Certificate{*spire.Issue(spireagent.ID("shop", "a")).TLS()},
		})
	}
	certify()
	id := "spiffe://" + spireagent.TrustDomain + spiffeid.RequireFromString(controller.ProxyID).Path()
	handshake := func() string { return r.post("cart", "/serial") }
	health := func() string { return r.page(r.config.InspectSocket, inspect.ReadyPath) }

	// Without an entry, only the backends in the mesh fail.
	r.apply(a.manifest("True"), plain.manifest("False"), service("cart", "http", a), service("plain", "http", plain))
	r.reach("plain", plain.plain())
	r.reach("cart", "503 ")
	wait.Contains(r.t, proxy.AwaitingMeshSVID, health)
	wait.Contains(r.t, "create one for "+id, health)
	spire.Register("spiffe://"+spireagent.TrustDomain+"/other", spireagent.Caller)
	wait.Contains(r.t, "SPIRE gives the proxy only", health)
	spire.Register(id, spireagent.Caller)
	r.reach("cart", "200 a got order from "+id)
	wait.Contains(r.t, `"Ready"`, health)

	spire.Prepare()
	spire.Taint()
	r.expect("cart", "/serial", "200 serial") // closes the pooled connection
	r.expect("cart", "/serial", "200 serial")
	spire.Activate()
	certify()
	wait.Contains(r.t, "200 serial", handshake)
	wait.Contains(r.t, "200 serial", handshake)
	for _, p := range r.cache.Proxies() { // a rotation of the built-in CA must not wait for SPIRE's certificates
		if s := p.Status; len(s.WorkloadIssuers) > 0 {
			t.Errorf("the proxy reports the issuers %v", s.WorkloadIssuers)
		}
	}

	spire.Stop()
	r.stopProxy()
	r.startProxy()
	wait.Contains(r.t, "the SPIRE agent does not answer", health)
	wait.Contains(r.t, `"Ready"`, health)
	r.expect("cart", "/serial", "200 serial")
	r.expect("cart", "/serial", "200 serial")
	spire.Start()
	wait.Contains(r.t, "false", func() string { return fmt.Sprint(strings.Contains(health(), "SPIRE agent")) })

	spire.Unregister(spireagent.Caller)
	wait.Contains(r.t, "503 ", handshake)
	r.expect("plain", "/", plain.plain())
	wait.Contains(r.t, `"Ready"`, health)
}
