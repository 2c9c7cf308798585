package routing

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

// fixtureCACerts returns n distinct certificates of about 350 bytes of PEM each.
func fixtureCACerts(t *testing.T, n int) []byte {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	for i := range n {
		template := &x509.Certificate{SerialNumber: big.NewInt(int64(i + 1))}
		der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
		if err != nil {
			t.Fatal(err)
		}
		if err := pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: der}); err != nil {
			t.Fatal(err)
		}
	}
	return out.Bytes()
}

func fixtureBundle(pem []byte) object.Change {
	return change(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "ca"}, Data: map[string]string{"ca.crt": string(pem)}}, object.ConfigMap)
}

// bundled returns a policy for Service s<i> that uses the ConfigMap ca.
func bundled(i int) *gatewayv1.BackendTLSPolicy {
	p := fixturePolicy(i)
	p.Name = fmt.Sprintf("tls%d", i)
	p.Spec.Validation.WellKnownCACertificates = nil
	p.Spec.Validation.CACertificateRefs = []gatewayv1.LocalObjectReference{{Kind: "ConfigMap", Name: "ca"}}
	return p
}

func TestCABundleCountsTowardQuotaPerCluster(t *testing.T) {
	large, small := fixtureBundle(fixtureCACerts(t, 180)), fixtureBundle(fixtureCACerts(t, 1))
	c := testConfig()
	c.SharedMemory = 380_000 // fits three 55 kB routes with their clusters, and two 100 kB bundles
	r := newReplicaOf(t, c)
	r.apply(append(fixture(3), large)...)
	requireOverQuota(t, r)
	for i := range 3 {
		r.apply(change(bundled(i), object.BackendTLSPolicy))
	}
	requireOverQuota(t, r, "shop/r2")

	shared := fixtureRoute(2, 2)
	shared.Spec.Rules[0].BackendRefs[0].Name = "s1" // this cluster is already charged
	r.apply(change(shared, object.HTTPRoute))
	requireOverQuota(t, r)
	r.apply(change(fixtureRoute(2, 3), object.HTTPRoute))
	requireOverQuota(t, r, "shop/r2")

	r.apply(small)
	requireOverQuota(t, r)
	r.apply(large)
	requireOverQuota(t, r, "shop/r2")
	r.apply(object.Change{Key: change(bundled(0), object.BackendTLSPolicy).Key})
	requireOverQuota(t, r)

	r.apply(change(fixturePolicy(0), object.BackendTLSPolicy)) // the system CA bundle exceeds the quota by itself
	requireOverQuota(t, r, "shop/r0")                          // so this route displaces no other
}

func TestClientCertificateCountsTowardQuotaPerCluster(t *testing.T) {
	c := testConfig()
	c.SharedMemory = 380_000
	r := newReplicaOf(t, c)
	r.apply(append(fixture(3), fixtureBundle(fixtureCACerts(t, 1)))...)
	for i := range 3 {
		r.apply(change(bundled(i), object.BackendTLSPolicy))
	}
	shown := fixtureSecret(0)
	shown.Name = "shown"
	gw := fixtureGateway()
	gw.Spec.TLS = &gatewayv1.GatewayTLSConfig{Backend: &gatewayv1.GatewayBackendTLS{ClientCertificateRef: &gatewayv1.SecretObjectReference{Name: "shown"}}}
	r.apply(change(shown, object.Secret), change(gw, object.Gateway))
	requireOverQuota(t, r)
	long := shown.DeepCopy()
	long.Data[corev1.TLSCertKey] = append(long.Data[corev1.TLSCertKey], fixtureCACerts(t, 110)...)
	r.apply(change(long, object.Secret))
	requireOverQuota(t, r, "shop/r2")
	r.apply(change(shown, object.Secret))
	requireOverQuota(t, r)
}
