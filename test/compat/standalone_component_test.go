//go:build component

package compat_test

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// patiently is the timeout of each wait. Several instances start at once.
var patiently = wait.Timeout(2 * time.Minute)

const standaloneClass = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
`

const standaloneObjects = standaloneClass + `---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
ports: [{port: %d}]
endpoints: [{addresses: [127.0.0.1]}]
`

func meshConfig(sampleRate int) string {
	return fmt.Sprintf(`apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: aether-system}
spec: {proxy: {accessLogsEnabled: true, accessLogSuccessSampleRate: %d}}
`, sampleRate)
}

// routes are the HTTPRoutes of a standalone instance, named for their state after degrade.
var routes = []string{"healthy", "invalid", "quarantined"}

// standalone is a manifest directory and a state directory that any version can serve.
type standalone struct {
	dir         string // parent of manifests/ and state/
	config      instance.Config
	certificate fixture.Certificate
}

func newStandalone(t *testing.T) standalone {
	t.Helper()
	backend := must.Get(instance.StartBackend("shop", 0))(t)
	t.Cleanup(backend.Close)
	dir := t.TempDir()
	s := standalone{dir: dir, certificate: fixture.NewCertificate(t), config: instance.Config{
		Envoy: fixture.StrictEnvoy(t, programs.Envoy(t)), Args: []string{"--drain=0"},
		Dir: filepath.Join(dir, "manifests"), StateDir: filepath.Join(dir, "state"),
		Offset: must.Get(freeport.Offset(fixture.HTTPPort, fixture.HTTPSPort))(t),
	}}
	write(t, filepath.Join(s.config.Dir, "gateway.yaml"), fmt.Sprintf(standaloneObjects, backend.Port)+fixture.Gateway)
	write(t, filepath.Join(s.config.Dir, "secret.yaml"), s.certificate.Secret)
	write(t, filepath.Join(s.config.Dir, "mesh.yaml"), meshConfig(100))
	for _, name := range routes {
		write(t, filepath.Join(s.config.Dir, name+".yaml"), fixture.Route(name, fixture.ValidMatch))
	}
	return s
}

// start runs the binaries in bin and waits until all routes respond on both listeners.
func (s standalone) start(t *testing.T, bin string) *instance.Instance {
	t.Helper()
	s.config.Aetherctl = filepath.Join(bin, "aetherctl")
	in := must.Get(instance.Start(t.Context(), s.config))(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(in.Dump())
		}
		stop(t, in)
	})
	s.awaitRoutes(t, routes...)
	return in
}

func stop(t *testing.T, in *instance.Instance) {
	t.Helper()
	if err := in.Stop(); err != nil {
		t.Error(err)
	}
}

func (s standalone) awaitRoutes(t *testing.T, routes ...string) {
	t.Helper()
	wait.For(t, "the routes respond", func() error {
		return s.certificate.CheckRoutes(t.Context(), "127.0.0.1", s.config.Offset, routes...)
	}, patiently)
}

// awaitState waits until a file in the state directory contains text.
func (s standalone) awaitState(t *testing.T, name, text string) {
	t.Helper()
	wait.For(t, "the state directory", func() error {
		content, err := os.ReadFile(filepath.Join(s.config.StateDir, name))
		if err == nil && !strings.Contains(string(content), text) {
			return fmt.Errorf("%s does not contain %q:\n%s", name, text, content)
		}
		return err
	}, patiently)
}

// degrade breaks the Secret and two routes. Their working versions then exist only in the state
// directory: two as last known good objects, and one in a quarantine entry.
func (s standalone) degrade(t *testing.T, in *instance.Instance) {
	t.Helper()
	s.awaitState(t, "status/meshconfig/aether-system/default.yaml", "applied: 1")
	must.Get(in.Write("secret.yaml", s.certificate.BrokenSecret))(t)
	must.Get(in.Write("invalid.yaml", fixture.Route("invalid", fixture.InvalidMatch)))(t)
	must.Get(in.Write("quarantined.yaml", fixture.Route("quarantined", fixture.RejectedMatch)))(t)
	s.awaitState(t, "convictions.json", `"instead"`)
	s.awaitState(t, "status/httproute/default/quarantined.yaml", "RefusedByProxy")
	s.addRoute(t, in, "after-degrade")
}

// addRoute adds a route and waits until it responds, which shows that Envoy runs the controller's
// current configuration.
func (s standalone) addRoute(t *testing.T, in *instance.Instance, name string) {
	t.Helper()
	must.Get(in.Write(name+".yaml", fixture.Route(name, fixture.ValidMatch)))(t)
	s.awaitRoutes(t, name)
}

const ingressClass = `
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: aether}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: default, name: web}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: web}
spec: {gatewayRef: {name: web}, dialect: IngressNginx, defaultAnnotations: {ssl-redirect: "false"}}
`

// addDegradedIngresses adds an Ingress that then becomes invalid, and another that Envoy rejects.
func (s standalone) addDegradedIngresses(t *testing.T, in *instance.Instance) {
	t.Helper()
	must.Get(in.Write("ingressclass.yaml", ingressClass))(t)
	must.Get(in.Write("stale.yaml", fixture.Ingress("stale", "/")))(t)
	s.awaitRoutes(t, "stale")
	must.Get(in.Write("stale.yaml", fixture.Ingress("stale", "relative")))(t)
	must.Get(in.Write("rejected.yaml", fixture.Ingress("rejected", "/[0-9]{400}", "use-regex=true")))(t)
	s.awaitState(t, "convictions.json", "Ingress/default/rejected")
}

// checkDegradedIngresses checks that the last known good Ingress is served, and that the quarantined one answers 503.
func (s standalone) checkDegradedIngresses(t *testing.T) {
	t.Helper()
	if err := s.certificate.CheckRoutes(t.Context(), "127.0.0.1", s.config.Offset, "stale"); err != nil {
		t.Error(err)
	}
	err := s.expectStatus(t, http.StatusServiceUnavailable, "rejected.example.com/"+strings.Repeat("0", 400), nil)
	if err != nil {
		t.Errorf("the quarantined Ingress: %v", err)
	}
}

// expectStatus requests a target, given as host/path, and returns an error for any other status than want.
func (s standalone) expectStatus(t *testing.T, want int, target string, header http.Header) error {
	t.Helper()
	req := must.Get(http.NewRequest(http.MethodGet, "http://"+target, http.NoBody))(t)
	req.URL.Host = s.httpAddress()
	req.Close = true
	maps.Copy(req.Header, header)
	resp, err := (&http.Client{Timeout: time.Minute}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return wait.Expect(resp.StatusCode == want, "%.40s responds with %s, want %d", target, resp.Status, want)
}

// addProtectedRoutes adds a route behind the firewall, and another that requires an API key.
func (s standalone) addProtectedRoutes(t *testing.T, in *instance.Instance) {
	t.Helper()
	must.Get(in.Write("protected.yaml", fixture.ProtectedRoutes()))(t)
	wait.For(t, "the routes are protected", func() error { return s.checkProtectedRoutes(t) }, patiently)
}

func (s standalone) checkProtectedRoutes(t *testing.T) error {
	t.Helper()
	return errors.Join(
		s.expectStatus(t, http.StatusOK, fixture.FirewallHost, nil),
		s.expectStatus(t, http.StatusForbidden, fixture.FirewallHost+fixture.RestrictedDir+"/", nil),
		s.expectStatus(t, http.StatusOK, fixture.APIKeyHost, fixture.APIKeyHeader()),
		s.expectStatus(t, http.StatusUnauthorized, fixture.APIKeyHost, nil),
	)
}

func (s standalone) httpAddress() string {
	return fmt.Sprint("127.0.0.1:", fixture.HTTPPort+s.config.Offset)
}

// logIn adds a route that requires a login, and starts sessions there.
func (s standalone) logIn(t *testing.T, in *instance.Instance) fixture.Sessions {
	t.Helper()
	provider := fixture.StartProvider(t, "127.0.0.1")
	must.Get(in.Write("login.yaml", provider.Manifest+fixture.LoginRoute()))(t)
	return provider.LogIn(t, s.httpAddress())
}
