//go:build component

package gatewaymesh_test

import (
	"crypto/x509"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// push publishes roots, and waits until the proxy reports exactly those.
func (r *rig) push(roots ...*x509.Certificate) {
	r.t.Helper()
	bundle := svid.NewBundle(roots...)
	trust, err := resource.New("trust", &discoveryv1.TrustBundle{RootsDer: bundle.DER()})
	must.NoError(r.t, err)
	r.cache.Share(trust)
	wait.Contains(r.t, fmt.Sprint(bundle.Fingerprints()), func() string { return fmt.Sprint(r.cache.Proxies()[0].Status.PushedRoots) })
}

func TestCARotationLosesNoRequest(t *testing.T) {
	r := start(t)
	issuer := controller.New(t)
	old, next := r.ca.CA, issuer.CA
	a, b := r.startPod("a", "a"), r.startPod("b", "b")
	r.apply(a.manifest("True"), service("fresh", "http", a), b.manifest("True"), service("kept", "kubernetes.io/h2c", b))
	r.reach("fresh", a.meshed("http/1.1"))
	r.reach("kept", b.meshed("h2"))
	r.push(old.Root)

	var done atomic.Bool
	var clients sync.WaitGroup
	stop := func() { done.Store(true); clients.Wait() }
	defer stop()
	for host, path := range map[string]string{"fresh": "/serial", "kept": "/"} { // each request for /serial needs a handshake
		clients.Go(func() {
			for !done.Load() {
				if got := r.post(host, path); !strings.HasPrefix(got, "200 ") {
					t.Errorf("lost a request: %s", got)
					return
				}
			}
		})
	}
	certify := func(issuer *controller.CA, trusted ...*controller.CA) {
		r.certify(a, "a", issuer, trusted...)
		r.certify(b, "b", issuer, trusted...)
		goal := a.requests.Load() + 10
		wait.Contains(r.t, "true", func() string { return fmt.Sprint(a.requests.Load() >= goal || t.Failed()) })
	}

	controller.WriteBundle(t, r.ca.BundlePath(), old.Root, next.Root) // never refreshed again
	certify(old, old, next)
	r.push(old.Root, next.Root)
	certify(next, old, next) // at once, because the report means that Envoy trusts the new root
	r.ca.Answer(issuer.AnswerForPod(controller.ProxyID, r.config.PodName, 2*time.Minute))
	r.streams.Renew("test", func(fleet.Peer) bool { return true })
	wait.Contains(r.t, fmt.Sprintf("%x [%[1]x]", next.Root.SubjectKeyId), func() string {
		s := r.cache.Proxies()[0].Status
		return fmt.Sprint(s.IssuerKeyID, " ", s.WorkloadIssuers)
	})
	certify(next, old, next) // lets handshakes that began before the renewal finish
	certify(next, next)
	r.push(next.Root)
	certify(next, next)
	stop()
	if got := r.page(r.config.AdminSocket, "/stats?filter=upstream_rq_retry$"); strings.Count(got, "/80.upstream_rq_retry: 0\n") != 2 {
		t.Errorf("a rotation must not depend on retries: %s", got)
	}
	if n := b.connections.Load(); n > 2 {
		t.Errorf("Envoy opened %d HTTP/2 connections, want at most one for each of its 2 workers", n)
	}

	r.certify(a, "a", old, next)
	wait.Contains(r.t, "503 ", func() string { return r.post("fresh", "/serial") })
}
