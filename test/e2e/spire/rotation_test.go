//go:build cluster

// Package spire_test tests the webhook and the mesh with a real SPIRE. It installs SPIRE in the
// cluster from "make cluster-up", upgrades Aether to use it and reverts both afterwards.
package spire_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/cluster/spire"
	"aether.io/aether/test/framework/pods"
)

// Names of the webhook's Service and ValidatingWebhookConfiguration.
const (
	webhook       = release.Name + "-controller-webhook"
	configuration = webhook + "." + release.Namespace
)

// ttl is the lifetime of SVIDs. SPIRE rotates them at half that time.
const ttl = time.Minute

// rig is a cluster with SPIRE.
type rig struct {
	*pods.Rig
	*spire.SPIRE
}

func newRig(t *testing.T) rig {
	t.Helper()
	r := pods.New(t)
	cache, err := build.Cache()
	if err != nil {
		t.Fatal(err)
	}
	program, err := build.SPIRE(r.Root).Find(cache)
	if err != nil {
		t.Fatal(err)
	}
	s, err := spire.New(spire.Config{Cluster: r.Cluster, Program: program, SVIDTTL: ttl, Out: t.Output()})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Cluster.Kubectl(t.Context(), "", "get", "namespace", spire.Namespace); err == nil {
		t.Fatal("SPIRE is already installed, but this test installs its own: run make cluster-up without SPIRE=1")
	}
	t.Cleanup(func() { // runs after the pods that mount SPIRE volumes are gone
		if err := s.Down(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	if err := s.Up(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.State(t.Context()))
		}
	})
	return rig{r, s}
}

// use configures Aether to use SPIRE until the test ends, and waits until the controller is ready. It
// passes args to Helm.
func (r rig) use(ctx context.Context, args ...string) {
	r.Helper()
	chart := filepath.Join(r.Root, "charts/aether")
	r.Cleanup(func() {
		with := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component in (controller, shared-proxy)", "--output=name"))
		with = slices.DeleteFunc(with, func(pod string) bool {
			return r.System("get", pod, "--ignore-not-found", "--output=jsonpath={.spec.volumes[*].csi}") == ""
		})
		if err := r.Install(context.WithoutCancel(ctx), release.Name, chart, "--take-ownership", "--force-conflicts"); err != nil {
			r.Error(err)
			return
		}
		for _, pod := range with { // Settled needs the test's context, which is canceled by now
			r.System("wait", "--for=delete", pod, "--timeout="+pods.Timeout.String())
		}
	})
	args = append([]string{"--take-ownership", "--force-conflicts", "--values", filepath.Join(r.Root, spire.Values)}, args...)
	if err := r.Install(ctx, release.Name, chart, args...); err != nil {
		r.Fatal(err)
	}
	r.WaitForRollout("aether-controller", "controller")
}

// waitForLog waits until the log of a controller contains the text.
func (r rig) waitForLog(words string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		if log := r.System("logs", "--selector=app.kubernetes.io/component=controller", "--tail=-1"); !strings.Contains(log, words) {
			return "the controller has not logged " + words + ":\n" + log
		}
		return ""
	})
}

// certificate returns the webhook certificate of the controller pod at ip, after verifying it against
// SPIRE's bundle.
func (r rig) certificate(ctx context.Context, ip string) (*x509.Certificate, error) {
	bundle, err := r.Bundle(ctx)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(bundle)) {
		return nil, fmt.Errorf("bundle %q", bundle)
	}
	address := net.JoinHostPort(ip, "9443")
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	conn, err := (&tls.Dialer{Config: &tls.Config{
		RootCAs: pool, ServerName: webhook + "." + release.Namespace + ".svc", MinVersion: tls.VersionTLS13,
	}}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// rotated waits until every controller pod presents a different certificate, and returns them by pod IP.
func (r rig) rotated(from map[string]*x509.Certificate) map[string]*x509.Certificate {
	r.Helper()
	to := map[string]*x509.Certificate{}
	for ip := range strings.FieldsSeq(r.System("get", "pods", "--selector=app.kubernetes.io/component=controller", "--output=jsonpath={.items[*].status.podIP}")) {
		r.Eventually(func(ctx context.Context) string {
			cert, err := r.certificate(ctx, ip)
			if err != nil {
				return err.Error()
			}
			if cert.Equal(from[ip]) {
				return "the webhook at " + ip + " still has certificate " + cert.SerialNumber.String()
			}
			to[ip] = cert
			return ""
		})
	}
	if len(to) == 0 {
		r.Fatal("no controller pod has an IP address")
	}
	return to
}

// trusted waits until the webhook's caBundle matches SPIRE's bundle and returns the number of CA
// certificates.
func (r rig) trusted() int {
	r.Helper()
	count := 0
	r.Eventually(func(ctx context.Context) string {
		text, err := base64.StdEncoding.DecodeString(r.System("get", "validatingwebhookconfiguration", configuration, "--output=jsonpath={.webhooks[0].clientConfig.caBundle}"))
		if err != nil {
			return err.Error()
		}
		bundle, err := r.Bundle(ctx)
		if err != nil {
			return err.Error()
		}
		has := func(pem, in string) bool {
			for _, block := range strings.SplitAfter(strings.TrimSpace(pem)+"\n", "-----END CERTIFICATE-----\n") {
				if !strings.Contains(in, block) {
					return false
				}
			}
			return true
		}
		if count = strings.Count(string(text), "BEGIN"); count == 0 || !has(string(text), bundle) || !has(bundle, string(text)) {
			return fmt.Sprintf("the API server trusts\n%s\nSPIRE has\n%s", text, bundle)
		}
		return ""
	})
	return count
}

func TestWebhookCertificateRotatesUnderWrites(t *testing.T) {
	r := newRig(t)
	ctx := t.Context()
	entry := spire.Controller(release.Namespace, release.Name)

	// Without an agent, or with an SVID that lacks the DNS name, the controller stays ready and logs
	// the problem. Valid writes still succeed.
	nameless := entry
	nameless.DNSNames = nil
	if err := errors.Join(r.Register(ctx, nameless), r.Agents(ctx, false)); err != nil {
		t.Fatal(err)
	}
	r.use(ctx, "--set=mesh.enabled=false", "--set=spire.trustDomain=") // the webhook needs no trust domain
	r.waitForLog("no new webhook certificate from SPIRE")
	w := newWriter(r.Rig)
	if err := w.patch(ctx, `{"spec": {"proxy": {"accessLogSuccessSampleRate": 1}}}`); err != nil {
		t.Errorf("a valid write failed while the webhook was unavailable: %v", err)
	}
	if err := r.Agents(ctx, true); err != nil {
		t.Fatal(err)
	}
	r.waitForLog("lacks the DNS name " + webhook + "." + release.Namespace + ".svc")

	if err := r.Register(ctx, entry); err != nil {
		t.Fatal(err)
	}
	first := r.rotated(nil)
	for _, cert := range first {
		if id := cert.URIs[0].String(); id != entry.ID() {
			t.Errorf("unexpected webhook SPIFFE ID %s", id)
		}
	}
	if n := r.trusted(); n != 1 {
		t.Errorf("SPIRE has %d CA certificates, want 1", n)
	}
	r.Eventually(w.checkRejects) // wait until the API server has loaded the new bundle

	flow := w.start(t)
	// The next CA must be trusted before it starts signing.
	id, err := r.Prepare(ctx)
	if err != nil {
		t.Fatal(err)
	}
	second := r.rotated(first)
	if n := r.trusted(); n != 2 {
		t.Errorf("SPIRE has %d CA certificates, want 2 including the prepared one", n)
	}
	if err := r.Activate(ctx, id); err != nil {
		t.Fatal(err)
	}
	third := second
	for ip, old := range first {
		for string(third[ip].AuthorityKeyId) == string(old.AuthorityKeyId) {
			third = r.rotated(third)
		}
	}
	flow.end(t)
}
