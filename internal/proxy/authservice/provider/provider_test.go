package provider

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"aether.io/aether/internal/envoy/auth"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestDocument(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var fetches atomic.Int32
		var hangs atomic.Bool
		d := documentFor(New("", ForwardProxy{}), "key", func(ctx context.Context) (*int32, error) {
			if hangs.Load() {
				<-ctx.Done()
				return nil, errors.New("down")
			}
			return new(fetches.Add(1)), nil
		})
		expect := func(when string, outdated *int32, want int32) *int32 {
			t.Helper()
			got, err := d.get(t.Context(), outdated)
			if err != nil || *got != want {
				t.Fatalf("%s: got version %v, %v; want %d", when, got, err, want)
			}
			return got
		}
		expect("at first", nil, 1)
		known := expect("while it is fresh", nil, 1)
		for i := range int32(100) {
			known = expect("with unknown keys", known, min(i+2, fetchBurst))
		}
		<-time.After(fetchInterval)
		expect("after the interval", known, 4)
		<-time.After(2 * lifetime)
		expect("after an idle period", nil, 5)
		hangs.Store(true)
		for range 3 {
			<-time.After(time.Hour)
			expect("during an outage", nil, 5)
		}
		<-time.After(Timeout)
	})
}

func TestLocate(t *testing.T) {
	for name, c := range map[string]struct {
		url        string
		otherHosts bool
		want       auth.Endpoint // zero for an error
	}{
		"the discovery host":    {"https://INTERNAL:8443/token", false, auth.Endpoint{URL: "https://internal:8443/token", Cluster: "c"}},
		"the issuer's host":     {"https://login.test:443/token?p=1", false, auth.Endpoint{URL: "https://internal:8443/token?p=1", Cluster: "c"}},
		"another port":          {"https://internal:22/", false, auth.Endpoint{}},
		"an allowed other host": {"https://api.test/token", true, auth.Endpoint{URL: "https://api.test/token"}},
		"plaintext":             {"http://login.test/token", true, auth.Endpoint{}},
		"another scheme":        {"file:///etc/passwd", true, auth.Endpoint{}},
	} {
		p := auth.Provider{Issuer: "https://login.test/realm", Discovery: auth.Discovery{Endpoint: auth.Endpoint{URL: "https://internal:8443/meta", Cluster: "c"}, OtherHosts: c.otherHosts}}
		if got, err := Locate(p, "token_endpoint", c.url); got != c.want || (err != nil) != (c.want == auth.Endpoint{}) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestKeySetsKeepOnlyPublicSignatureKeys(t *testing.T) {
	const point = `"kty":"OKP","crv":"Ed25519","x":"WGZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmY"`
	set, err := parseKeys([]byte(`{"keys": [{"kty": "new"}, {"kty": "oct", "k": "AAAA"}, {` + point + `, "use": "enc"}, {` + point + `, "kid": "a", "x5t": "?"}]}`))
	if err != nil || len(*set) != 1 || (*set)[0].KeyID != "a" {
		t.Errorf("got %v, %v", set, err)
	}
}
