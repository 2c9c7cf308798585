//go:build component

// Package backends_test runs Aether in front of different kinds of backends and checks what the
// backends and clients receive.
package backends_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	port        = 8080 // listener of the Gateway "web"
	otherPort   = 8081 // listener of the Gateway "known", which has a backend client certificate
	waitTimeout = 30 * time.Second
)

func TestMain(m *testing.M) {
	netns.Main()
	os.Exit(m.Run())
}

// rig is a standalone instance with an HTTP client.
type rig struct {
	*instance.Instance
	t      *testing.T
	client *http.Client
	offset int // added to ports

	applying *sync.Mutex // gives each change its own report
}

const gateways = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 8080, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: known}
spec:
  gatewayClassName: coxswain
  tls: {backend: {clientCertificateRef: {name: client}}}
  listeners: [{name: http, protocol: HTTP, port: 8081, allowedRoutes: {namespaces: {from: All}}}]
`

// start runs an instance with both Gateways and the given manifests, keyed by file name.
func start(t *testing.T, files map[string]string, args ...string) *rig {
	t.Helper()
	work := t.TempDir()
	dir := filepath.Join(work, "manifests")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	files["gateways.yaml"] = cmp.Or(files["gateways.yaml"], gateways)
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	offset, err := freeport.Offset(port, otherPort)
	if err != nil {
		t.Fatal(err)
	}
	in, err := instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: filepath.Join(work, "state"), Offset: offset, Args: args,
	})
	if err != nil {
		t.Fatal(err)
	}
	w := &rig{Instance: in, t: t, client: &http.Client{Timeout: waitTimeout}, offset: offset, applying: new(sync.Mutex)}
	t.Cleanup(func() {
		w.client.CloseIdleConnections()
		if t.Failed() {
			t.Log(in.Dump())
		}
		if err := in.Stop(); err != nil && !t.Failed() {
			t.Error(err)
		}
	})
	return w
}

// route returns an HTTPRoute on both Gateways that sends <name>.example.com to port 80 of a Service.
func route(name, service string) string {
	namespace := ""
	if ns, n, ok := strings.Cut(service, "/"); ok {
		namespace, service = "namespace: "+ns+", ", n
	}
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec:
  parentRefs: [{name: web}, {name: known}]
  hostnames: [%[1]s.example.com]
  rules: [{backendRefs: [{%[3]sname: %[2]s, port: 80}]}]
`, name, service, namespace)
}

// service returns a Service with port 80 and its EndpointSlice. endpoints is a YAML fragment.
func service(name, appProtocol string, at int, endpoints string) string {
	namespace := "default"
	if ns, n, ok := strings.Cut(name, "/"); ok {
		namespace, name = ns, n
	}
	return fmt.Sprintf(`---
apiVersion: v1
kind: Service
metadata: {name: %[1]s, namespace: %[5]s}
spec: {ports: [{name: web, port: 80, targetPort: pod-port, appProtocol: %[2]s}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, namespace: %[5]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{name: web, port: %[3]d}]
endpoints: [%[4]s]
`, name, appProtocol, at, endpoints, namespace)
}

const ready = `{addresses: [127.0.0.1]}`

// request sends a request to a listener port and returns the status code and the backend's report.
func (w *rig) request(at int, host, path string) (int, seen) {
	code, body := w.Get(w.t.Context(), w.client, at, host+".example.com", path)
	var s seen
	if json.Unmarshal([]byte(body), &s) != nil {
		s.Backend = body
	}
	return code, s
}

func (w *rig) url(at int) string { return fmt.Sprintf("http://127.0.0.1:%d", at+w.offset) }

// waitForCode waits until requests for host return the status code.
func (w *rig) waitForCode(at int, host string, code int) seen {
	w.t.Helper()
	var last seen
	wait.For(w.t, fmt.Sprintf("%s at %d answers %d", host, at, code), func() error {
		var c int
		c, last = w.request(at, host, "/")
		return wait.Expect(c == code, "%d %+v", c, last)
	})
	return last
}

func (w *rig) write(name, text string) {
	w.t.Helper()
	if _, err := w.Write(name, text); err != nil {
		w.t.Fatal(err)
	}
}

func (w *rig) remove(name string) {
	w.t.Helper()
	if err := os.Remove(filepath.Join(w.Dir, name)); err != nil {
		w.t.Fatal(err)
	}
}

// waitForStatus waits until the object's status file contains all the texts.
func (w *rig) waitForStatus(kind, name string, texts ...string) {
	w.t.Helper()
	path := filepath.Join(w.State.Status(), kind, "default", name+".yaml")
	wait.For(w.t, fmt.Sprintf("the status of %s %s contains %q", kind, name, texts), func() error {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, text := range texts {
			if !strings.Contains(string(data), text) {
				return fmt.Errorf("got %s", data)
			}
		}
		return nil
	})
}
