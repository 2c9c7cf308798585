package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
)

// apiServer starts a fake API server and returns its kubeconfig. It serves the given lists by path,
// one object per page, and forbids all other requests.
func apiServer(t *testing.T, lists map[string][]string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		items, known := lists[r.URL.Path]
		w.Header().Set("Content-Type", "application/json")
		if !known {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403}`)
			return
		}
		at, more := len(r.URL.Query().Get("continue")), ""
		if at+1 < len(items) {
			more = strings.Repeat("x", at+1)
		}
		page := ""
		if at < len(items) {
			page = items[at]
		}
		kind := "List"
		if path.Base(r.URL.Path) == "pods" { // the typed client needs the kind
			kind = "PodList"
		}
		fmt.Fprintf(w, `{"kind":%q,"apiVersion":"v1","metadata":{"continue":%q},"items":[%s]}`, kind, more, page)
	}))
	t.Cleanup(server.Close)
	return kubeconfig(t, server)
}

// kubeconfig writes a kubeconfig for server and returns its path.
func kubeconfig(t *testing.T, server *httptest.Server) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "kubeconfig")
	text := fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: c, cluster: {server: %q}}], contexts: [{name: c, context: {cluster: c, user: u}}], users: [{name: u, user: {}}]}`, server.URL)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestAnalyzeClusterWithLimitedPermissions(t *testing.T) {
	const gateway = "/apis/gateway.networking.k8s.io/v1/"
	lists := map[string][]string{
		"/api/v1/namespaces":                       {`{"metadata":{"name":"default","creationTimestamp":"2026-01-01T00:00:00Z"}}`},
		"/api/v1/services":                         {`{"metadata":{"name":"shop","namespace":"default"},"spec":{"ports":[{"port":80}],"trafficPolicyOfTomorrow":"x"}}`},
		"/api/v1/configmaps":                       nil,
		"/apis/discovery.k8s.io/v1/endpointslices": nil,
		gateway + "gatewayclasses": {
			`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"GatewayClass","metadata":{"name":"other"},"spec":{"controllerName":"example.com/other"}}`,
			`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"GatewayClass","metadata":{"name":"coxswain","deletionTimestamp":"2026-01-02T03:04:05Z","finalizers":["x"]},"spec":{"controllerName":"config.aether.io/gateway-controller"}}`,
		},
		gateway + "gateways": {`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"Gateway","metadata":{"name":"web","namespace":"default","generation":2,"uid":"u","managedFields":[{"manager":"m"}]},
			"spec":{"gatewayClassName":"coxswain","listeners":[{"name":"https","protocol":"HTTPS","port":443,"tls":{"certificateRefs":[{"name":"shop"}]}}]},"status":{"conditions":[]}}`},
		gateway + "listenersets":       nil,
		gateway + "backendtlspolicies": nil,
		gateway + "referencegrants":    nil,
		gateway + "httproutes": {`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"HTTPRoute","metadata":{"name":"shop","namespace":"default"},
			"spec":{"parentRefs":[{"name":"web"}],"rules":[{"backendRefs":[{"name":"shop","port":80},{"name":"none","port":80}]}]}}`},
		"/apis/config.aether.io/v1/gatewayparameters":  nil,
		"/apis/config.aether.io/v1/authpolicies":       nil,
		"/apis/config.aether.io/v1/inspectionpolicies": nil,
		"/apis/config.aether.io/v1/accesspolicies":     nil,
		"/apis/config.aether.io/v1/trafficpolicies":    nil,
		"/apis/config.aether.io/v1/meshconfigs":        {`{"apiVersion":"config.aether.io/v1","kind":"MeshConfig","metadata":{"name":"default","namespace":"default"},"spec":{"proxy":{"traceSampleRate":0.5}}}`},
	}
	out, status, err := execute(t, "", "analyze", "-A", "--kubeconfig", apiServer(t, lists))
	if status != 1 {
		t.Errorf("exit status %d: %v", status, err)
	}
	for _, want := range []string{
		"warning AET1002: GatewayClass/coxswain: metadata.deletionTimestamp: deletion has been pending since 2026-01-02 03:04:05; Gateways that still use this class: 1",
		"error AET2101: HTTPRoute/default/shop: spec.rules[0].backendRefs[1]: Service default/none does not exist",
		"info AET0007: Secret: cannot be listed: you do not have permission to list it in all namespaces",
		"info AET0006: Gateway/default/web: spec.listeners[0].tls.certificateRefs[0]: Secret/default/shop is not in the input",
		"warning AET1104: Gateway/default/web: spec: the Gateway's Service has not been assigned an address yet",
		"AET4004: MeshConfig/default/default: spec.proxy.traceSampleRate: has no effect",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("output lacks %q:\n%s", want, out)
		}
	}
	for _, not := range []string{"AET1207", "trafficPolicyOfTomorrow", "AET0099"} {
		if strings.Contains(out, not) {
			t.Errorf("output unexpectedly contains %s:\n%s", not, out)
		}
	}
}

func TestAnalyzeClusterReportsReservedContainerPorts(t *testing.T) {
	lists := map[string][]string{"/api/v1/namespaces": {`{"metadata":{"name":"shop","labels":{"aether.io/managed":"true"}}}`}}
	expect := func(want string) {
		t.Helper()
		if out, _, err := execute(t, "", "analyze", "-A", "--otel-enabled=false", "--kubeconfig", apiServer(t, lists)); !strings.Contains(out, want) || strings.Contains(out, "Pod/blog") {
			t.Errorf("want %q and no finding for namespace blog: %v\n%s", want, err, out)
		}
	}
	expect("info AET0007: Pod: cannot be listed: you need permission to list pods cluster-wide")
	const pod = `{"metadata":{"namespace":%q,"name":"web"},"spec":{"containers":[{"ports":[{"containerPort":18004}]}]}}`
	lists["/api/v1/pods"] = []string{fmt.Sprintf(pod, "blog"), fmt.Sprintf(pod, "shop")}
	expect("warning AET2209: Pod/shop/web: spec.containers[0].ports[0].containerPort: the mesh reserves port 18004")
}

func TestAnalyzeClusterErrors(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close()
	file := kubeconfig(t, server)
	for args, want := range map[string]string{
		"analyze -A --kubeconfig " + file:            "the API server is unavailable at " + server.URL,
		"analyze -A a.yaml --kubeconfig " + file:     "cannot be combined with file arguments",
		"analyze -A --complete --kubeconfig " + file: "if any flags in the group",
	} {
		_, status, err := execute(t, "", strings.Fields(args)...)
		if status != 2 || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: exit status %d, %v, want 2, %q", args, status, err, want)
		}
	}
}

// Support for a new kind must not fail a check that passed before on the same cluster.
func TestUnavailableOptionalKindDoesNotFailAnalysis(t *testing.T) {
	for name, c := range map[string]struct {
		optional   bool // whether the optional or the required kinds are unavailable
		response   int
		wantStatus int
		reported   bool
	}{
		"optional CRDs are missing":    {true, http.StatusNotFound, 0, false},
		"optional kinds are forbidden": {true, http.StatusForbidden, 0, true},
		"required CRDs are missing":    {false, http.StatusNotFound, 1, true},
		"required kinds are forbidden": {false, http.StatusForbidden, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			unavailable := slice.Filter(routing.Kinds(), func(d object.Descriptor) bool { return d.Optional == c.optional })
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if slices.ContainsFunc(unavailable, func(d object.Descriptor) bool { return d.Resource.Resource == path.Base(r.URL.Path) }) {
					w.WriteHeader(c.response)
					return
				}
				fmt.Fprint(w, `{"items":[]}`)
			}))
			defer server.Close()
			out, status, err := execute(t, "", "analyze", "-A", "--fail-on=info", "--otel-enabled=false", "--kubeconfig", kubeconfig(t, server))
			if status != c.wantStatus {
				t.Errorf("exit status %d (%v), want %d:\n%s", status, err, c.wantStatus, out)
			}
			for _, l := range unavailable {
				if got := strings.Contains(out, "AET0007: "+string(l.Kind)+":"); got != c.reported {
					t.Errorf("%s reported = %t, want %t:\n%s", l.Kind, got, c.reported, out)
				}
			}
		})
	}
}
