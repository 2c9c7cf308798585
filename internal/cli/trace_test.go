package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

const shop = "testdata/trace/shop.yaml"

func TestTraceHTTP(t *testing.T) {
	checkTraces(t, "shop",
		"https://Shop.Example.com./x/../api/cart/7?q=1",
		"https://shop.example.com/api/cart -X post -H X-Canary:true -H x_user:ann --verbose",
		"https://shop.example.com/about",
		"https://shop.example.com/login",
		"https://broken.example.com/",
		"https://broken.example.com/valid",
		"https://team.example.com/",
		"https://admin.example.com/",
		"https://legacy.example.com/",
		"https://shop.example.com/ -H Host:admin.example.com",
		"https://example.org/",
		"https://grpc.example.com/shop.Orders/List",
		"https://grpc.example.com/shop.Orders/Cancel -H Content-Type:application/grpc",
		"http://shop.example.com/a?b",
		"http://localhost:8080/ --port 80 -H Host:shop.example.com --gateway internal",
		"http://shop.example.com:8080/ --gateway default/web",
	)
}

func TestTraceLayer4(t *testing.T) {
	checkTraces(t, "layer4",
		"tls://a.eu.vault.example.com",
		"https://b.eu.vault.example.com/v1",
		"tls://us.vault.example.com",
		"tls://shop.example.com",
		"tcp://localhost:53",
		"udp://localhost:53",
		"udp://localhost:443",
	)
}

func TestTracePolicies(t *testing.T) {
	checkTraces(t, "policies", "http://shop.example.com/", "http://shop.example.com/admin", "http://shop.example.com//Admin", "http://shop.example.com/reports")
}

// checkTraces runs traces on testdata/trace/<name>.yaml, and compares the output with <name>.txt.
func checkTraces(t *testing.T, name string, commands ...string) {
	t.Helper()
	var got strings.Builder
	for _, args := range commands {
		out, _, err := execute(t, "", append(strings.Fields("trace "+args), "testdata/trace/"+name+".yaml")...)
		if err != nil {
			t.Errorf("%s: %v", args, err)
		}
		fmt.Fprintf(&got, "$ aetherctl trace %s\n%s\n", args, out)
	}
	golden := "testdata/trace/" + name + ".txt"
	if *update {
		if err := os.WriteFile(golden, []byte(got.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(string(want), got.String()); d != "" {
		t.Error(d)
	}
}

func TestTraceFollowsTLSRoutes(t *testing.T) {
	for url, want := range map[string]string{
		"https://eu.vault.example.com:8443/": "forward to default/vault:443",
		"https://us.vault.example.com:8443/": "listener passthrough has no route",
	} {
		out, _, err := execute(t, "", "trace", url, "../../examples/features/tls-route")
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %v, want %q in:\n%s", url, err, want, out)
		}
	}
}

func TestTraceRejectsBadInput(t *testing.T) {
	for args, want := range map[string]string{
		"":                                    "specify a URL",
		"shop.example.com " + shop:            "start it with a scheme",
		"http://a/ none.yaml":                 "none.yaml",
		"http://a/ -":                         "found no valid Gateway",
		"http://a/ -o yaml " + shop:           "use -o json",
		"http://a/ --port 0 " + shop:          "invalid --port 0",
		"http://a/ --port 70000 " + shop:      "out of range",
		"http://a/ --client-address x -":      "invalid --client-address",
		"http://a/ --context prod " + shop:    "cannot be combined with file arguments",
		"http://a/ --dir d " + shop:           "cannot be combined with file arguments",
		"http://a/ --dir d --context prod":    "cannot be combined with --context",
		"http://a/ --dir d --from sa/a/b":     "cannot be combined with --from",
		"http://a/ --state-dir absent":        "no instance is running",
		"http://a/ --standalone":              "apply only to files",
		"http://a/ " + shop:                   "several Gateways could receive the request: default/internal, default/web; choose one with --gateway",
		"http://a:81/ " + shop:                "no Gateway listens for HTTP on port 81; found default/internal (HTTP 80), default/web (HTTP 80, HTTPS 443)",
		"tcp://a:443 --gateway web " + shop:   "port 443 of Gateway default/web has no TCP listener; use the scheme of its listeners: HTTP 80, HTTPS 443",
		"http://a/ --gateway a/web " + shop:   `found no Gateway "a/web" that Aether manages; choose from default/internal, default/web`,
		"http://a/ --header X-Canary " + shop: `write it as "Name: value"`,
	} {
		_, status, err := execute(t, good, strings.Fields("trace "+args)...)
		if status != 2 || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: exit status %d, %v; want 2, %q", args, status, err, want)
		}
	}
}

func TestTraceNamesInvalidDocumentsAndEscapesText(t *testing.T) {
	const route = "---\napiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: %s}\nspec: {parentRefs: [{name: internal}], rules: [{matches: [{path: %s}]}]}\n"
	in := fmt.Sprintf(route, "relative", "{value: api}") + fmt.Sprintf(route, "control", `{type: RegularExpression, value: "/\e"}`)
	out, _, err := execute(t, in, "trace", "http://a/api", "--gateway", "internal", shop, "-")
	for _, want := range []string{"invalid documents are left out: HTTPRoute/default/relative in -", `it needs RegularExpression /\x1b`} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("%v: output lacks %q:\n%s", err, want, out)
		}
	}
}

func TestTraceNamesDroppedAddresses(t *testing.T) {
	example, err := os.ReadFile("../diagnose/analyze/code/examples/AET2110.yaml")
	if err != nil {
		t.Fatal(err)
	}
	in, _, _ := strings.Cut(string(example), "#### fixed")
	out, _, err := execute(t, in, "trace", "http://a/", "-")
	if want := "backend default/shop:80: dropped 169.254.0.10 in EndpointSlice shop"; err != nil || !strings.Contains(out, want) {
		t.Errorf("%v: output lacks %q:\n%s", err, want, out)
	}
}

func TestTraceFollowsSessions(t *testing.T) {
	for cookie, want := range map[string]string{"a=b": "default/new:80", "a=b; cart-backend=371986c64ba5": "default/old:80"} {
		out, _, err := execute(t, "", "trace", "http://shop.example.com:8080/cart", "-H", "Cookie: "+cookie, "-o", "json", "../../examples/features/session-persistence")
		var got trace.Result
		if err != nil || json.Unmarshal([]byte(out), &got) != nil || len(got.Outcomes) != 1 || got.Outcomes[0].Backend != want {
			t.Errorf("cookie %q: want %s, got %v: %s", cookie, want, err, out)
		}
	}
}

func TestTraceOnACluster(t *testing.T) {
	const (
		api   = "/apis/gateway.networking.k8s.io/v1/"
		route = `{"apiVersion":"gateway.networking.k8s.io/v1","kind":"HTTPRoute","metadata":{"name":%q,"namespace":"default","creationTimestamp":"2026-01-0%dT00:00:00Z"},
			"spec":{"parentRefs":[{"name":"web"}],"rules":[{"backendRefs":[{"name":"shop","port":80}]}]}}`
	)
	lists := map[string][]string{
		api + "gatewayclasses": {`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"GatewayClass","metadata":{"name":"coxswain"},"spec":{"controllerName":"config.aether.io/gateway-controller"}}`},
		api + "gateways": {`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"Gateway","metadata":{"name":"web","namespace":"default"},
			"spec":{"gatewayClassName":"coxswain","listeners":[{"name":"http","protocol":"HTTP","port":80}]}}`},
		api + "httproutes": {fmt.Sprintf(route, "a-new", 2), fmt.Sprintf(route, "z-old", 1)},
		"/api/v1/services": {
			`{"metadata":{"name":"shop","namespace":"default"},"spec":{"ports":[{"port":80}]}}`,
			fmt.Sprintf(`{"metadata":{"name":%q,"namespace":"aether-system","labels":{%q:%q},"annotations":{%q:"default/web"}},
				"spec":{"type":"ClusterIP","clusterIPs":["10.96.0.9"],"ports":[{"name":"p80","port":80,"protocol":"TCP","targetPort":%d}]}}`,
				infra.SharedName(key.Name{Namespace: "default", Name: "web"}, "coxswain"), infra.ManagedByLabel, infra.FieldManager, infra.GatewayAnnotation, infra.FirstPort),
		},
		"/apis/discovery.k8s.io/v1/endpointslices": nil,
	}
	out, _, err := execute(t, "", "trace", "http://10.96.0.9/", "-o", "json", "--kubeconfig", apiServer(t, lists))
	var got trace.Result
	if err != nil || json.Unmarshal([]byte(out), &got) != nil || got.Rule == nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got.Rule.Route != "HTTPRoute/default/z-old" || got.Outcomes[0].Status != 503 {
		t.Errorf("want 503 from the older route: %s", out)
	}
	for _, want := range []string{"its route is older", "has no endpoints", "these kinds cannot be listed: "} {
		if !strings.Contains(out, want) {
			t.Errorf("output lacks %q:\n%s", want, out)
		}
	}

	for name, env := range map[string]Environment{"no instance": isolatedEnvironment(t), "no home directory": {}} {
		t.Setenv("KUBECONFIG", apiServer(t, lists))
		var text strings.Builder
		cmd := NewCommand(env)
		cmd.SetArgs([]string{"trace", "http://10.96.0.9/"})
		cmd.SetOut(&text)
		if err := cmd.ExecuteContext(t.Context()); err != nil || !strings.HasPrefix(text.String(), "Source    cluster ") {
			t.Errorf("%s: got %v, want a trace in the kubeconfig's cluster:\n%s", name, err, &text)
		}
	}

	delete(lists, "/api/v1/services")
	_, status, err := execute(t, "", "trace", "http://10.96.0.9/", "--kubeconfig", apiServer(t, lists))
	if want := "list the kind Service: you do not have permission"; status != 2 || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("exit status %d, %v; want 2, %q", status, err, want)
	}
}
