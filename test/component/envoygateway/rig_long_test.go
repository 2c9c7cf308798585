//go:build component && long

package envoygateway_test

import (
	"context"
	"crypto/sha1"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	envoyVersion = "1.40.0" // It only names the directory in which Envoy Gateway finds the test's Envoy.
	apiKey       = "key-of-the-robot"
	aetherOffset = 20000
	issuerURL    = "https://login.example.com"
)

func TestMain(m *testing.M) {
	// The build needs the host's network. Envoy Gateway binds fixed ports, so the tests get their own.
	must.OrPanic(envoyGateway())
	netns.Main()
	os.Exit(m.Run())
}

func envoyGateway() (string, error) {
	return build.EnvoyGateway(must.OrPanic(build.Root("."))).Make(context.Background(), must.OrPanic(build.Cache()), os.Stderr)
}

// rig runs Envoy Gateway with some manifests, and Aether with their conversion.
type rig struct {
	*installation
	dir, report        string
	notes              map[string]string
	issuer             *authserver.Issuer
	backends           *backends
	ca, leaf, stranger *keypair.Pair
}

// start runs Envoy Gateway and converts its manifests.
func start(t *testing.T, in *installation) *rig {
	r := &rig{installation: in, dir: t.TempDir(), issuer: authserver.NewIssuer(issuerURL), ca: keypair.Authority(t, "ca", nil)}
	r.leaf = keypair.New(t, &x509.Certificate{DNSNames: []string{"*.example.com", "login.example.com"}}, r.ca)
	r.stranger = keypair.New(t, &x509.Certificate{DNSNames: []string{"*.example.com"}}, keypair.Authority(t, "other", nil))
	r.backends = startBackends(t, r.issuer, r.leaf.TLS())

	keys := httptest.NewRecorder()
	r.issuer.ServeHTTP(keys, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/keys", nil))
	hash := sha1.Sum([]byte("secret"))
	manifests := strings.NewReplacer(
		"${MERGE}", strconv.FormatBool(in.merged), "${ENVOY_VERSION}", envoyVersion, "${JWKS}", strconv.Quote(keys.Body.String()), "${IP}", netns.NodeIP().String(),
		"${CA}", strconv.Quote(string(r.ca.CertPEM())), "${CERTIFICATE}", encode(string(r.leaf.CertPEM())), "${KEY}", encode(string(r.leaf.KeyPEM(t))),
		"${USERS}", encode("ann:{SHA}"+encode(string(hash[:]))), "${API_KEY}", encode(apiKey),
		"${CLIENT_ID}", encode(authserver.ClientID), "${CLIENT_SECRET}", encode(authserver.ClientSecret),
	).Replace(string(must.Get(os.ReadFile("testdata/base.yaml"))(t)) + in.manifests)
	r.write(t, "old/all.yaml", manifests)
	r.write(t, "new/originals.yaml", manifests)
	r.startEnvoyGateway(t)
	r.report, _ = r.aetherctl(t, "migrate", "old")
	r.notes = parseNotes(r.report)
	return r
}

// parseNotes returns the warnings and errors of each object in a report. The general ones have an empty key.
func parseNotes(report string) map[string]string {
	notes := map[string]string{}
	for _, line := range regexp.MustCompile(`(?m)^# (?:warning|error): (\w+/shop/[\w-]+)?(.*\n)`).FindAllStringSubmatch(report, -1) {
		notes[line[1]] += line[2]
	}
	return notes
}

func (r *rig) write(t *testing.T, name, text string) string {
	path := filepath.Join(r.dir, name)
	must.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// aetherctl returns the standard output and the exit status of a command.
func (r *rig) aetherctl(t *testing.T, args ...string) (output string, status int) {
	cmd := exec.Command(programs.Path(t, "aetherctl"), args...)
	cmd.Dir = r.dir
	out, err := cmd.Output()
	if exit, failed := errors.AsType[*exec.ExitError](err); failed && len(out) == 0 {
		t.Fatalf("aetherctl %s: %s", args[0], exit.Stderr)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

func (r *rig) startEnvoyGateway(t *testing.T) {
	program, home := must.Get(envoyGateway())(t), filepath.Join(r.dir, "home")
	// Each Gateway gets an Envoy, and they would all bind the same socket for hot restarts.
	envoy := r.write(t, "home/envoy-versions/"+envoyVersion+"/bin/envoy", fmt.Sprintf("#!/bin/sh\nexec %q --disable-hot-restart \"$@\"\n", programs.Envoy(t)))
	must.NoError(t, os.Chmod(envoy, 0o700))
	r.write(t, "home/envoy-version", envoyVersion) // This default prevents a download if the EnvoyProxy is not in effect.
	must.NoError(t, exec.Command(program, "certgen", "--local", "--config-home", home).Run())
	// With four equal directories, Envoy Gateway would look for Envoy elsewhere.
	config := r.write(t, "config.yaml", fmt.Sprintf(`
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyGateway
gateway: {controllerName: gateway.envoyproxy.io/gatewayclass-controller}
extensionApis: {enableBackend: true}
logging: {level: {default: error}}
provider:
  type: Custom
  custom:
    resource: {type: File, file: {paths: [%q]}}
    infrastructure: {type: Host, host: {configHome: %[2]q, dataHome: %[2]q, stateHome: %[2]q, runtimeDir: %q}}
`, filepath.Join(r.dir, "old"), home, t.TempDir()))
	server := exec.Command(program, "server", "--config-path", config)
	server.Env = append(os.Environ(), "GOGC=400") // Validating the manifests creates much garbage.
	programs.Start(t, server)
}

// startAether serves a result beside the originals. Every route has a Backend, so the result has copies of them all.
func (r *rig) startAether(t *testing.T, result string) {
	r.write(t, "new/result.yaml", result)
	r.write(t, "new/class.yaml", `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
`)
	in := must.Get(instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: filepath.Join(r.dir, "new"), StateDir: t.TempDir(),
		Offset: aetherOffset, Timeout: 3 * time.Minute,
	}))(t)
	t.Cleanup(func() { _ = in.Stop() })
	r.await(t, aetherOffset)
}

func (r *rig) await(t *testing.T, offset int) {
	for _, l := range r.listeners {
		wait.Until(t, fmt.Sprintf("port %d serves", l.port+offset), func() bool {
			return r.send(t.Context(), request{route: "plain", port: l.port}, offset)["status"] != ""
		}, wait.Timeout(20*time.Minute), wait.Pause(time.Second))
	}
}

// result returns the converted objects, after the edit that the report requests for the gRPC check.
func (r *rig) result() string {
	documents := slices.DeleteFunc(strings.Split(r.report, "---\n"), func(doc string) bool {
		return strings.Contains(doc, "  name: grpc-check") && strings.Contains(doc, "binding: true")
	})
	return strings.ReplaceAll(strings.Join(documents, "---\n"), "    protocol: GRPC\n", "    protocol: GRPC\n    identityHeaders: [x-checked]\n")
}
