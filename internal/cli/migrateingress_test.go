package cli

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

const migratedIngress = `{"apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
"metadata": {"name": "web", "namespace": "shop", "annotations": {"nginx.ingress.kubernetes.io/configuration-snippet": %q}},
"spec": {"ingressClassName": "nginx", "rules": [{"host": "shop.example.com", "http": {"paths": [
  {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}}]}}]}}`

// runMigrate returns the standard output, the standard error with the command's error, and the exit status.
func runMigrate(t *testing.T, in string, args ...string) (string, string, int) {
	t.Helper()
	var out, stderr bytes.Buffer
	cmd := NewCommand(isolatedEnvironment(t))
	cmd.SetArgs(append([]string{"migrate"}, args...))
	cmd.SetIn(strings.NewReader(in))
	cmd.SetOut(&out)
	cmd.SetErr(&stderr)
	if ran, err := cmd.ExecuteContextC(t.Context()); err != nil {
		return out.String(), stderr.String() + err.Error(), ExitStatus(ran, err)
	}
	return out.String(), stderr.String(), 0
}

func TestMigratePrintsObjectsAndNotes(t *testing.T) {
	out, stderr, status := runMigrate(t, fmt.Sprintf(migratedIngress, ""), "-", "--gateway", "edge/web", "-n", "shop", "--ingress", "web")
	if status != 0 || !strings.Contains(out, "kind: HTTPRoute") || !strings.Contains(out, "namespace: edge") {
		t.Errorf("status %d:\n%s%s", status, out, stderr)
	}
	if findings, _, err := execute(t, out, "analyze", "-", "--fail-on", "warning"); err != nil {
		t.Errorf("%v:\n%s", err, findings)
	}
	out, stderr, status = runMigrate(t, fmt.Sprintf(migratedIngress, "if ($request_uri ~ debug) { return 403; }"), "-")
	const note = "error: Ingress/shop/web: spec.rules[0].http.paths[0]: "
	if status != 1 || !strings.Contains(out, "# "+note) || !strings.Contains(stderr, "\n"+note) || strings.Contains(out, "backendRefs") {
		t.Errorf("status %d:\n%s%s", status, out, stderr)
	}
}

func TestMigrateRejectsBadArguments(t *testing.T) {
	for args, want := range map[string]string{
		"":                         "nothing to migrate",
		"-A -":                     "cannot be combined",
		"- --gateway web":          `invalid --gateway "web"`,
		"- --ingress web":          `invalid --ingress "web"`,
		"- --context c":            "select a cluster",
		"- -o xml":                 "unsupported output format",
		"--all-namespaces -":       "cannot be combined",
		"--all-namespaces -n shop": "none of the others can be",
		"-A --complete":            "applies only to files",
	} {
		if _, stderr, status := runMigrate(t, "", strings.Fields(args)...); status != 2 || !strings.Contains(stderr, want) {
			t.Errorf("%s: got status %d and %q, want 2 and %q", args, status, stderr, want)
		}
	}
}

func TestMigrateReadsAClusterWithoutAether(t *testing.T) {
	const configMap = `{"apiVersion": "v1", "kind": "ConfigMap", "data": {"proxy-body-size": "8m"}, "metadata": {"name": "settings", "namespace": "edge",
		"labels": {"app.kubernetes.io/name": "ingress-nginx", "app.kubernetes.io/component": "controller"}}}`
	items := map[string]string{
		"/apis/networking.k8s.io/v1/ingresses": fmt.Sprintf(migratedIngress, ""),
		"/api/v1/configmaps":                   configMap,
		"/api/v1/services":                     `{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web", "namespace": "shop"}, "spec": {"ports": [{"port": 80}]}}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch path := r.URL.Path; {
		case path == "/api/v1/namespaces/edge/configmaps/settings":
			fmt.Fprint(w, configMap)
		case strings.HasPrefix(path, "/apis/gateway."), strings.HasPrefix(path, "/apis/config.aether.io"):
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404}`)
		default:
			fmt.Fprintf(w, `{"kind":"List","apiVersion":"v1","metadata":{},"items":[%s]}`, items[path])
		}
	}))
	t.Cleanup(server.Close)
	out, stderr, status := runMigrate(t, "", "-n", "shop", "--kubeconfig", kubeconfig(t, server))
	for _, want := range []string{"kind: IngressClass", "proxy-body-size: 8m", "maxRequestBodyKiB: 8192", "kind: HTTPRoute"} {
		if status != 0 || !strings.Contains(out, want) {
			t.Fatalf("status %d, want %q:\n%s%s", status, want, out, stderr)
		}
	}
}
