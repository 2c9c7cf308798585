//go:build cluster

package configmap_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/kube/configmap"
)

// partRBAC grants the chart's permissions, plus get.
const partRBAC = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: part, namespace: default}
rules:
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [part], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: part, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: part}
subjects: [{kind: User, name: part, apiGroup: rbac.authorization.k8s.io}]
`

func TestPartManagesOnlyOwnedKeys(t *testing.T) {
	server := servers.Get(t)
	kubectl := func(input string, args ...string) string {
		t.Helper()
		out, err := server.Kubectl(t.Context(), input, args...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	kubectl(partRBAC, "create", "-f", "-")
	client := rest.CopyConfig(server.Config)
	client.Impersonate.UserName = "part"
	p, err := configmap.NewPart(configmap.Config{Client: client, Namespace: "default", Name: "part"}, func(key string) bool { return strings.HasPrefix(key, "our-") })
	if err != nil {
		t.Fatal(err)
	}
	expectState := func(want configmap.State) configmap.State {
		t.Helper()
		got, err := p.Get(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(configmap.State{}, "Version", "UID")); diff != "" {
			t.Fatalf("(-want +got):\n%s", diff)
		}
		return got
	}
	replace := func(prev configmap.State, text map[string]string) configmap.State {
		t.Helper()
		got, err := p.Replace(t.Context(), prev, text)
		if err != nil {
			t.Fatal(err)
		}
		if now := expectState(configmap.State{Text: text, ForeignBytes: got.ForeignBytes}); now.Version != got.Version {
			t.Errorf("resourceVersion is %s, but Replace returned %s", now.Version, got.Version)
		}
		return got
	}

	now := expectState(configmap.State{})
	now = replace(now, map[string]string{"our-a": "1", "our-b": "2"})
	if fields := kubectl("", "get", "configmap", "part", "--show-managed-fields", "-o", "jsonpath={.metadata.managedFields[*].manager} {.metadata.managedFields[*].operation}"); fields != "aether-controller Apply" {
		t.Errorf("unexpected field managers: %s", fields)
	}

	// Other writers' entries are preserved, unless they use an owned key.
	kubectl("", "patch", "configmap", "part", "--type=merge", "-p", `{"data":{"their-c":"33","our-b":"by hand","our-d":"stray"},"binaryData":{"our-e":"/w=="}}`)
	kubectl("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: part, namespace: default}\ndata: {our-a: theirs, our-f: theirs}\n", "apply", "--server-side", "--force-conflicts", "--field-manager=other", "-f", "-")
	if _, err := p.Replace(t.Context(), now, map[string]string{"our-a": "1"}); !errors.Is(err, configmap.ErrConflict) {
		t.Errorf("Replace with stale state: %v, want a conflict", err)
	}
	now = expectState(configmap.State{Text: map[string]string{"our-a": "theirs", "our-b": "by hand", "our-d": "stray", "our-f": "theirs"}, BinaryKeys: []string{"our-e"}, ForeignBytes: len("their-c") + len("33")})
	now = replace(now, map[string]string{"our-a": "1", "our-e": "5"})
	if now.ForeignBytes != len("their-c")+len("33") {
		t.Errorf("unexpected size of foreign entries: %d bytes", now.ForeignBytes)
	}
	now = replace(now, map[string]string{})
	if got := kubectl("", "get", "configmap", "part", "-o", "jsonpath={.data}"); got != `{"their-c":"33"}` {
		t.Errorf("data = %s, want only the foreign entry", got)
	}

	// Replace must not recreate a ConfigMap that was deleted after it was read.
	kubectl("", "delete", "configmap", "part")
	if _, err := p.Replace(t.Context(), now, map[string]string{"our-a": "1"}); !errors.Is(err, configmap.ErrConflict) {
		t.Errorf("Replace of a deleted ConfigMap: %v, want a conflict", err)
	}
	now = expectState(configmap.State{})

	// Content near the size limit must fit together with its managedFields.
	large := map[string]string{}
	for i := range 5000 {
		large[fmt.Sprintf("our-%058d", i)] = strings.Repeat("x", 130)
	}
	now = replace(now, large)
	kubectl("", "patch", "configmap", "part", "--type=merge", "-p", `{"immutable":true}`)
	now, err = p.Get(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Replace(t.Context(), now, map[string]string{"our-a": "1"}); err == nil || errors.Is(err, configmap.ErrConflict) || !strings.Contains(err.Error(), "write ConfigMap default/part: ") {
		t.Errorf("Replace of an immutable ConfigMap: %v", err)
	}
}
