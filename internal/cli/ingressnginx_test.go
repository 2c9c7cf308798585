package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
)

// clusterWithController starts an API server that has ingress-nginx as a DaemonSet, and returns its kubeconfig.
func clusterWithController(t *testing.T, forbidden ...string) string {
	t.Helper()
	lists := map[string]string{
		"ingresses":      fmt.Sprintf(migratedIngress, ""),
		"ingressclasses": `{"metadata": {"name": "nginx", "labels": {"helm.sh/chart": "ingress-nginx-4.15.1"}}, "spec": {"controller": "k8s.io/office"}}`,
		"services":       `{"metadata": {"name": "web", "namespace": "shop"}, "spec": {"ports": [{"port": 80}]}}`,
		"daemonsets": `{"metadata": {"name": "lan", "namespace": "edge"}, "spec": {"template": {"spec": {"hostNetwork": true, "containers": [
			{"args": ["/nginx-ingress-controller", "--controller-class=k8s.io/office", "--configmap=edge/settings"]}]}}}}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch last := path.Base(r.URL.Path); {
		case slices.Contains(forbidden, last):
			http.Error(w, "forbidden", http.StatusForbidden)
		case strings.HasPrefix(r.URL.Path, "/apis/gateway."), strings.HasPrefix(r.URL.Path, "/apis/config.aether.io"):
			http.NotFound(w, r)
		case last == "settings":
			fmt.Fprint(w, `{"metadata": {"name": "settings", "namespace": "edge"}, "data": {"proxy-body-size": "8k"}}`)
		default:
			fmt.Fprintf(w, `{"items": [%s]}`, lists[last])
		}
	}))
	t.Cleanup(server.Close)
	return kubeconfig(t, server)
}

func TestControllersOfAClusterAreRead(t *testing.T) {
	for forbidden, want := range map[string][]string{
		"":                       {"DaemonSet/edge/lan: controller different", "hostNetwork", "proxy-body-size: 8k", "type: ClusterIP"},
		"deployments daemonsets": {"AET0007: Deployment", "Controller unknown", "the kind DaemonSet cannot be listed"},
		"settings":               {"DaemonSet/edge/lan: controller unknown", "no class is printed"},
	} {
		config := clusterWithController(t, strings.Fields(forbidden)...)
		analyzed, _, err := execute(t, "", "analyze", "-A", "--kubeconfig", config)
		migrated, stderr, status := runMigrate(t, "", "-A", "--kubeconfig", config)
		if err != nil || status != 0 {
			t.Fatalf("without %q: analyze gives %v, and migrate the status %d:\n%s%s", forbidden, err, status, analyzed, stderr)
		}
		for _, text := range append(want, "Ingress/shop/web: identical", "kind: HTTPRoute") {
			if !strings.Contains(analyzed+migrated, text) {
				t.Errorf("without %q, the output lacks %q:\n%s%s", forbidden, text, analyzed, migrated)
			}
		}
	}
}
