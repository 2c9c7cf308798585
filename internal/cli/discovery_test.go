package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// release is a fake API server with the endpoints that reset-epoch uses.
type release struct {
	pods    string // JSON items of the pod list
	trust   string // JSON of the trust ConfigMap; empty if it does not exist
	refuses string // HTTP method that gets a 403
	patches []string
}

func (r *release) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	const trust = "/api/v1/namespaces/aether-system/configmaps/coxswain-discovery-trust"
	fail := func(code int, reason string) {
		w.WriteHeader(code)
		fmt.Fprintf(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":%q,"code":%d}`, reason, code)
	}
	switch {
	case req.Method == r.refuses:
		fail(http.StatusForbidden, "Forbidden")
	case strings.HasSuffix(req.URL.Path, "/pods"):
		fmt.Fprintf(w, `{"kind":"PodList","apiVersion":"v1","items":[%s]}`, r.pods)
	case req.URL.Path == trust && req.Method == http.MethodPatch:
		body, _ := io.ReadAll(req.Body)
		r.patches = append(r.patches, req.URL.Query().Get("fieldManager")+" "+string(body))
		fmt.Fprint(w, `{"kind":"ConfigMap","apiVersion":"v1"}`)
	case req.URL.Path == trust && r.trust != "":
		fmt.Fprint(w, r.trust)
	default:
		fail(http.StatusNotFound, "NotFound")
	}
}

func TestResetEpoch(t *testing.T) {
	const pod = `{"metadata":{"name":"aether-controller-1","namespace":"aether-system"}}`
	trust := func(epoch string) string {
		return `{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"coxswain-discovery-trust","annotations":{"config.aether.io/epoch":"` + epoch + `"}}}`
	}
	for name, test := range map[string]struct {
		release
		args    string
		words   string // expected in the output or the error
		written string // expected epoch; empty if no write is expected
	}{
		"without --yes nothing is done":  {release: release{pods: pod, trust: trust("3")}, words: "current epoch 3, next epoch 4"},
		"with --yes the epoch is raised": {release: release{pods: pod, trust: trust("3")}, args: "--yes", words: "Epoch incremented", written: "4"},
		"missing ConfigMap":              {release: release{pods: pod}, args: "--yes", words: "current epoch 0, next epoch 1", written: "1"},
		"no controller in the namespace": {release: release{}, args: "--yes", words: "no Aether controller found in namespace aether-system"},
		"epoch at its maximum":           {release: release{pods: pod, trust: trust("18446744073709551615")}, args: "--yes", words: "maximum value"},
		"no permission to patch":         {release: release{pods: pod, trust: trust("3"), refuses: http.MethodPatch}, args: "--yes", words: "permission to patch configmaps in namespace aether-system"},
		"no permission to read":          {release: release{pods: pod, trust: trust("3"), refuses: http.MethodGet}, words: "permission to list pods"},
		"unexpected argument":            {release: release{pods: pod}, args: "yes", words: "unknown command"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(&test.release)
			defer server.Close()
			file := kubeconfig(t, server)
			out, _, err := execute(t, "", append([]string{"discovery", "reset-epoch", "--kubeconfig", file}, strings.Fields(test.args)...)...)
			if output := fmt.Sprint(out, err); !strings.Contains(output, test.words) {
				t.Errorf("got %s, want %q", output, test.words)
			}
			want := 0
			if test.written != "" {
				want = 1
			}
			if len(test.patches) != want || want == 1 && !strings.Contains(test.patches[0], `"config.aether.io/epoch":"`+test.written+`"`) {
				t.Errorf("written %q, want epoch %q", test.patches, test.written)
			}
			if want == 1 && !strings.HasPrefix(test.patches[0], "aether-controller-epoch ") {
				t.Errorf("the field manager differs from the controller's: %q", test.patches)
			}
		})
	}
}
