package analyze

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

// FindingFor returns the finding for a condition of an object.
func FindingFor(k object.Key, c metav1.Condition) Finding {
	a := &analysis{codes: code.All(), documents: map[object.Key]*Document{k: {Key: k}}}
	a.condition(k, "", c)
	return a.findings[0]
}
