//go:build component

// Package listeners_test feeds the routing graph's output to a real Envoy. It tests listeners through
// TLS handshakes, raw requests and the headers that backends receive.
package listeners_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source/validate"
	"aether.io/aether/test/framework/admit"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const waitTimeout = time.Minute

// rig is a routing graph connected to an Envoy.
type rig struct {
	t         *testing.T
	graph     *routing.Graph
	plane     *dataplane.Plane
	server    *admit.Server
	offset    uint32
	accessLog string // path
	statuses  map[object.Key]routing.Status
	lastGood  map[object.Key]object.Object // last known good versions, as a source would keep them
	created   time.Time                    // latest creationTimestamp; advances one second per object
}

func start(t *testing.T, ports ...uint32) *rig {
	t.Helper()
	return startOn(t, "127.0.0.1", false, ports...)
}

// startOn is like start with another bind address. dualStack means that the pod has an IPv6 address.
func startOn(t *testing.T, address string, dualStack bool, ports ...uint32) *rig {
	t.Helper()
	return startPlane(t, address, dataplane.Config{DualStack: dualStack}, ports...)
}

func startPlane(t *testing.T, address string, plane dataplane.Config, ports ...uint32) *rig {
	t.Helper()
	w := &rig{t: t, offset: freeOffset(t, ports), statuses: map[object.Key]routing.Status{}, lastGood: map[object.Key]object.Object{}, created: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	w.accessLog = filepath.Join(t.TempDir(), "access.log")
	var err error
	if w.server, err = admit.New(); err != nil {
		t.Fatal(err)
	}
	w.graph, err = routing.New(routing.Config{
		ControllerName: "config.aether.io/gateway-controller", ReleaseNamespace: "aether-system", Address: address, AccessLogPath: w.accessLog, PortOffset: w.offset,
	})
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	plane.Envoy, plane.Log = programs.Envoy(t), &log
	w.plane = must.Get(dataplane.Start(t.Context(), plane))(t)
	t.Cleanup(func() {
		if err := w.plane.Close(); err != nil && !t.Failed() {
			t.Error(err)
		}
		if t.Failed() {
			t.Log(log.String())
		}
	})
	w.applyDelta(w.graph.Apply(nil))
	return w
}

func freeOffset(t *testing.T, ports []uint32) uint32 {
	t.Helper()
	var wanted []int
	for _, port := range ports {
		wanted = append(wanted, int(port))
	}
	return uint32(must.Get(freeport.Offset(wanted...))(t))
}

// apply admits the manifests as an API server would and sends the resulting configuration to Envoy.
// Like a source, it substitutes the last known good version for an invalid object.
func (w *rig) apply(manifests ...string) {
	w.t.Helper()
	var changes []object.Change
	for text := range strings.SplitSeq(strings.Join(manifests, "\n---\n"), "\n---\n") {
		if strings.TrimSpace(text) == "" {
			continue
		}
		raw, err := yaml.YAMLToJSON([]byte(text))
		if err != nil {
			w.t.Fatalf("%v\n%s", err, text)
		}
		o, err := w.server.JSON(w.t.Context(), raw)
		if err != nil {
			w.t.Fatalf("%v\n%s", err, text)
		}
		w.created = w.created.Add(time.Second)
		o.SetCreationTimestamp(metav1.NewTime(w.created))
		c := object.Change{Key: admit.Key(o), Rejection: validate.Problem(o)}
		if c.Rejection == "" {
			w.lastGood[c.Key] = o
		}
		c.Object = w.lastGood[c.Key]
		changes = append(changes, c)
	}
	w.applyDelta(w.graph.Apply(changes))
}

func (w *rig) remove(k object.Key) {
	w.t.Helper()
	delete(w.lastGood, k)
	w.applyDelta(w.graph.Apply([]object.Change{{Key: k}}))
}

func (w *rig) applyDelta(d routing.Delta) {
	w.t.Helper()
	for _, s := range d.Statuses {
		w.statuses[s.Key] = s
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), waitTimeout)
	defer cancel()
	out, err := w.plane.Apply(ctx, d.Resources[scope.SharedPool()])
	if err != nil {
		w.t.Fatal(err)
	}
	w.checkAccepted(out)
}

func (w *rig) checkAccepted(out resource.Outcome) {
	w.t.Helper()
	for _, r := range out.Refused {
		w.t.Errorf("Envoy rejected %s: %s", r.Name, r.Detail)
	}
}

// serve starts a backend that responds with its name and the X-Forwarded-For header it received. It
// returns the backend's manifests.
func serve(t *testing.T, name string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{ReadHeaderTimeout: waitTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("X-Received-Forwarded-For", strings.Join(q.Header.Values("X-Forwarded-For"), " / "))
		_, _ = io.WriteString(w, name)
	})}
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close(); <-done })
	return fmt.Sprintf(`apiVersion: v1
kind: Service
metadata: {name: %[1]s, namespace: infra}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, namespace: infra, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{port: %[2]d}]
endpoints: [{addresses: [127.0.0.1]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {name: %[1]s, namespace: infra}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: apps}]
  to: [{group: "", kind: Service, name: %[1]s}]
`, name, l.Addr().(*net.TCPAddr).Port)
}

const class = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
`

// route returns an HTTPRoute to a Service in the infra namespace.
func route(namespace, name, parent, hostnames, service string) string {
	return fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  parentRefs: [{%[3]s}]
  hostnames: [%[4]s]
  rules: [{backendRefs: [{name: %[5]s, namespace: infra, port: 80}]}]
`, namespace, name, parent, hostnames, service)
}

// pair is a certificate with its key.
type pair struct{ *keypair.Pair }

func issue(t *testing.T, by *pair, hosts ...string) *pair {
	t.Helper()
	return issueModified(t, by, func(*x509.Certificate) {}, hosts...)
}

// issueModified is like issue but lets the caller modify the certificate template.
func issueModified(t *testing.T, by *pair, odd func(*x509.Certificate), hosts ...string) *pair {
	t.Helper()
	template := &x509.Certificate{Subject: pkix.Name{CommonName: rand.Text()}, DNSNames: hosts, IsCA: by == nil, BasicConstraintsValid: true}
	odd(template)
	if by == nil {
		by = &pair{}
	}
	return &pair{keypair.New(t, template, by.Pair)}
}

func (p *pair) client() []tls.Certificate { return []tls.Certificate{*p.TLS()} }

func (p *pair) secret(namespace, name string) string {
	key, err := x509.MarshalPKCS8PrivateKey(p.Key)
	if err != nil {
		panic(err)
	}
	return fmt.Sprintf("apiVersion: v1\nkind: Secret\nmetadata: {name: %s, namespace: %s}\ntype: kubernetes.io/tls\ndata: {tls.crt: %s, tls.key: %s}\n",
		name, namespace, base64.StdEncoding.EncodeToString(p.CertPEM()), base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
}

func (p *pair) configMap(namespace, name string) string {
	return fmt.Sprintf("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s, namespace: %s}\ndata:\n  ca.crt: |\n    %s\n",
		name, namespace, strings.ReplaceAll(strings.TrimSpace(string(p.CertPEM())), "\n", "\n    "))
}

// client returns a client that sends all requests to one listener port. It uses HTTP/2 over TLS, or
// plaintext HTTP/1 if config is nil.
func (w *rig) client(port uint32, config *tls.Config) *http.Client {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(config == nil)
	protocols.SetHTTP2(config != nil)
	c := &http.Client{Timeout: waitTimeout, Transport: &http.Transport{
		TLSClientConfig: config, Protocols: protocols,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port+w.offset))
		},
	}}
	w.t.Cleanup(c.CloseIdleConnections)
	return c
}

// get sends a request and returns the backend's name, or the status code if it is not 200.
func get(c *http.Client, host string) (string, http.Header, error) {
	scheme := "http"
	if c.Transport.(*http.Transport).TLSClientConfig != nil {
		scheme = "https"
	}
	resp, err := c.Get(scheme + "://" + host + "/")
	if err != nil {
		return "", nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		return fmt.Sprint(resp.StatusCode), resp.Header, nil
	}
	return string(body), resp.Header, err
}

// eventually polls until the function returns want. Any error is compared as "an error".
func (w *rig) eventually(what, want string, observe func() (string, error)) {
	w.t.Helper()
	wait.For(w.t, what, func() error {
		got, err := observe()
		if err != nil {
			got = "an error"
		}
		return wait.Expect(got == want, "got %q (%v), want %q", got, err, want)
	})
}

// serverSerial returns the serial number of the certificate that the listener presents.
func (w *rig) serverSerial(port uint32, config *tls.Config) (string, error) {
	conn, err := tls.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port+w.offset), config)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	// In TLS 1.3, a client learns only after the handshake that the server rejected it, so send a
	// request.
	_ = conn.SetDeadline(time.Now().Add(waitTimeout))
	if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: probe\r\nConnection: close\r\n\r\n"); err != nil {
		return "", err
	}
	if _, err := io.ReadAll(conn); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return "", err
	}
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
}
