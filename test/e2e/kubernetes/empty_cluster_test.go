//go:build cluster

package kubernetes_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

// The API server drops a null field, so only the client or kubectl's annotation can reveal it.
func TestNullFieldsOnACluster(t *testing.T) {
	r := newRig(t)
	apply := func(name, fields string, flags ...string) error {
		_, err := r.server.Kubectl(t.Context(), fmt.Sprintf(`
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %s, namespace: default, creationTimestamp: null}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}], clientIP: {deny: [192.0.2.0/24]}, %s}
`, name, fields), append([]string{"apply", "-f", "-"}, flags...)...)
		return err
	}
	const null = "basic: null"
	if err := apply("server-side", null, "--server-side"); err == nil || !strings.Contains(err.Error(), "spec.basic") {
		t.Errorf("server-side apply returned %v, want an error about spec.basic", err)
	}
	if err := apply("stored", null); err != nil {
		t.Fatal(err)
	}
	if findings := string(must.Get(analyzeCluster(t, r.server).Output())(t)); !strings.Contains(findings, "AET0012") {
		t.Errorf("analyze does not report the dropped field:\n%s", findings)
	}

	r.shell("kubectl apply -f deploy/manifests/reject-null-fields.yaml")
	r.eventually("the admission policy rejects a null field", func(context.Context) bool {
		err := apply("rejected", null, "--dry-run=server")
		return err != nil && strings.Contains(err.Error(), `the spec has "basic":null`)
	})
	if err := apply("complete", "basic: {secretRef: {name: users}}"); err != nil {
		t.Errorf("a policy without a null field: %v", err)
	}
	r.kubectl("", "label", "--namespace=default", "authpolicy/stored", "still=writable")
}
