package authservice

import (
	"io/fs"
	"net/http"
	"testing"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/test/framework/must"
)

func TestACheckThatCannotBeLoadedDenies(t *testing.T) {
	encode := func(text string) *resource.Resource {
		data := &corev3.DataSource{Specifier: &corev3.DataSource_InlineBytes{InlineBytes: []byte(text)}}
		secret := &tlsv3.Secret{Type: &tlsv3.Secret_GenericSecret{GenericSecret: &tlsv3.GenericSecret{Secret: data}}}
		return &resource.Resource{Payload: must.Get(proto.Marshal(secret))(t)}
	}
	for name, c := range map[string]struct {
		check *resource.Resource
		want  int
	}{
		"valid":          {encode(`{"apiKey": {"header": "x-key"}}`), http.StatusUnauthorized},
		"not sent":       {nil, http.StatusServiceUnavailable},
		"damaged":        {&resource.Resource{Payload: []byte{0xff}}, http.StatusServiceUnavailable},
		"a newer field":  {encode(`{"apiKey": {"header": "x-key", "newer": true}}`), http.StatusServiceUnavailable},
		"has no methods": {encode(`{}`), http.StatusServiceUnavailable},
	} {
		s := must.Get(New(Config{Socket: "unused", CallSocket: "unused", Secret: func(string) *resource.Resource { return c.check }}))(t)
		if a := s.answer(t.Context(), "check", nil); a.allowed || a.status != c.want {
			t.Errorf("%s: got allowed=%t and %d, want a denial with %d", name, a.allowed, a.status, c.want)
		}
	}
}

// Envoy takes an error for a request that has passed no check.
func TestAPodsChecksThatCannotBeLoadedGiveNoAnswer(t *testing.T) {
	valid := must.Get(auth.Pod{Namespace: "shop", Name: "cart"}.Resource())(t)
	for name, c := range map[string]struct {
		checks  *resource.Resource
		network error
		want    codes.Code
	}{
		"valid":                  {checks: valid, want: codes.OK},
		"not sent":               {want: codes.Unavailable},
		"damaged":                {checks: &resource.Resource{Payload: []byte{0xff}}, want: codes.Unavailable},
		"the pod has no network": {checks: valid, network: fs.ErrNotExist, want: codes.Unavailable},
	} {
		m := must.Get(NewMesh(MeshConfig{
			Socket: "unused", Secret: func(string) *resource.Resource { return c.checks },
			Network: func(string) (n provider.Network, _ error) { return n, c.network },
		}))(t)
		answer, err := m.Check(t.Context(), &authv3.CheckRequest{})
		if status.Code(err) != c.want || (answer == nil) == (err == nil) {
			t.Errorf("%s: got %v and %v, want %s", name, answer, err, c.want)
		}
	}
}
