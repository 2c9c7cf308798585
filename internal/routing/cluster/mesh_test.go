package cluster_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protojson"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/test/framework/must"
)

var update = flag.Bool("update", false, "rewrite testdata/mesh.out.yaml")

// translate returns the output for testdata/mesh.in.yaml, after the given replacements in its text.
func translate(t *testing.T, mesh bool, replacements ...string) routing.Delta {
	t.Helper()
	data, err := os.ReadFile("testdata/mesh.in.yaml")
	must.NoError(t, err)
	var changes []object.Change
	for document := range strings.SplitSeq(strings.NewReplacer(replacements...).Replace(string(data)), "\n---\n") {
		var meta metav1.TypeMeta
		must.NoError(t, yaml.Unmarshal([]byte(document), &meta))
		kind, known := routing.Describe(object.Kind(meta.Kind))
		if !known {
			kind = routing.PodKind()
		}
		o := kind.New()
		must.NoError(t, yaml.UnmarshalStrict([]byte(document), o))
		changes = append(changes, object.Change{Key: object.Key{Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o})
	}
	g, err := routing.New(routing.Config{
		ControllerName: "aether", ReleaseNamespace: "aether-system", Address: "127.0.0.1", TrustFile: "/trust.pem", Mesh: mesh, TrustDomain: "td",
	})
	must.NoError(t, err)
	return g.Apply(changes)
}

func endpointProblems(d routing.Delta) (list []string) {
	for _, s := range d.Statuses {
		for _, c := range s.Causes {
			if c.Type == condition.Endpoints {
				list = append(list, c.Path+": "+c.Reason+": "+c.Message)
			}
		}
	}
	return list
}

// The golden file holds every gateway resource that the mesh changes. All others are byte-identical.
func TestMeshChangesOnlyClustersWithEnrolledEndpoints(t *testing.T) {
	without := map[resource.Name]resource.Hash{}
	for _, r := range translate(t, false).Resources[scope.SharedPool()].Changed {
		without[r.Name] = r.Hash
	}
	with := translate(t, true)
	var got strings.Builder
	for _, r := range with.Resources[scope.SharedPool()].Changed {
		if without[r.Name] == r.Hash {
			continue
		}
		text, err := protojson.Marshal(r.Any())
		must.NoError(t, err)
		text, err = yaml.JSONToYAML(text)
		must.NoError(t, err)
		got.WriteString(string(text) + "---\n")
	}
	for _, problem := range endpointProblems(with) {
		got.WriteString("# " + problem + "\n")
	}
	const golden = "testdata/mesh.out.yaml"
	if *update {
		must.NoError(t, os.WriteFile(golden, []byte(got.String()), 0o600))
	}
	want, err := os.ReadFile(golden)
	must.NoError(t, err)
	if diff := cmp.Diff(string(want), got.String()); diff != "" {
		t.Errorf("%s (-), now (+):\n%s", golden, diff)
	}
}

func TestPermissivePodsMayBeReachedOutsideTheMesh(t *testing.T) {
	got := endpointProblems(translate(t, true, "mtls: strict", "mtls: permissive"))
	if len(got) != 1 || !strings.Contains(got[0], "NoEndpoints: Service shop/waiting") {
		t.Errorf("got %q, want only the Service whose pod is unknown", got)
	}
}
