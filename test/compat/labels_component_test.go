//go:build component

package compat_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/chartgolden"
	"aether.io/aether/test/framework/must"
)

var (
	qualifiedName = regexp.MustCompile(
		`^((config\.)?aether\.io|app\.kubernetes\.io|gateway\.networking\.k8s\.io)/[\w.-]+$|^kubernetes\.io/ingress\.class$`)
	// perRelease matches the labels and annotations whose value depends on the version or on the Helm values.
	perRelease = regexp.MustCompile(`^(app\.kubernetes\.io/version|helm\.sh/chart|checksum/.*)$`)
)

// labels extracts the keys of labels, annotations and pod conditions from the source. From the chart's golden
// files, it extracts the labels and annotations of each object and its pods.
func labels(t *testing.T, tr tree) names {
	found := stringLiterals(tr.sources(t)...)
	maps.DeleteFunc(found, func(name string, _ bool) bool { return !qualifiedName.MatchString(name) })
	goldens := []string{"test/chart/testdata/default.golden.yaml"}
	if tr.since("0.2.0") {
		goldens = []string{"test/e2e/chart/testdata/default.golden.yaml", "test/e2e/chart/testdata/mesh.golden.yaml"}
	}
	if tr.since("0.3.0") {
		ingress := "test/e2e/chart/testdata/ingress.golden.diff"
		if tr.version == "0.3.0" || tr.version == "0.4.0" {
			ingress = "test/e2e/chart/testdata/ingress.golden.yaml"
		}
		goldens = append(goldens, ingress)
		found.addNginxAnnotations(t, tr)
	}
	for _, golden := range goldens {
		for document := range strings.SplitSeq(must.Get(chartgolden.Read(filepath.Join(tr.root, golden)))(t), "\n---\n") {
			var object struct {
				Kind     string
				Metadata metav1.ObjectMeta
				Spec     struct {
					Template struct{ Metadata metav1.ObjectMeta }
				}
			}
			must.NoError(t, yaml.Unmarshal([]byte(document), &object))
			name := object.Kind + "/" + object.Metadata.Name
			found.addMetadata(name, object.Metadata)
			found.addMetadata(name+" pod", object.Spec.Template.Metadata)
		}
	}
	return found
}

// addNginxAnnotations adds the annotations of ingress-nginx that the tree implements. Releases without a catalog have a list.
func (n names) addNginxAnnotations(t *testing.T, tr tree) {
	t.Helper()
	lists := tr.declarations(t, regexp.MustCompile(`^nginx\.implemented$`))
	if len(lists) == 0 {
		n.addCatalogAnnotations(t, tr)
	}
	for list := range stringLiterals(lists...) {
		for name := range strings.FieldsSeq(list) {
			n.addf("nginx.ingress.kubernetes.io/%s", name)
		}
	}
}

// addCatalogAnnotations reads the generated reference. It omits the annotations that have no effect on requests.
func (n names) addCatalogAnnotations(t *testing.T, tr tree) {
	t.Helper()
	page := must.Get(os.ReadFile(filepath.Join(tr.root, "docs/reference/ingress-settings.md")))(t)
	_, section, _ := strings.Cut(string(page), "\n## Annotations\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile(`(?m)^\| (.+) \| (?:converted|partial|unsupported) \|`).FindAllStringSubmatch(section, -1)
	if len(rows) == 0 {
		t.Fatal("the reference lists no annotations of ingress-nginx: update this extractor")
	}
	for _, row := range rows {
		for entry := range strings.SplitSeq(row[1], ", ") {
			n.addf("nginx.ingress.kubernetes.io/%s", strings.Split(entry, "`")[1])
		}
	}
}

func (n names) addMetadata(object string, meta metav1.ObjectMeta) {
	for kind, entries := range map[string]map[string]string{"label": meta.Labels, "annotation": meta.Annotations} {
		for key, value := range entries {
			if perRelease.MatchString(key) {
				value = "*"
			}
			n.addf("%s %s %s=%s", object, kind, key, value)
		}
	}
}
