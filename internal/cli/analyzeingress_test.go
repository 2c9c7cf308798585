package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/routing/ingress/nginx"
)

// clusterWithoutAether starts an API server that has two Ingresses and no CRDs, and returns its kubeconfig.
func clusterWithoutAether(t *testing.T) string {
	t.Helper()
	const ingress = `{"metadata":{"namespace":"default","name":%[1]q,"annotations":{%s}},"spec":{"ingressClassName":"nginx","rules":[{"host":"%[1]s.example.com",
		"http":{"paths":[{"path":"/","pathType":"Prefix","backend":{"service":{"name":"shop","port":{"name":"http"}}}}]}}]}}`
	lists := map[string]string{
		"ingresses":      fmt.Sprintf(ingress, "shop", "") + "," + fmt.Sprintf(ingress, "blog", `"nginx.ingress.kubernetes.io/limit-rate":"5"`),
		"ingressclasses": `{"metadata":{"name":"nginx"},"spec":{"controller":"k8s.io/ingress-nginx"}}`,
		"services":       `{"metadata":{"namespace":"default","name":"shop"},"spec":{"ports":[{"name":"http","port":8080}]}}`,
		"endpointslices": `{"metadata":{"namespace":"default","name":"shop-1","labels":{"kubernetes.io/service-name":"shop"}},
			"addressType":"IPv4","endpoints":[{"addresses":["192.0.2.7"]}],"ports":[{"name":"http","port":8080}]}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/gateway.networking.k8s.io/") || strings.Contains(r.URL.Path, "/config.aether.io/") {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"items":[%s]}`, lists[path.Base(r.URL.Path)])
	}))
	t.Cleanup(server.Close)
	return kubeconfig(t, server)
}

func TestAnalyzeIngressesOnAClusterWithoutAether(t *testing.T) {
	out, status, err := execute(t, "", "analyze", "-A", "--kubeconfig", clusterWithoutAether(t))
	const want = `Ingress/default/blog: different: limit-rate
Ingress/default/shop: identical
Ingresses: 1 identical, 1 different, 0 unsupported
5 documents analyzed: 0 errors, 1 warning, 1 info
`
	if status != 0 || !strings.HasSuffix(out, want) {
		t.Errorf("exit status %d (%v), and the output does not end with %q:\n%s", status, err, want, out)
	}
}

func TestAnalyzeAppendsVerdictsToJSON(t *testing.T) {
	out, status, err := execute(t, "", "analyze", "-o", "json", "testdata/trace/ingress.yaml")
	var list []analyze.Finding
	if status != 1 || json.Unmarshal([]byte(out), &list) != nil || len(list) == 0 {
		t.Fatalf("exit status %d (%v):\n%s", status, err, out)
	}
	if got, want := list[len(list)-1].Ingresses, (analyze.VerdictCounts{Identical: 6, Unsupported: 1}); got == nil || *got != want {
		t.Errorf("counts = %v, want %v", got, want)
	}
	for _, f := range list {
		if (f.Verdict == analyze.Unsupported) != (f.Verdict != "" && f.Object == "Ingress/default/firewall") {
			t.Errorf("wrong verdict: %+v", f)
		}
	}
}

func TestAnalyzeIngressFlags(t *testing.T) {
	const in = `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: shop, annotations: {example.com/auth-type: digest}},
  spec: {defaultBackend: {service: {name: shop, port: {number: 80}}}}}`
	for args, c := range map[string]struct {
		status int
		want   string
	}{
		"--fail-on info --ignore AET0006,aet2311": {0, "Ingress/default/shop: identical\n"},
		"--annotation-prefix example.com":         {1, "Ingress/default/shop: unsupported: auth-type\n"},
		"--annotation-prefix example.com/":        {2, "invalid --annotation-prefix"},
		"--standalone --fail-on warning":          {1, "no IngressClass of Aether serves Ingresses without a class"},
	} {
		out, status, err := execute(t, in, strings.Fields("analyze - "+args)...)
		if status != c.status || !strings.Contains(fmt.Sprint(out, err), c.want) {
			t.Errorf("%s: exit status %d (%v), want %d and %q in:\n%s", args, status, err, c.status, c.want, out)
		}
	}
}

func TestAnalyzePrintsTheGeneralDifferencesOnce(t *testing.T) {
	config, all := clusterWithoutAether(t), len(nginx.GeneralDifferences())
	for flag, c := range map[string]struct {
		text string
		want int
	}{
		"--output=json":    {`"ingressNginx":`, all},
		"--fail-on=error":  {"(ingress-nginx: ", all},
		"--ignore=AET2321": {"(ingress-nginx: ", 0},
	} {
		out, status, err := execute(t, "", "analyze", "-A", "--kubeconfig", config, flag)
		if got := strings.Count(out, c.text); status != 0 || got != c.want {
			t.Errorf("%s: exit status %d (%v) and %d differences, want %d:\n%s", flag, status, err, got, c.want, out)
		}
	}
}
