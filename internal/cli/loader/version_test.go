package loader_test

import (
	"reflect"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

// Standalone mode decodes manifests in the same way.
func TestBetaManifestsDecodeToTheCurrentTypes(t *testing.T) {
	for kind, spec := range map[object.Kind]string{
		object.GatewayClass:   `{controllerName: example.com/a}`,
		object.Gateway:        `{gatewayClassName: a, listeners: [{name: a, port: 80, protocol: HTTP}]}`,
		object.HTTPRoute:      `{parentRefs: [{name: a}]}`,
		object.ReferenceGrant: `{from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: a}], to: [{group: "", kind: Service}]}`,
	} {
		got := read(t, "a.yaml", "apiVersion: gateway.networking.k8s.io/v1beta1\nkind: "+string(kind)+"\nmetadata: {name: a}\nspec: "+spec+"\n")[0]
		if d, _ := routing.Describe(kind); reflect.TypeOf(got.Object) != reflect.TypeOf(d.New()) || len(got.Problems) > 0 {
			t.Errorf("%s decodes to %T with problems %v", kind, got.Object, got.Problems)
		}
	}
}
