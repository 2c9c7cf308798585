package analyze

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/key"
)

func TestAStoredConditionKeepsItsBackendAndEffect(t *testing.T) {
	p := backend.NoEndpoints(key.Service{Service: key.Name{Namespace: "shop", Name: "web"}, Port: 80}, "requests get 503", "pod shop/a: unready")
	f := storedFinding(code.Code{ID: code.NoEndpoints}, metav1.Condition{Reason: p.Reason, Message: p.Message})
	if f.Ref != p.Ref || f.Effect != p.Effect {
		t.Errorf("got %s and %q, want %s and %q", f.Ref, f.Effect, p.Ref, p.Effect)
	}
}
