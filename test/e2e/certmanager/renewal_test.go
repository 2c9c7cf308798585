//go:build cluster

// Package certmanager_test tests Aether with cert-manager's controllers, which issue and renew its CA, and obtain
// certificates for Ingresses from an ACME server.
package certmanager_test

import (
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	pages "aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/bench/kube"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/traffic"
)

// certificate names the example's Certificate and its Secret.
const certificate = "coxswain-discovery-ca"

// The test runs a real API server, controller, proxy and Envoy. It takes the kubelet's part in mounting the trust bundle.
func TestCertManagerIssuesAndRenewsTheCA(t *testing.T) {
	r := newRig(t)
	r.eventually("the controller reports the missing Secret", func() error {
		if err := r.readiness(); err == nil || !strings.Contains(err.Error(), "CA Secret absent and mode=external") {
			return errors.Join(errors.New("unexpected readiness"), err)
		}
		return nil
	})
	r.kubectl("apply", "-f", filepath.Join(root, "deploy/manifests/cert-manager-example.yaml"))
	r.kubectl("wait", "--for=condition=Ready", "--timeout="+timeout.String(), "certificate/"+certificate)
	r.eventually("the controller is Ready", r.readiness)

	must.NoError(r.t, r.StartProxy(t.Context()))
	address, host, err := kube.Serve(t.Context(), r.Rig)
	must.NoError(r.t, err)
	flow := traffic.Start(t, address, host, traffic.KeepAlive, traffic.Fresh, traffic.HTTP2, traffic.Once)
	current := r.issued(authority{})
	r.awaitOnly(current)

	t.Log("renew the self-signed CA")
	current = r.rotateRoot(current, r.renew)

	t.Log("move to a CA Issuer")
	r.kubectl("apply", "-f", "testdata/ca-issuer.yaml")
	r.kubectl("wait", "--for=condition=Ready", "--timeout="+timeout.String(), "issuer/company")
	current = r.rotateRoot(current, func() {
		r.kubectl("patch", "certificate", certificate, "--type=merge", "--patch", `{"spec":{"issuerRef":{"name":"company"}}}`)
	})
	if company := r.secret("company-root"); current.issuer != company.keyID || current.keyID == company.keyID {
		t.Fatalf("CA %+v is not an intermediate of %+v", current, company)
	}

	t.Log("renew the intermediate")
	current = r.rotateRoot(current, r.renew)

	t.Log("restart the controller and add a proxy")
	must.NoError(r.t, r.KillController())
	must.NoError(r.t, r.RestartController())
	must.NoError(r.t, r.Simulate(t.Context(), 1, func(int, resource.Update) {}))
	r.awaitOnly(current)

	flow.Stop(t)
	log, err := os.ReadFile(filepath.Join(r.dir, "aether-controller.log"))
	must.NoError(r.t, err)
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "forbidden") {
			t.Errorf("the chart lacks an RBAC permission: %s", line)
		}
	}
}

// authority identifies the CA in a Secret.
type authority struct {
	keyID, issuer string // key IDs of the certificate in tls.crt and of its issuer
	root          string // fingerprint of that certificate, which is the trust anchor even if ca.crt has its root
}

func (r *rig) secret(name string) authority {
	r.t.Helper()
	s, err := r.API.Core.Secrets(namespace).Get(r.t.Context(), name, metav1.GetOptions{})
	must.NoError(r.t, err)
	block, _ := pem.Decode(s.Data["tls.crt"])
	if block == nil {
		r.t.Fatalf("Secret %s has no certificate in tls.crt", name)
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	must.NoError(r.t, err)
	return authority{keyID: hex.EncodeToString(cert.SubjectKeyId), issuer: hex.EncodeToString(cert.AuthorityKeyId), root: svid.NewBundle(cert).Fingerprints()[0]}
}

// renew sets the condition with which cert-manager starts every renewal, as cmctl renew does.
func (r *rig) renew() {
	r.kubectl("patch", "certificate", certificate, "--subresource=status", "--type=json", "--patch",
		`[{"op":"add","path":"/status/conditions/-","value":{"type":"Issuing","status":"True","reason":"ManuallyTriggered"}}]`)
}

// issued waits until cert-manager has stored a key other than that of old, and returns its CA.
func (r *rig) issued(old authority) (next authority) {
	r.t.Helper()
	r.eventually("cert-manager has stored a new key", func() error {
		if next = r.secret(certificate); next.keyID == old.keyID {
			return fmt.Errorf("the Certificate's status is %s", r.kubectl("get", "certificate", certificate, "-o=jsonpath={.status}"))
		}
		return nil
	})
	return next
}

// rotateRoot calls change, which must lead to a CA with another root, and returns that CA. It delays the
// proxy and then the kubelet, and checks that the rotation waits for each.
func (r *rig) rotateRoot(old authority, change func()) authority {
	r.t.Helper()
	must.NoError(r.t, r.Signal("aether-proxy", syscall.SIGSTOP)) // Envoy keeps serving
	change()
	next := r.issued(old)
	r.awaitHeld(ca.StepPrepare, old, old)
	must.NoError(r.t, r.Signal("aether-proxy", syscall.SIGCONT))
	r.awaitHeld(ca.StepSign, next, old)
	must.NoError(r.t, r.MountBundle(r.t.Context()))
	r.awaitRetired(next)
	return next
}

// awaitHeld waits until the given step trusts two roots and waits only for the proxy.
func (r *rig) awaitHeld(step ca.Step, signer, server authority) {
	r.t.Helper()
	r.eventually(fmt.Sprintf("step %s waits for the proxy", step), func() error {
		s, err := inspect[rotation.Status](r, pages.CAPath)
		if s.Step != step || s.KeyID != signer.keyID || s.ServerKeyID != server.keyID || len(s.Roots) != 2 ||
			len(s.WaitingFor) != 1 || s.WaitingFor[0].Kind != rotation.KindClient {
			return errors.Join(fmt.Errorf("the CA status is %+v", s), err)
		}
		return nil
	})
}

// awaitRetired waits until the rotation to next has passed all four steps.
func (r *rig) awaitRetired(next authority) {
	r.t.Helper()
	r.eventually("each step has an Event", func() error {
		events := r.kubectl("get", "events", "--field-selector=reason="+rotation.ReasonStep)
		for _, step := range ca.Steps() {
			if !strings.Contains(events, rotation.Describe(step, next.keyID)) {
				return fmt.Errorf("step %s is missing:\n%s", step, events)
			}
		}
		return nil
	})
	r.awaitOnly(next)
}

// awaitOnly waits until the controller and all proxies use the given CA and trust only its root.
func (r *rig) awaitOnly(want authority) {
	r.t.Helper()
	only := []string{want.root}
	r.eventually("only the current CA is in use", func() error {
		s, err := inspect[rotation.Status](r, pages.CAPath)
		if s.Step != ca.StepIdle || s.KeyID != want.keyID || s.ServerKeyID != want.keyID || !slices.Equal(s.Roots, only) || len(s.Cuts) > 0 || s.Error != "" {
			return errors.Join(fmt.Errorf("the CA status is %+v, want %+v", s, want), err)
		}
		must.NoError(r.t, r.MountBundle(r.t.Context()))
		proxies, err := inspect[[]fleet.Proxy](r, pages.ProxiesPath)
		if !slices.ContainsFunc(proxies, func(p fleet.Proxy) bool { return p.ID == "proxy-1" }) || slices.ContainsFunc(proxies, func(p fleet.Proxy) bool {
			return !p.Current || p.Status.IssuerKeyID != want.keyID || !slices.Equal(p.Status.MountedRoots, only) || !slices.Equal(p.Status.PushedRoots, only)
		}) {
			return errors.Join(fmt.Errorf("the proxies are %+v, want %+v", proxies, want), err)
		}
		return nil
	})
}
