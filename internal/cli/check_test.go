package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// CI pipelines depend on these exit statuses.
func TestCheckExitStatus(t *testing.T) {
	// The cluster is empty. Its namespace "locked" is forbidden, and "slow" never answers.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/version":
			fmt.Fprint(w, `{"gitVersion":"v1.34.0"}`)
		case strings.Contains(r.URL.Path, "/slow"):
			<-r.Context().Done()
		case strings.Contains(r.URL.Path, "/locked"):
			w.WriteHeader(http.StatusForbidden)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	text := `{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: "` + server.URL + `"}}]}`
	if err := os.WriteFile(kubeconfig, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]struct {
		status int
		text   string
	}{
		"":                                       {1, "3 checks failed; start with gateway-api-crds"},
		"-o json":                                {1, `"dependsOn": "installation"`},
		"--pre":                                  {1, "pass --mesh"},
		"--release-namespace locked":             {2, "you need permission to list pods in namespace locked"},
		"--release-namespace slow --timeout 1s":  {2, "raise --timeout"},
		"--mesh":                                 {2, "--mesh needs --pre"},
		"-o yaml":                                {2, "unsupported output format"},
		"--timeout 0":                            {2, "is not positive"},
		"--pre --watch-namespaces shop,Not/Good": {2, "Not/Good"},
	} {
		out, status, err := execute(t, "", append(strings.Fields("check "+args), "--kubeconfig", kubeconfig)...)
		if out = fmt.Sprint(out, err); status != want.status || !strings.Contains(out, want.text) {
			t.Errorf("check %s: status %d, want %d and %q:\n%s", args, status, want.status, want.text, out)
		}
	}
}
