//go:build component

// Package firewall_test checks the web application firewall of a standalone instance.
package firewall_test

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

const (
	injection = "1' OR '1'='1"
	badQuery  = "/?id=1%27+OR+%271%27%3D%271"
	jsonType  = "application/json"
	formType  = "application/x-www-form-urlencoded"
)

// rig is an instance whose Gateway enforces the default rules. It has the route shop, and more for exceptions.
type rig struct {
	*instance.Instance
	plain, secure string // These are the addresses of the listeners.
	tls           *tls.Config
	backend       int
	served        atomic.Int64
}

// newRig starts the instance. Each route serves the host NAME.test, and its value is its own firewall.
func newRig(t testing.TB, routes map[string]string) *rig {
	t.Helper()
	offset, dir := must.Get(freeport.Offset(80, 443))(t), t.TempDir()
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{"shop.test"}}, nil)
	r := &rig{
		plain: fmt.Sprint("127.0.0.1:", offset+80), secure: fmt.Sprint("127.0.0.1:", offset+443),
		tls: &tls.Config{ServerName: "shop.test", RootCAs: x509.NewCertPool()},
	}
	r.tls.RootCAs.AddCert(pair.Cert)
	backend := must.Get(echo.Start(t.Context(), echo.Config{Name: "shop", Handler: r}))(t)
	t.Cleanup(backend.Close)
	r.backend = backend.Port

	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Cert.Raw})
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(pair.Key))(t)})
	text := fmt.Appendf(nil, string(must.Get(os.ReadFile("testdata/gateway.yaml"))(t)), backend.Port, certificate, key)
	for name, firewall := range routes {
		text = fmt.Appendf(text, "---%s", inspectedRoute(name, "firewall: {"+firewall+"}"))
	}
	must.NoError(t, os.WriteFile(filepath.Join(dir, "gateway.yaml"), text, 0o600))
	r.Instance = must.Get(instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: filepath.Join(t.TempDir(), "s"), Offset: offset,
	}))(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(r.Dump())
		}
		must.NoError(t, r.Stop())
	})
	return r
}

// inspectedRoute returns a route for the host NAME.test, and its InspectionPolicy.
func inspectedRoute(name, inspections string) string {
	return fmt.Sprintf(`
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec: {parentRefs: [{name: web}], hostnames: [%[1]s.test], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata: {name: %[1]s}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}], %[2]s}
`, name, inspections)
}

// ServeHTTP is the backend. It echoes upgrades and gRPC streams, and answers other requests with a digest of the body.
func (r *rig) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	r.served.Add(1)
	control := http.NewResponseController(w)
	switch {
	case q.Header.Get("Upgrade") != "":
		conn, buffered, err := control.Hijack()
		if err != nil {
			return
		}
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, buffered.Reader)
	case q.URL.Path == "/length" && q.ContentLength < 0:
		w.WriteHeader(http.StatusLengthRequired)
	case q.ProtoMajor == 2:
		w.Header().Set("Content-Type", "application/grpc")
		for err := control.Flush(); err == nil; {
			_, err = io.CopyN(w, q.Body, 1)
			_ = control.Flush()
		}
	default:
		body, _ := io.ReadAll(q.Body)
		fmt.Fprint(w, digest(string(body)))
	}
}

func digest(body string) string { return fmt.Sprintf("%d %x", len(body), sha256.Sum256([]byte(body))) }

// request describes a browser's request.
type request struct {
	method, target, contentType, body string
	header                            string // This is a further header, as "Name: value".
	chunked, trailer                  bool
}

func post(contentType, body string) request {
	return request{method: http.MethodPost, target: "/orders", contentType: contentType, body: body}
}

func upload(filename, content string) request {
	return post("multipart/form-data; boundary=cut", "--cut\r\nContent-Disposition: form-data; name=\"file\"; filename=\""+filename+
		"\"\r\nContent-Type: image/png\r\n\r\n"+content+"\r\n--cut--\r\n")
}

func (q request) build(t testing.TB, origin, route string) *http.Request {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	out := must.Get(http.NewRequestWithContext(ctx, q.method, origin+q.target, strings.NewReader(q.body)))(t)
	out.Host = route + ".test"
	out.Header = http.Header{"User-Agent": {"Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0"}, "Accept": {"*/*"}}
	if q.contentType != "" {
		out.Header.Set("Content-Type", q.contentType)
	}
	if name, value, found := strings.Cut(q.header, ": "); found {
		out.Header.Set(name, value)
	}
	if q.chunked {
		out.ContentLength = -1
	}
	if q.trailer {
		out.Trailer = http.Header{"Checksum": {"1"}}
	}
	return out
}

// send returns the status. It checks that the backend got the whole body of an allowed request.
func (q request) send(t testing.TB, client http.RoundTripper, origin, route string) int {
	t.Helper()
	response := must.Get(client.RoundTrip(q.build(t, origin, route)))(t)
	defer response.Body.Close()
	got, err := io.ReadAll(response.Body)
	if response.StatusCode == http.StatusOK && string(got) != digest(q.body) {
		t.Errorf("the backend got %s (%v), want %s", got, err, digest(q.body))
	}
	return response.StatusCode
}
