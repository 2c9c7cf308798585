//go:build component

package standalone_test

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/test/framework/canary"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func (w *rig) bundle(args ...string) canary.Archive {
	w.t.Helper()
	file := filepath.Join(w.t.TempDir(), "bundle.tar.gz")
	w.t.Log(w.aetherctl(append([]string{"bundle", "-f", file}, args...)...))
	return canary.Read(w.t, file)
}

// keyLine returns the first line of a PEM key's content.
func keyLine(pem []byte) string { return strings.Split(string(pem), "\n")[1] }

func TestBundleHoldsNoSecret(t *testing.T) {
	read := func(path ...string) []byte { return must.Get(os.ReadFile(filepath.Join(path...)))(t) }
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{"shop.example.com"}}, nil)
	files := map[string]string{
		"all.yaml": strings.Join([]string{
			gateway, backend(t, "shop"), route("shop", "shop"), route("admin", "shop"), route("login", "shop"), route("direct", "shop"),
			authPolicy("targetRefs", "basic: {secretRef: {name: users}}"), users("ann:{SHA}" + passwordHash),
			fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: certificate}, type: kubernetes.io/tls, stringData: {tls.crt: %q, tls.key: %q}}\n", pair.CertPEM(), pair.KeyPEM(t)),
			"{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: aether-system}, spec: {proxy: {accessLogsEnabled: true}}}\n",
		}, "---\n"),
		"canaries.yaml":    string(read("testdata/canaries.yaml")),
		"anchor.yaml":      "apiVersion: v1\nkind: Secret\nmetadata: {name: anchor}\nstringData:\n  password: *CanaryAnchor\n",
		"key.yaml":         "apiVersion: v1\nkind: Secret\nmetadata: {name: key}\nstringData:\n  password: {{CanaryMapKey}}\n",
		"deleted.yaml":     "apiVersion: v1\nkind: Secret\nmetadata: {name: deleted}\nstringData:\n  password: *CanaryDeletedFile\n",
		"..\n\x1b[2J.yaml": "kind: [\n",
	}
	w := start(t, files, "--debug", "--controller-flag=--ack-deadline=20s")
	w.waitForResponse("admin.example.com", http.StatusUnauthorized, "")
	const request = "/CanaryRequestPath?key=CanaryRequestQuery"
	w.Get(t.Context(), w.client, port, "shop.example.com", request)
	wait.Contains(t, "CanaryRequestPath", func() string { return string(read(w.State.Log("access"))) })

	// Only the log still has the value of a deleted file.
	wait.Contains(t, "CanaryDeletedFile", func() string { return string(read(w.State.Log("controller"))) })
	must.NoError(t, os.Remove(filepath.Join(w.Dir, "deleted.yaml")))
	status := w.aetherctl("status")
	for _, echoed := range []string{"CanaryAnchor", "CanaryMapKey", "CanaryExpression", "CanaryAuthURL", "CanaryDirective", "CanaryAfterComma", "CanaryHeaderName"} {
		if !strings.Contains(status, echoed) {
			t.Errorf("the status does not repeat %s, so the test does not cover its message:\n%s", echoed, status)
		}
	}

	secrets := slices.Concat(canary.In(fmt.Sprint(files, request)), []string{
		passwordHash, keyLine(pair.KeyPEM(t)), keyLine(read(w.State.CA(), "tls.key")), string(read(w.State.Token())),
	})
	always := func(a canary.Archive) {
		t.Helper()
		a.Lacks(t, append(secrets, "last-applied", "unrelated")...)
		a.Has(t, "versions.json", `"mode": "standalone"`)
		a.Has(t, "settings.json", "--ack-deadline=20s")
		a.Has(t, "analysis.json", "anchor.yaml", "HTTPRoute/default/mistyped")
		a.Has(t, "objects/httproutes.json", "headers.example.com", `"value": "/orders"`, "X-Api-Key", `"name": "mistyped"`)
		a.Has(t, "objects/authpolicies.json", "http://[masked]@127.0.0.1:1/check?[masked]")
		a.Has(t, "objects/ingresses.json", `proxy-body-size": "8m"`, `configuration-snippet": "[masked]"`)
		a.Has(t, "objects/services.json", `"name": "shop"`)
		a.Has(t, "objects/endpointslices.json", "127.0.0.1")
		a.Has(t, "processes/controller/controller.log", "deleted.yaml")
		a.Has(t, "processes/proxy/proxy.log", `"level":"INFO"`)
		a.Has(t, "processes/envoy/envoy.log", "starting main dispatch loop")
		a.Misses(t, "objects", "anchor.yaml has a syntax error")
	}
	a := w.bundle()
	always(a)
	a.Has(t, "status.txt", "Gateway/default/web", "Accepted=True", "Problems")
	a.Has(t, "statuses.json", "ResolvedRefs")
	a.Has(t, "problems.json", "Ingress/default/legacy")
	a.Has(t, "proxies.json", "standalone-proxy")
	a.Has(t, "resources.json", "HTTPRoute/default/shop")
	a.Has(t, "processes/envoy/envoy.log", "add/update listener 'default/web/")
	a.Has(t, "identity.json", "Aether discovery CA")
	a.Has(t, "config.json", `"accessLogsEnabled": true`)
	a.Has(t, "processes/controller/metrics.txt", "coxswain_")
	a.Has(t, "processes/proxy/health.json", "Ready")

	pid := must.Get(w.Signal("controller", syscall.SIGSTOP))(t)
	t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGCONT) })
	a = w.bundle("--timeout=2s")
	must.NoError(t, syscall.Kill(pid, syscall.SIGCONT))
	a.Lacks(t, secrets...)
	a.Misses(t, "status.txt", "timed out after 2s")
	a.Has(t, "processes/proxy/health.json")

	w.client.CloseIdleConnections()
	must.NoError(t, w.Stop())
	a = w.bundle()
	always(a)
	a.Misses(t, "status.txt", "the instance is not running")
	a.Has(t, "last-statuses.json", `"name": "legacy"`, "Programmed")
}
