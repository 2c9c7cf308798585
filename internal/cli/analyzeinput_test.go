package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestAnalyzeSkipsFilesOfOtherTools(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"chart/Chart.yaml":         "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
		"old/Chart.yaml":           "apiVersion: v1\nname: shop\nversion: 1.0.0\n",
		"chart/values.yaml":        "kind: DaemonSet\nimage: {tag: latest}\n",
		"chart/templates/a.yaml":   "apiVersion: v1\nkind: Service\nmetadata:\n  name: {{ .Release.Name }}\n",
		"kustomization.yaml":       "namePrefix: a-\n",
		"prod/kustomization.yaml":  "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\npatches: [{path: merge.yaml}]\n",
		"prod/merge.yaml":          "apiVersion: gateway.networking.k8s.io/v1\nkind: Gateway\nmetadata: {name: web}\n",
		"prod/operations.yaml":     "- {op: remove, path: /spec/hostnames}\n",
		"chart/templates/b/b.yaml": "apiVersion: v1\nkind: Service\nmetadata: {name: '{{ .Release.Name }}'}\n",
		"old/values.yaml":          "metadata: {name: shop}\n",
		"old/kustomization.yaml":   "patches: 1\n",
		"compose.yaml":             "a: &defaults {image: a}\nb: {<<: *defaults, image: b}\n",
		"twice.yaml":               "a: 1\na: 2\n",
		"twice.json":               `{"a": 1, "a": 2}`,
		"ci.yml":                   "on: [push]\njobs: {}\n",
		"package.json":             `{"name": "shop"}`,
		"numbers.json":             "[1, 2]",
		"version.yaml":             "1.2.3\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	out, status, err := execute(t, good, "analyze", "--fail-on=warning", dir, "-")
	if status != 0 || strings.Count(out, "info AET0004") != len(files) || !strings.Contains(out, "1 document analyzed") {
		t.Errorf("with a manifest: exit status %d, %v:\n%s", status, err, out)
	}
	if out, status, err := execute(t, "", "analyze", "-o", "json", filepath.Join(dir, "prod")); status != 0 || strings.Count(out, `"AET0004"`) != 3 {
		t.Errorf("only an overlay: exit status %d, %v:\n%s", status, err, out)
	}
	if out, status, _ := execute(t, "", "analyze", "--standalone", dir); status != 1 || !strings.Contains(out, "merge.yaml:1: error") {
		t.Errorf("a patch in standalone mode: exit status %d:\n%s", status, out)
	}
}

func TestAnalyzeClusterFindsUnsupportedConfiguration(t *testing.T) {
	crd := func(kind, plural, field string) string {
		return fmt.Sprintf(`{"spec":{"group":"example.com","names":{"kind":%q,"plural":%q},"versions":[
			{"name":"v1","served":true,"schema":{"openAPIV3Schema":{"properties":{"spec":{"properties":{%q:{}}}}}}}]}}`, kind, plural, field)
	}
	list := func(apiVersion, kind, spec string) []string {
		return []string{fmt.Sprintf(`{"apiVersion":%q,"kind":%q,"metadata":{"name":"web","namespace":"default"},"spec":{%s}}`, apiVersion, kind, spec)}
	}
	const api = "gateway.networking.k8s.io/v1"
	out, _, _ := execute(t, "", "analyze", "-A", "--otel-enabled=false", "--kubeconfig", apiServer(t, map[string][]string{
		"/apis/apiextensions.k8s.io/v1/customresourcedefinitions": {
			crd("Login", "logins", "targetRef"), crd("Limit", "limits", "targetRefs"), crd("Database", "databases", "size"),
		},
		"/apis/example.com/v1/logins":  list("example.com/v1", "Login", `"targetRef":{"kind":"HTTPRoute","name":"web"}`),
		"/apis/" + api + "/gateways":   list(api, "Gateway", `"gatewayClassName":"coxswain","listeners":[{"name":"a","protocol":"HTTP","port":80}]`),
		"/apis/" + api + "/httproutes": list(api, "HTTPRoute", `"parentRefs":[{"name":"web"}],"rules":[{"filters":[{"type":"ExternalAuth"}]}]`),
	}))
	for text, want := range map[string]bool{
		"warning AET0009: Login/default/web: spec.targetRef: has no effect on HTTPRoute/default/web": true,
		"info AET0007: Limit.example.com: cannot be listed":                                          true,
		"error AET0002: HTTPRoute/default/web: spec.rules[0].filters[0].type":                        true,
		"requests for valid matches get 500":                                                         true,
		"Database":                                                                                   false,
	} {
		if strings.Contains(out, text) != want {
			t.Errorf("output contains %q: want %t:\n%s", text, want, out)
		}
	}
}

func TestAnalyzeTemplatesDirectory(t *testing.T) {
	const alerts = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: '{{ $labels.job }}'}\n"
	for name, c := range map[string]struct{ beside, text, flag, want string }{
		"no chart":              {"values.yaml", alerts + "b: [", "--standalone=false", "error AET0001"},
		"plain file in a chart": {"Chart.yaml", "kind: Service\nb: [", "--standalone=false", "error AET0001"},
		"valid template":        {"Chart.yaml", alerts, "--standalone=false", "0 documents analyzed"},
		"served template":       {"Chart.yaml", alerts, "--standalone", "1 document analyzed"},
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, fstest.MapFS{c.beside: {Data: []byte("name: shop")}, "templates/prod/a.yaml": {Data: []byte(c.text)}}); err != nil {
			t.Fatal(err)
		}
		if out, _, err := execute(t, "", "analyze", c.flag, filepath.Join(dir, "templates")); !strings.Contains(out, c.want) {
			t.Errorf("%s: want %q, got %v:\n%s", name, c.want, err, out)
		}
	}
}

func TestAnalyzePassesDeliberateRules(t *testing.T) {
	const route = "apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: a}\nspec:\n  parentRefs: [{name: web}]\n  rules:\n  - "
	for rule, c := range map[string]struct{ flag, want string }{
		"{}\n  useDefaultGateways: All":      {"--ignore=AET0003", "experimental channel"},
		"filters: [{type: ExternalAuth}]":    {"--ignore=AET0002", "experimental channel"},
		"matches: [{path: {value: /admin}}]": {"--fail-on=warning", "info AET2109"},
	} {
		if out, _, _ := execute(t, route+rule, "analyze", "-"); !strings.Contains(out, c.want) {
			t.Errorf("%s: want %q in:\n%s", rule, c.want, out)
		}
		if out, status, _ := execute(t, route+rule, "analyze", c.flag, "-"); status != 0 {
			t.Errorf("%s with %s: exit status %d:\n%s", rule, c.flag, status, out)
		}
	}
}
