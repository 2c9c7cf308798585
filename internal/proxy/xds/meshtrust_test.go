package xds

import (
	"crypto/x509"
	"net/url"
	"testing"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/lastgood"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

func TestMeshTrustHasTheEarliestExpiry(t *testing.T) {
	soon := time.Now().Add(time.Hour).Truncate(time.Second)
	secret := func(name string, notAfter time.Time, ids ...*url.URL) *resource.Resource {
		pair := keypair.New(t, &x509.Certificate{NotBefore: time.Now(), NotAfter: notAfter, URIs: ids}, nil)
		return must.Get(envoy.Secret{Name: name, Chain: pair.CertPEM(), Key: pair.KeyPEM(t)}.Resource())(t)
	}
	id := &url.URL{Scheme: "spiffe", Host: "cluster.local", Path: "/ns/shop/sa/web"}
	for name, c := range map[string]struct {
		secret     *resource.Resource
		externalCA bool
		want       time.Time
	}{
		"an SVID":                 {secret: secret(envoy.ProxySVIDName, soon, id), want: soon},
		"an SVID of SPIRE":        {secret: secret(envoy.ProxySVIDName, soon, id), externalCA: true},
		"a placeholder":           {secret: secret(envoy.ProxySVIDName, soon)},
		"a Gateway's certificate": {secret: secret("shop/tls", soon, id)},
	} {
		im, secrets := lastgood.NewImage(), newMeshSecrets(c.externalCA)
		im.Apply(lastgood.Record{Resources: []*resource.Resource{c.secret}})
		secrets.update(im, resource.NamesOf(c.secret))
		if got := secrets.trust().NotAfter; !got.Equal(c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	several := meshSecrets{{Name: "a"}: {NotAfter: soon.Add(time.Hour)}, {Name: "b"}: {NotAfter: soon}, {Name: "roots"}: {}}
	if got := several.trust().NotAfter; !got.Equal(soon) {
		t.Errorf("several secrets: got %s, want %s", got, soon)
	}
}
