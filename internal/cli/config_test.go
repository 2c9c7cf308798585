package cli

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/statedir"
)

// fakeController serves the inspection API and returns its state directory. The release namespace and
// shop have MeshConfigs. The Gateways in shop and blog use shared proxies, and the one in vault has a
// dedicated proxy.
func fakeController(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	d, err := statedir.Of(dir)
	if err != nil {
		t.Fatal(err)
	}
	pages := map[string]any{
		inspect.ConfigPath: inspect.Config{
			ReleaseNamespace: "aether-system", System: inspect.System{TraceSampleRate: 0.1},
			MeshConfigs: []inspect.MeshConfig{
				{Namespace: "aether-system", Generation: 3, Spec: json.RawMessage(`{"proxy":{"accessLogsEnabled":true}}`)},
				{Namespace: "shop", Generation: 1, Spec: json.RawMessage(`{"proxy":{"accessLogSuccessSampleRate":0,"traceSampleRate":0.5}}`)},
			},
		},
		inspect.ResourcesPath: []inspect.Resource{
			{Scope: "SharedPool", Type: "Listener", Name: "shop/web/80", Origin: []string{"Gateway/shop/web", "ListenerSet/other/more"}},
			{Scope: "SharedPool", Type: "Listener", Name: "blog/web/80", Origin: []string{"Gateway/blog/web"}},
			{Scope: "Gateway/vault/web", Type: "Listener", Name: "vault/web/80", Origin: []string{"Gateway/vault/web"}},
			{Scope: "Gateway/vault/web", Type: "Cluster", Name: "x/y/80", Origin: []string{"Service/x/y"}},
		},
		inspect.ProxiesPath: []fleet.Proxy{
			{Peer: fleet.Peer{ID: "shared-b"}, ScopeName: "SharedPool"},
			{Peer: fleet.Peer{ID: "shared-a"}, ScopeName: "SharedPool"},
			{Peer: fleet.Peer{ID: "vault-a"}, ScopeName: "Gateway/vault/web"},
		},
	}
	answers := map[string]inspect.Page{}
	for path, v := range pages {
		answers[path] = func(*http.Request) (any, error) { return v, nil }
	}
	log := slog.New(slog.DiscardHandler)
	l, err := inspect.Listen(t.Context(), d.ControllerSocket())
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: inspect.Handler(log, &journal.Journal{}, answers, nil)}
	done := make(chan struct{})
	go func() { // ends when the server is closed
		defer close(done)
		_ = server.Serve(l)
	}()
	t.Cleanup(func() { _ = server.Close(); <-done })
	return dir
}

func TestConfigGetShowsOrigins(t *testing.T) {
	dir := fakeController(t)
	for args, want := range map[string]string{
		"": `NAMESPACE      FIELD                             VALUE  FROM
aether-system  proxy.accessLogsEnabled           true   aether-system/default
shop           proxy.accessLogSuccessSampleRate  0      shop/default
shop           proxy.traceSampleRate             0.5    shop/default
`,
		"blog --effective": `NAMESPACE  FIELD                             VALUE  FROM
blog       proxy.accessLogsEnabled           true   aether-system/default
blog       proxy.accessLogSuccessSampleRate  100    default
blog       proxy.tracingEnabled              false  system (otel.enabled and otel.traceExport)
blog       proxy.traceSampleRate             0.1    system (otel.traceSampleRate)
blog       proxy.emitStatsPod                false  default
`,
		"blog": "namespace blog has no MeshConfig; namespaces that have one: aether-system, shop. Use --effective to show inherited values\n",
		"shop -o yaml": `- field: proxy.accessLogSuccessSampleRate
  from: shop/default
  namespace: shop
  value: 0
- field: proxy.traceSampleRate
  from: shop/default
  namespace: shop
  value: 0.5
`,
	} {
		t.Run(args, func(t *testing.T) {
			out, _, err := execute(t, "", append([]string{"config", "get", "--state-dir", dir}, strings.Fields(args)...)...)
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(want, out); d != "" {
				t.Error(d)
			}
		})
	}
	out, _, err := execute(t, "", "config", "get", "--effective", "--state-dir", dir, "-o", "json")
	var values []instance.MeshValue
	if jsonErr := json.Unmarshal([]byte(out), &values); err != nil || jsonErr != nil || len(values) != 4*5 {
		t.Errorf("%v, %v: want five fields of each of four namespaces, got %s", err, jsonErr, out)
	}
}

func meshManifest(namespace, proxy string) string {
	return "apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default, namespace: " + namespace + "}\nspec: {proxy: {" + proxy + "}}\n"
}

func TestConfigDiffShowsChangesAndAffectedProxies(t *testing.T) {
	dir := fakeController(t)
	for name, c := range map[string]struct {
		in, out, wantErr string
		status           int
	}{
		"the same": {in: meshManifest("aether-system", "accessLogsEnabled: true"), out: "nothing would change\n"},
		"one namespace": {in: meshManifest("vault", "accessLogsEnabled: false"), status: 1, wantErr: "1 difference", out: `NAMESPACE  FIELD                    LIVE                          FILE
vault      proxy.accessLogsEnabled  true (aether-system/default)  false (vault/default)

affected proxies (1): vault-a
`},
		"what others inherit": {in: meshManifest("aether-system", "accessLogsEnabled: true, traceSampleRate: 0.5"), status: 1, wantErr: "3 differences", out: `NAMESPACE      FIELD                  LIVE          FILE
aether-system  proxy.traceSampleRate  0.1 (system)  0.5 (aether-system/default)
blog           proxy.traceSampleRate  0.1 (system)  0.5 (aether-system/default)
vault          proxy.traceSampleRate  0.1 (system)  0.5 (aether-system/default)

affected proxies (3): shared-a, shared-b, vault-a
`},
		"a value is pinned": {in: meshManifest("blog", "accessLogsEnabled: true"), status: 1, wantErr: "1 difference", out: `NAMESPACE  FIELD                    LIVE                          FILE
blog       proxy.accessLogsEnabled  true (aether-system/default)  true (blog/default)

no proxies affected
`},
		"a field is taken out": {in: meshManifest("shop", "accessLogSuccessSampleRate: 0"), status: 1, wantErr: "1 difference", out: `NAMESPACE  FIELD                  LIVE                FILE
shop       proxy.traceSampleRate  0.5 (shop/default)  0.1 (system)

affected proxies (2): shared-a, shared-b
`},
		"an invalid MeshConfig": {in: meshManifest("shop", "traceSampleRate: 7"), status: 2, wantErr: "-:4: spec.proxy.traceSampleRate: "},
		"no MeshConfig":         {in: "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n", status: 2, wantErr: "no MeshConfig found in -"},
		"no YAML":               {in: "a: [", status: 2, wantErr: "-:1"},
	} {
		t.Run(name, func(t *testing.T) {
			out, status, err := execute(t, c.in, "config", "diff", "-", "--state-dir", dir)
			text := ""
			if err != nil {
				text = err.Error()
			}
			if status != c.status || !strings.Contains(text, c.wantErr) {
				t.Errorf("exit status %d, %q, want %d, %q", status, text, c.status, c.wantErr)
			}
			if d := cmp.Diff(c.out, out); d != "" {
				t.Error(d)
			}
		})
	}
}

func TestConfigDiffWarnsAboutUnknownFields(t *testing.T) {
	dir := fakeController(t)
	file := filepath.Join(t.TempDir(), "mesh.yaml")
	if err := os.WriteFile(file, []byte(meshManifest("shop", "traceSampleRat: 1")), 0o600); err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	cmd := NewCommand(isolatedEnvironment(t))
	cmd.SetArgs([]string{"config", "diff", file, "--state-dir", dir, "-o", "json"})
	var out strings.Builder
	cmd.SetOut(&out)
	cmd.SetErr(&stderr)
	err := cmd.ExecuteContext(context.Background())
	var d instance.MeshDifference
	if jsonErr := json.Unmarshal([]byte(out.String()), &d); jsonErr != nil || err == nil || len(d.Changes) != 2 {
		t.Errorf("%v, %v: %s", err, jsonErr, out.String())
	}
	if want := file + ":4: spec.proxy.traceSampleRat: is not a known field"; !strings.Contains(stderr.String(), want) {
		t.Errorf("stderr = %q, want %q", stderr.String(), want)
	}
}

func TestConfigGetRejectsInvalidNamespace(t *testing.T) {
	for arg, want := range map[string]string{
		"Shop":         `"Shop" is not a valid namespace name; did you mean shop?`,
		"Shop/default": "aetherctl config get shop",
		"shop_1":       `"shop_1" is not a valid namespace name`,
	} {
		wantError(t, "config get "+arg+" --state-dir "+t.TempDir(), want)
	}
}
