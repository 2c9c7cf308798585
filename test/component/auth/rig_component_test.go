//go:build component

// Package auth_test checks AuthPolicy against a real Envoy, beyond the examples in examples/features.
package auth_test

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"go.uber.org/goleak"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/admit"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const waitTimeout = time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig is a routing graph connected to an Envoy. Its Gateway has one scope per host, so that a host with
// capital letters takes the second route lookup.
type rig struct {
	server *admit.Server
	graph  *routing.Graph
	plane  *dataplane.Plane
	port   int
	client *http.Client
	serial int
}

const base = `
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: ours}, spec: {controllerName: example.com/ours}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {routeScopes: PerHost, clients: {headersWithUnderscores: Allow, trustedHops: 1}, backends: {allowStreamedProcessing: true}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: ours
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, protocol: HTTP, port: %d}]
`

func newRig(t *testing.T) *rig {
	t.Helper()
	path := programs.Envoy(t)
	r := &rig{
		server: must.Get(admit.New())(t), port: must.Get(freeport.Offset(0))(t),
		graph: must.Get(routing.New(routing.Config{ControllerName: "example.com/ours", ReleaseNamespace: "aether-system", Address: "127.0.0.1"}))(t),
		plane: must.Get(dataplane.Start(t.Context(), dataplane.Config{Envoy: path, Log: os.Stderr}))(t),
	}
	r.client = &http.Client{
		Timeout:       waitTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, fmt.Sprintf("127.0.0.1:%d", r.port))
		}},
	}
	t.Cleanup(func() {
		r.client.CloseIdleConnections()
		if err := r.plane.Close(); err != nil {
			t.Error(err)
		}
	})
	r.apply(t, fmt.Sprintf(base, r.port), service(t, "shop", nil))
	return r
}

// apply creates or replaces the objects of the manifests, and waits until Envoy's worker serves them.
func (r *rig) apply(t *testing.T, manifests ...string) {
	t.Helper()
	var changes []object.Change
	for text := range strings.SplitSeq(strings.Join(manifests, "\n---\n"), "\n---\n") {
		changes = append(changes, r.change(t, text))
	}
	r.update(t, changes...)
}

func (r *rig) change(t *testing.T, manifest string) object.Change {
	t.Helper()
	o := must.Get(r.server.JSON(t.Context(), must.Get(yaml.YAMLToJSON([]byte(manifest)))(t)))(t)
	return object.Change{Key: admit.Key(o), Object: o}
}

func (r *rig) update(t *testing.T, changes ...object.Change) {
	t.Helper()
	send := func(changes ...object.Change) {
		outcome := must.Get(r.plane.Apply(t.Context(), r.graph.Apply(changes).Resources[scope.SharedPool()]))(t)
		if len(outcome.Refused) > 0 {
			t.Fatalf("Envoy rejected %v", outcome.Refused)
		}
	}
	send(changes...)
	r.serial++ // the worker applies updates in order
	path := fmt.Sprint("/", r.serial)
	send(r.change(t, route("barrier", path)))
	wait.Until(t, "the update is live", func() bool {
		resp, err := r.client.Get("http://barrier.test" + path)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	})
}

// service starts a server and returns the manifests of its Service. A nil handler echoes requests.
func service(t *testing.T, name string, handler http.Handler) string {
	t.Helper()
	s := must.Get(echo.Start(t.Context(), echo.Config{Name: name, Handler: handler}))(t)
	t.Cleanup(s.Close)
	return fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: %[1]s}, spec: {ports: [{port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{port: %[2]d}]
endpoints: [{addresses: [127.0.0.1]}]`, name, s.Port)
}

// route returns a route for the host <name>.test.
func route(name, prefix string) string {
	return fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec: {parentRefs: [{name: web}], hostnames: [%[1]s.test], rules: [{matches: [{path: {value: %[2]q}}], backendRefs: [{name: shop, port: 80}]}]}`, name, prefix)
}

// protected returns a route for the host <name>.test, and its policy with the given fields.
func protected(name, fields string) string {
	return route(name, "/") + fmt.Sprintf(`
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %[1]s}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}], %[2]s}`, name, fields)
}

func secret(name, entry, value string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: %s}, stringData: {%q: %q}}`, name, entry, value)
}

// response is a response and, if it comes from the echo server, the request that the server saw.
type response struct {
	status int
	header http.Header
	seen   echo.Seen
}

// received returns a header of the request that the backend saw.
func (r response) received(name string) (values []string) {
	for key, list := range r.seen.Headers {
		if strings.EqualFold(key, name) {
			values = append(values, list...)
		}
	}
	return values
}

type headers = map[string]string

func (r *rig) get(t *testing.T, url string, fields headers) response {
	t.Helper()
	req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody))(t)
	for name, value := range fields {
		req.Header[name] = []string{value}
	}
	return r.do(t, req)
}

func (r *rig) do(t *testing.T, req *http.Request) response {
	t.Helper()
	resp, err := r.client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	out, body := response{status: resp.StatusCode, header: resp.Header}, must.Get(io.ReadAll(resp.Body))(t)
	if resp.Header.Get(echo.BackendHeader) != "" {
		if err := json.Unmarshal(body, &out.seen); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// expect sends a request and checks its status.
func (r *rig) expect(t *testing.T, status int, url string, fields headers) response {
	t.Helper()
	got := r.get(t, url, fields)
	if got.status != status {
		t.Errorf("GET %s with %v: status %d, want %d", url, fields, got.status, status)
	}
	return got
}

// issuer signs tokens.
type issuer struct {
	name string
	key  ed25519.PrivateKey
}

type claims = map[string]any

func newIssuer(t *testing.T, name string) issuer {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	return must.Get(issuer{name, key}, err)(t)
}

func (i issuer) keys(t *testing.T) string {
	t.Helper()
	return string(must.Get(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: i.key.Public()}}}))(t))
}

func (i issuer) token(t *testing.T, fields claims) string {
	t.Helper()
	all := claims{"iss": i.name}
	maps.Copy(all, fields)
	signer := must.Get(jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: i.key}, nil))(t)
	return must.Get(jwt.Signed(signer).Claims(all).Serialize())(t)
}

// paddedToken signs a payload as AWS load balancers do, with padding in the base64.
func (i issuer) paddedToken(payload string) string {
	text := base64.URLEncoding.EncodeToString([]byte(`{"alg": "EdDSA"}`)) + "." + base64.URLEncoding.EncodeToString([]byte(payload))
	return text + "." + base64.URLEncoding.EncodeToString(ed25519.Sign(i.key, []byte(text)))
}

func (i issuer) bearer(t *testing.T, fields claims) headers {
	t.Helper()
	return headers{"Authorization": "Bearer " + i.token(t, fields)}
}
