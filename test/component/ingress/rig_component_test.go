//go:build component

// Package ingress_test checks Ingresses against a real Envoy, and compares the dialect IngressNginx with a real nginx.
// It also compares the responses of Envoy with their traces.
package ingress_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/admit"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	waitTimeout = time.Minute
	controller  = "example.com/ours"
	release     = "aether-system"
	prefix      = "nginx.ingress.kubernetes.io/"
)

func TestMain(m *testing.M) {
	unpacked.dir = must.OrPanic(os.MkdirTemp("", "aether-nginx-"))
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		_ = os.RemoveAll(unpacked.dir)
		os.Exit(code)
	}))
}

// rig is a routing graph connected to an Envoy. Its Gateway has the ports 80 and 443, and two classes: nginx with
// that dialect, and standard.
type rig struct {
	server   *admit.Server
	graph    *routing.Graph
	plane    *dataplane.Plane
	offset   int
	serial   int
	created  map[object.Key]time.Time
	statuses map[object.Key]routing.Status
	ports    map[string]int // the port of each backend, by name

	objects     map[object.Key]object.Object
	translation *analyze.Translation // computed from objects; nil until a trace needs it
	accessLog   string               // the file; empty until a MeshConfig enables logging
}

const base = `
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: ours}, spec: {controllerName: example.com/ours}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: edge}
spec:
  gatewayClassName: ours
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  allowedListeners: {namespaces: {from: All}}
  listeners:
  - {name: http, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}
  - {name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: fallback}]}, allowedRoutes: {namespaces: {from: All}}}`

func parameters(spec string) string {
	return `{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: web, namespace: edge}, spec: {` + spec + `}}`
}

func class(name, spec string) string {
	return fmt.Sprintf(`apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: %[1]s}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: edge, name: %[1]s}
---
{apiVersion: config.aether.io/v1, kind: IngressParameters, metadata: {name: %[1]s, namespace: edge}, spec: {gatewayRef: {name: web}, %[2]s}}`, name, spec)
}

// newRig starts the backends a, b and c. spec holds the GatewayParameters.
func newRig(t *testing.T, spec string) *rig {
	t.Helper()
	r := &rig{
		server: must.Get(admit.New())(t), offset: must.Get(freeport.Offset(80, 443))(t),
		plane:   must.Get(dataplane.Start(t.Context(), dataplane.Config{Envoy: programs.Envoy(t), Log: os.Stderr, Args: []string{"--file-flush-interval-msec", "50"}}))(t),
		created: map[object.Key]time.Time{}, statuses: map[object.Key]routing.Status{}, ports: map[string]int{},
		objects: map[object.Key]object.Object{}, accessLog: t.TempDir() + "/access.log",
	}
	t.Cleanup(func() { must.NoError(t, r.plane.Close()) })
	r.graph = must.Get(routing.New(routing.Config{
		ControllerName: controller, ReleaseNamespace: release, Address: "127.0.0.1", PortOffset: uint32(r.offset), AccessLogPath: r.accessLog,
		PublishAddresses: []string{"127.0.0.1"},
	}))(t)
	r.apply(t, base, parameters(spec), certificate(t, "edge", "fallback", "fallback.test", "*.wild.test"), class("nginx", "dialect: IngressNginx"), class("standard", ""),
		r.service(t, echo.Config{Name: "a"}), r.service(t, echo.Config{Name: "b"}), r.service(t, echo.Config{Name: "c"}))
	return r
}

// apply creates or replaces the objects of the manifests, and waits until Envoy's worker serves them. Each new object
// is younger than those before it.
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
	k := admit.Key(o)
	if r.created[k].IsZero() {
		r.created[k] = time.Unix(int64(1e9+len(r.created)), 0)
	}
	o.SetCreationTimestamp(metav1.NewTime(r.created[k]))
	return object.Change{Key: k, Object: o}
}

func (r *rig) update(t *testing.T, changes ...object.Change) {
	t.Helper()
	send := func(changes ...object.Change) {
		r.record(changes)
		delta := r.graph.Apply(changes)
		for _, s := range delta.Statuses {
			r.statuses[s.Key] = s
		}
		if outcome := must.Get(r.plane.Apply(t.Context(), delta.Resources[scope.SharedPool()]))(t); len(outcome.Refused) > 0 {
			t.Fatalf("Envoy rejected %v", outcome.Refused)
		}
	}
	send(changes...)
	r.serial++ // the worker applies updates in order
	path := fmt.Sprint("/", r.serial)
	send(r.change(t, `{apiVersion: config.aether.io/v1, kind: AuthPolicy, metadata: {name: barrier}, spec: {public: true, targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: barrier}]}}`),
		r.change(t, httpRoute("barrier", "barrier.test", path, "a")))
	wait.Until(t, "the update is live", func() bool {
		got, err := r.send(t, request{url: "https://barrier.test" + path})
		return err == nil && got.status != http.StatusNotFound && got.status != http.StatusServiceUnavailable
	})
}

// service starts a server and returns the manifests of its Service.
func (r *rig) service(t *testing.T, c echo.Config) string {
	t.Helper()
	if own := c.Handler; own != nil {
		c.Handler = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			w.Header().Set(echo.BackendHeader, c.Name)
			own.ServeHTTP(w, req)
		})
	}
	s := must.Get(echo.Start(t.Context(), c))(t)
	t.Cleanup(s.Close)
	r.ports[c.Name] = s.Port
	return serviceAt("default", c.Name, s.Port)
}

func serviceAt(namespace, name string, port int) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: %[1]s, namespace: %[3]s}, spec: {ports: [{name: web, port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, namespace: %[3]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{name: web, port: %[2]d}]
endpoints: [{addresses: [127.0.0.1]}]`, name, port, namespace)
}

func httpRoute(name, host, path, service string) string {
	return fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %s}
spec: {parentRefs: [{name: web, namespace: edge}], hostnames: [%q], rules: [{matches: [{path: {value: %q}}], backendRefs: [{name: %s, port: 80}]}]}`, name, host, path, service)
}

// certificate returns a Secret whose certificate has the Secret's name as its common name.
func certificate(t *testing.T, namespace, name string, hosts ...string) string {
	t.Helper()
	template := &x509.Certificate{DNSNames: hosts}
	template.Subject.CommonName = name
	pair := keypair.New(t, template, nil)
	return fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: %s, namespace: %s}, type: kubernetes.io/tls, stringData: {tls.crt: %q, tls.key: %q}}`,
		name, namespace, pair.CertPEM(), pair.KeyPEM(t))
}

func secret(name, entry, value string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: %s}, stringData: {%q: %q}}`, name, entry, value)
}

type values = map[string]string

// ingress describes an Ingress with one host.
type ingress struct {
	name, namespace string
	class           string // default nginx
	host            string // default <name>.test; "-" for none
	annotations     values // without the prefix
	paths           []path // default: / to the backend a
	spec            string // further fields
}

type path struct {
	text, service string
	exact         bool
}

func (in ingress) String() string {
	annotations := values{}
	for name, value := range in.annotations {
		annotations[prefix+name] = value
	}
	if in.paths == nil {
		in.paths = []path{{text: "/", service: "a"}}
	}
	var paths []string
	for _, p := range in.paths {
		kind := "ImplementationSpecific"
		if p.exact {
			kind = "Exact"
		}
		paths = append(paths, fmt.Sprintf(`{path: %q, pathType: %s, backend: {service: {name: %s, port: {name: web}}}}`, p.text, kind, p.service))
	}
	text, _ := json.Marshal(annotations)
	or := func(value, unset string) string {
		return strings.TrimPrefix(map[bool]string{true: unset, false: value}[value == ""], "-")
	}
	return fmt.Sprintf(`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %q, namespace: %s, annotations: %s}, spec: {ingressClassName: %s, rules: [{host: %q, http: {paths: [%s]}}], %s}}`,
		in.name, or(in.namespace, "default"), text, or(in.class, "nginx"), or(in.host, in.name+".test"), strings.Join(paths, ", "), in.spec)
}

// causes returns the findings of an Ingress in the namespace default, as "reason field: message".
func (r *rig) causes(name string) (list []string) {
	for _, c := range r.statuses[object.Key{Kind: object.Ingress, Namespace: "default", Name: name}].Causes {
		list = append(list, fmt.Sprintf("%s %s: %s", c.Reason, strings.Replace(c.Path, prefix, "", 1), c.Message))
	}
	return list
}

func (r *rig) expectCause(t *testing.T, name, want string) {
	t.Helper()
	if got := r.causes(name); !slices.ContainsFunc(got, func(c string) bool { return strings.Contains(c, want) }) {
		t.Errorf("Ingress %s: findings %q, want one with %q", name, got, want)
	}
}

type request struct {
	method, url string
	headers     values
	body        io.Reader
	tls         *tls.Config
}

// port returns the port of the listener for the request's scheme.
func (r request) port() int {
	if strings.HasPrefix(r.url, "https:") {
		return 443
	}
	return 80
}

// response is a response and, if it comes from the echo server, the request that the server saw.
type response struct {
	status      int
	header      http.Header
	body        string
	backend     string // empty if the proxy has responded
	seen        echo.Seen
	certificate string // the common name
}

func (r *rig) send(t *testing.T, req request) (response, error) {
	return send(t, r.offset+req.port(), req)
}

// send sends the path exactly as the URL has it, on a new connection.
func send(t *testing.T, port int, in request) (response, error) {
	scheme, rest, _ := strings.Cut(in.url, "://")
	host, target, _ := strings.Cut(rest, "/")
	req, err := http.NewRequestWithContext(t.Context(), in.method, scheme+"://"+host+"/"+target, in.body)
	if err != nil {
		return response{}, err
	}
	for name, value := range in.headers {
		req.Header.Set(name, value)
	}
	if in.tls == nil {
		in.tls = &tls.Config{}
	}
	config := in.tls.Clone()
	config.InsecureSkipVerify = true
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: config, DialContext: dialer(port), ResponseHeaderTimeout: waitTimeout}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return response{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	out := response{status: resp.StatusCode, header: resp.Header, body: string(body), backend: resp.Header.Get(echo.BackendHeader)}
	if resp.TLS != nil {
		out.certificate = resp.TLS.PeerCertificates[0].Subject.CommonName
	}
	if err == nil && out.backend != "" && strings.HasPrefix(out.body, "{") {
		err = json.Unmarshal(body, &out.seen)
	}
	return out, err
}

func dialer(port int) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, fmt.Sprintf("127.0.0.1:%d", port))
	}
}

// summary returns "backend path" for a forwarded request, "status location" for a redirect, and otherwise the status.
func (r response) summary() string {
	if r.seen.Backend != "" {
		return r.seen.Backend + " " + r.seen.Path
	}
	return strings.TrimSpace(fmt.Sprint(r.status, " ", r.header.Get("Location")))
}

// expect sends a request, and compares the response with a summary and with the request's trace.
func (r *rig) expect(t *testing.T, req request, want string) response {
	t.Helper()
	got := must.Get(r.send(t, req))(t)
	if got.summary() != want {
		t.Errorf("%s %s with %v: got %q, want %q", req.method, req.url, req.headers, got.summary(), want)
	}
	r.expectTrace(t, req, got)
	return got
}

// expectAll sends a GET request for each URL.
func (r *rig) expectAll(t *testing.T, want values) {
	t.Helper()
	for url, summary := range want {
		r.expect(t, request{url: url}, summary)
	}
}

// expectHeaders compares the values of headers, joined by commas. An empty value means that there is none.
func expectHeaders(t *testing.T, got map[string][]string, want values) {
	t.Helper()
	for name, value := range want {
		if own := strings.Join(append(got[name], got[http.CanonicalHeaderKey(name)]...), ","); own != value {
			t.Errorf("header %s is %q, want %q", name, own, value)
		}
	}
}
