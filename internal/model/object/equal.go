package object

import (
	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/api/equality"

	configv1 "aether.io/aether/api/config/v1"
)

var semantic = func() interface{ DeepEqual(a, b any) bool } {
	e := equality.Semantic.Copy()
	if err := e.AddFunc(func(a, b *configv1.MeshConfigSpec) bool { return proto.Equal(a, b) }); err != nil {
		panic(err) // the function has the wrong signature: a programming error
	}
	return e
}()

// SemanticEqual reports whether two objects, or parts of objects, are semantically equal. Use it instead of
// equality.Semantic, which panics on the unexported protobuf fields of a MeshConfig spec.
func SemanticEqual(a, b any) bool { return semantic.DeepEqual(a, b) }
