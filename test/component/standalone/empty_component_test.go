//go:build component

package standalone_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

func TestANullInABindingPolicyClosesEvenAPublicRoute(t *testing.T) {
	const office = `apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: office}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  binding: true
  clientIP: {deny: [192.0.2.0/24]}
`
	work := t.TempDir()
	w := startIn(t, filepath.Join(work, "manifests"), filepath.Join(work, "state"), map[string]string{
		"all.yaml":    strings.Join([]string{gateway, backend(t, "shop"), route("admin", "shop"), authPolicy("targetRefs", "public: true")}, "---\n"),
		"office.yaml": office + "  basic:\n",
	})
	if status, _ := w.get("admin.example.com"); status != http.StatusInternalServerError {
		t.Errorf("the route responds with %d, want 500", status)
	}
	w.reportsWithoutSecrets("spec.basic: has no value")
	w.write("office.yaml", office)
	w.waitForResponse("admin.example.com", http.StatusOK, "shop")
}
