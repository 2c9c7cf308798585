package routing

import (
	"errors"
	"flag"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	yamlutil "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/certs"
)

var update = flag.Bool("update", false, "rewrite testdata/*.out.yaml and delete the stale")

// TestScenarios compares the output for each manifest file with a golden file. In Secrets and
// ConfigMaps, @one and @other are placeholders for two certificates or their keys. The mesh is enabled
// for the files named service-*.
func TestScenarios(t *testing.T) {
	inputs, err := filepath.Glob("testdata/*.in.yaml")
	if err != nil || len(inputs) == 0 {
		t.Fatalf("no scenarios: %v", err)
	}
	known := map[string]bool{}
	for _, in := range inputs {
		golden := strings.TrimSuffix(in, ".in.yaml") + ".out.yaml"
		known[golden] = true
		t.Run(strings.TrimSuffix(filepath.Base(in), ".in.yaml"), func(t *testing.T) {
			config := testConfig()
			if strings.HasPrefix(filepath.Base(in), "service-") {
				config = serviceParentConfig()
			}
			r := newReplicaOf(t, config)
			r.apply(readManifests(t, in)...)
			maps.DeleteFunc(r.resources[scope.Mesh()], func(n resource.Name, _ *resource.Resource) bool { // not from routes
				return n.TypeURL != envoy.ScopedRouteType && n.TypeURL != routedPortType && n.TypeURL != portPolicyType
			})
			got := r.describe()
			if *update {
				if err := os.WriteFile(golden, []byte(got), 0o600); err != nil {
					t.Fatal(err)
				}
				return
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), got); diff != "" {
				t.Errorf("%s (-), now (+):\n%s", golden, diff)
			}
		})
	}
	outputs, err := filepath.Glob("testdata/*.out.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, out := range outputs {
		switch {
		case known[out]:
		case !*update:
			t.Errorf("%s belongs to no scenario", out)
		default:
			if err := os.Remove(out); err != nil {
				t.Error(err)
			}
		}
	}
}

func readManifests(t *testing.T, path string) []object.Change {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return parseManifests(t, path, data)
}

// parseManifests decodes YAML documents. path names them in errors.
func parseManifests(t *testing.T, path string, data []byte) []object.Change {
	t.Helper()
	var changes []object.Change
	documents := yamlutil.NewYAMLReader(newReader(data))
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return changes
		}
		if err != nil {
			t.Fatal(err)
		}
		var meta metav1.TypeMeta
		if err := yaml.Unmarshal(document, &meta); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		if meta.Kind == "" { // comments only
			continue
		}
		kind, known := Describe(object.Kind(meta.Kind))
		if !known {
			t.Fatalf("%s: unknown kind %q", path, meta.Kind)
		}
		o := kind.New()
		if err := yaml.UnmarshalStrict(document, o); err != nil {
			t.Fatalf("%s: %s: %v\n%s", path, meta.Kind, err, document)
		}
		if o.GetGeneration() == 0 {
			o.SetGeneration(1)
		}
		if s, is := o.(*corev1.Secret); is {
			fillSecret(s)
		}
		if m, is := o.(*corev1.ConfigMap); is {
			for k, v := range m.Data {
				p := pairs()
				m.Data[k] = strings.NewReplacer("@one", string(p[0].cert), "@other", string(p[1].cert)).Replace(v)
			}
		}
		changes = append(changes, change(o, object.Kind(meta.Kind)))
	}
}

func fillSecret(s *corev1.Secret) {
	p := pairs()
	s.Data = map[string][]byte{}
	for k, v := range s.StringData {
		pick := map[string]map[string][]byte{
			"@one":   {certs.BundleKey: p[0].cert, corev1.TLSCertKey: p[0].cert, corev1.TLSPrivateKeyKey: p[0].key},
			"@other": {certs.BundleKey: p[1].cert, corev1.TLSCertKey: p[1].cert, corev1.TLSPrivateKeyKey: p[1].key},
		}
		if s.Data[k] = pick[v][k]; s.Data[k] == nil {
			s.Data[k] = []byte(v)
		}
	}
	s.StringData = nil
}
