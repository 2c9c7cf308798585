package object_test

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// A decoded spec has internal protobuf state that a copy lacks.
func TestMeshConfigsAreComparedSemantically(t *testing.T) {
	var read configv1.MeshConfig
	if err := yaml.Unmarshal([]byte("{metadata: {name: default, namespace: x}, spec: {proxy: {accessLogsEnabled: true}}}"), &read); err != nil {
		t.Fatal(err)
	}
	other := read.DeepCopy()
	if !object.SemanticEqual(&read, other) {
		t.Error("a copy is not equal to the original")
	}
	other.Spec.Proxy.AccessLogsEnabled = proto.Bool(false)
	if object.SemanticEqual(&read, other) {
		t.Error("objects with different specs are equal")
	}
	other = read.DeepCopy()
	other.Status.ObservedGeneration++
	if object.SemanticEqual(&read, other) {
		t.Error("objects with different statuses are equal")
	}
}
