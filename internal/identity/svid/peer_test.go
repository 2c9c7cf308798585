package svid_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"errors"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/identity/svid"
)

func pod() svid.Pod {
	return svid.Pod{Name: "edge-7d9f", UID: "0b3e6b0a-1111-4222-8333-944444444444", Node: "node-1"}
}

// leaf returns a self-signed leaf, parsed from DER as it would be after a handshake.
func leaf(t testing.TB, change func(*x509.Certificate)) *x509.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ext, err := svid.MarshalPod(pod())
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		NotAfter:              time.Unix(1<<33, 0),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		BasicConstraintsValid: true,
		URIs:                  []*url.URL{uri(t, "spiffe://cluster.local/ns/a/sa/b")},
		ExtraExtensions:       []pkix.Extension{ext},
	}
	change(tmpl)
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

func uri(t testing.TB, s string) *url.URL {
	t.Helper()
	u, err := url.Parse(s)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestPeerFromCertificate(t *testing.T) {
	td := domain(t, "cluster.local")
	got, err := svid.PeerFromCertificate(td, leaf(t, func(*x509.Certificate) {}))
	if err != nil {
		t.Fatal(err)
	}
	id, _ := svid.ForServiceAccount(td, "a", "b")
	want := svid.Identity{ID: id, Namespace: "a", ServiceAccount: "b", Pod: pod()}
	if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b svid.ID) bool { return a == b })); diff != "" {
		t.Error(diff)
	}
	got, err = svid.PeerFromCertificate(td, leaf(t, func(c *x509.Certificate) { c.ExtraExtensions = nil }))
	if err != nil || !got.Pod.IsZero() {
		t.Errorf("a leaf without a pod: got %+v, %v", got, err)
	}
}

func TestPeerFromCertificateRejectsInvalidSVIDs(t *testing.T) {
	uris := func(s ...string) func(*x509.Certificate) {
		return func(c *x509.Certificate) {
			c.URIs = nil
			for _, s := range s {
				c.URIs = append(c.URIs, uri(t, s))
			}
		}
	}
	for name, tc := range map[string]struct {
		change func(*x509.Certificate)
		want   error
	}{
		"no URI":                              {uris(), svid.ErrNotSVID},
		"a DNS name alone":                    {func(c *x509.Certificate) { c.URIs = nil; c.DNSNames = []string{"cluster.local"} }, svid.ErrNotSVID},
		"two URIs, the first is ours":         {uris("spiffe://cluster.local/ns/a/sa/b", "spiffe://cluster.local/ns/c/sa/d"), svid.ErrNotSVID},
		"two URIs, one of another kind":       {uris("spiffe://cluster.local/ns/a/sa/b", "https://example.com"), svid.ErrNotSVID},
		"the same URI twice":                  {uris("spiffe://cluster.local/ns/a/sa/b", "spiffe://cluster.local/ns/a/sa/b"), svid.ErrNotSVID},
		"a URI of another scheme":             {uris("https://cluster.local/ns/a/sa/b"), svid.ErrNotSVID},
		"an escaped slash":                    {uris("spiffe://cluster.local/ns/a%2Fsa%2Fb/sa/c"), svid.ErrNotSVID},
		"a query":                             {uris("spiffe://cluster.local/ns/a/sa/b?x=y"), svid.ErrNotSVID},
		"a fragment":                          {uris("spiffe://cluster.local/ns/a/sa/b#x"), svid.ErrNotSVID},
		"user information":                    {uris("spiffe://u@cluster.local/ns/a/sa/b"), svid.ErrNotSVID},
		"a foreign trust domain":              {uris("spiffe://cluster.local.evil/ns/a/sa/b"), svid.ErrTrustDomain},
		"a parent of our trust domain":        {uris("spiffe://local/ns/a/sa/b"), svid.ErrTrustDomain},
		"the trust domain itself":             {uris("spiffe://cluster.local"), svid.ErrNotServiceAccount},
		"a path that is not a ServiceAccount": {uris("spiffe://cluster.local/ns/a/sa/b/c"), svid.ErrNotServiceAccount},
		"a CA":                                {func(c *x509.Certificate) { c.IsCA = true }, svid.ErrNotSVID},
		"a leaf that may sign CRLs":           {func(c *x509.Certificate) { c.KeyUsage |= x509.KeyUsageCRLSign }, svid.ErrNotSVID},
		"a leaf that may not sign":            {func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyEncipherment }, svid.ErrNotSVID},
		"a pod extension that is broken":      {func(c *x509.Certificate) { c.ExtraExtensions[0].Value = []byte{0x30, 0} }, svid.ErrMalformedPod},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := svid.PeerFromCertificate(domain(t, "cluster.local"), leaf(t, tc.change))
			if !errors.Is(err, tc.want) {
				t.Fatalf("got %+v, %v; want %v", got, err, tc.want)
			}
			if got != (svid.Identity{}) {
				t.Errorf("an identity came with the error: %+v", got)
			}
		})
	}
}

func TestPodExtension(t *testing.T) {
	ext, err := svid.MarshalPod(svid.Pod{Name: "p", UID: "u", Node: "n"})
	if err != nil {
		t.Fatal(err)
	}
	if ext.Critical {
		t.Error("the extension is critical")
	}
	if got, want := hex.EncodeToString(ext.Value), "3009"+"0c0170"+"0c0175"+"0c016e"; got != want {
		t.Errorf("value %s, want %s", got, want)
	}
	oid, err := asn1.Marshal(ext.Id)
	if err != nil {
		t.Fatal(err)
	}
	// 2.25 is 0x69; 1613965065 in base 128 is 6 1 76 78 9.
	if want := []byte{6, 6, 0x69, 0x86, 0x81, 0xcc, 0xce, 0x09}; !slices.Equal(oid, want) {
		t.Errorf("OID % x, want % x", oid, want)
	}
}

func TestMarshalPodRejectsInvalidPods(t *testing.T) {
	for name, p := range map[string]svid.Pod{
		"no name":                 {UID: "u"},
		"no UID":                  {Name: "p"},
		"a line break":            {Name: "p\nq", UID: "u"},
		"a name that is too long": {Name: strings.Repeat("p", 254), UID: "u"},
		"a non-ASCII UID":         {Name: "p", UID: "\xff"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := svid.MarshalPod(p); !errors.Is(err, svid.ErrMalformedPod) {
				t.Errorf("got %v, want ErrMalformedPod", err)
			}
		})
	}
}

func TestPodFromCertificateRejectsInvalidExtensions(t *testing.T) {
	for name, der := range map[string]string{
		"nothing":                  "",
		"two fields":               "3006" + "0c0170" + "0c0175",
		"four fields":              "300c" + "0c0170" + "0c0175" + "0c016e" + "0c0178",
		"a PrintableString":        "3009" + "130170" + "0c0175" + "0c016e",
		"bytes after the sequence": "3009" + "0c0170" + "0c0175" + "0c016e" + "00",
		"a length not minimal":     "308109" + "0c0170" + "0c0175" + "0c016e",
		"a length beyond the end":  "3009" + "0c0170" + "0c0175" + "0c056e",
		"an empty UID":             "3008" + "0c0170" + "0c00" + "0c016e",
	} {
		t.Run(name, func(t *testing.T) {
			raw, err := hex.DecodeString(der)
			if err != nil {
				t.Fatal(err)
			}
			cert := &x509.Certificate{Extensions: []pkix.Extension{{Id: svid.PodExtensionOID(), Value: raw}}}
			if p, err := svid.PodFromCertificate(cert); !errors.Is(err, svid.ErrMalformedPod) {
				t.Errorf("got %+v, %v; want ErrMalformedPod", p, err)
			}
		})
	}
	if _, err := svid.PodFromCertificate(&x509.Certificate{}); !errors.Is(err, svid.ErrNoPod) {
		t.Errorf("no extension: got %v, want ErrNoPod", err)
	}
}

// FuzzPodFromCertificate checks that the encoding is canonical: any accepted input encodes back to the
// same bytes.
func FuzzPodFromCertificate(f *testing.F) {
	for _, p := range []svid.Pod{pod(), {Name: "p", UID: "u"}} {
		ext, err := svid.MarshalPod(p)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(ext.Value)
	}
	f.Add([]byte{0x30, 0x80, 0, 0})
	f.Fuzz(func(t *testing.T, der []byte) {
		cert := &x509.Certificate{Extensions: []pkix.Extension{{Id: svid.PodExtensionOID(), Value: der}}}
		p, err := svid.PodFromCertificate(cert)
		if err != nil {
			return
		}
		ext, err := svid.MarshalPod(p)
		if err != nil || !slices.Equal(ext.Value, der) {
			t.Errorf("% x reads as %+v, which is written % x, %v", der, p, ext.Value, err)
		}
	})
}
