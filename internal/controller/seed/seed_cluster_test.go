//go:build cluster

package seed_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/seed"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/wait"
)

// rbac grants the chart's permissions, plus get on ConfigMaps.
const rbac = `
apiVersion: v1
kind: Namespace
metadata: {name: aether-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: seeder, namespace: aether-system}
rules:
- {apiGroups: [config.aether.io], resources: [meshconfigs], verbs: [create]}
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [aether-seeded], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: seeder, namespace: aether-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: seeder}
subjects: [{kind: User, name: seeder, apiGroup: rbac.authorization.k8s.io}]
`

type rig struct {
	*testing.T
	server *apiserver.Server
}

func (r rig) kubectl(input string, args ...string) string {
	r.Helper()
	out, err := r.server.Kubectl(r.Context(), input, args...)
	if err != nil {
		r.Fatal(err)
	}
	return strings.TrimSpace(out)
}

// get returns a field of an object in the release namespace, or "" if it does not exist.
func (r rig) get(kind, name, path string) string {
	out, err := r.server.Kubectl(r.Context(), "", "get", kind, name, "-n", "aether-system", "-o", "jsonpath="+path)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}

func (r rig) record() string {
	return r.get("configmap", "aether-seeded", `{.data.MeshConfig\.default}`)
}

// seeder returns a fresh Seeder, as a new leader would have.
func (r rig) seeder() *seed.Seeder {
	r.Helper()
	client := rest.CopyConfig(r.server.Config)
	client.Impersonate.UserName = "seeder"
	s, err := seed.New(seed.Config{Client: client, Namespace: "aether-system", Name: seed.Name("aether")})
	if err != nil {
		r.Fatal(err)
	}
	return s
}

func TestDefaultMeshConfigIsCreatedOnce(t *testing.T) {
	r := rig{t, apiserver.Start(t)}
	r.kubectl(rbac, "create", "-f", "-")
	root, err := build.Root(".")
	if err != nil {
		t.Fatal(err)
	}
	// The CRD may be installed after the controller starts.
	if err := r.seeder().Seed(t.Context()); err == nil || !strings.Contains(err.Error(), "the CRD or the namespace does not exist") || r.record() != "" {
		t.Fatalf("without the CRD: %v; the record says %q", err, r.record())
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- r.seeder().Run(ctx) }()
	r.kubectl("", "apply", "--server-side", "-f", root+"/charts/crds/templates")
	wait.Equal(r, "the record", seed.Created, r.record)
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("Run: %v", err)
	}
	if got := r.get("meshconfig", "default", "{.spec}"); got != "{}" {
		t.Errorf("unexpected spec %s", got)
	}
	if got := r.get("meshconfig", "default", "{.metadata.labels}"); got != `{"app.kubernetes.io/managed-by":"aether-controller"}` {
		t.Errorf("unexpected labels %s", got)
	}

	// A new leader does not undo a user's edit or deletion.
	again := func() {
		t.Helper()
		version := r.get("configmap", "aether-seeded", "{.metadata.resourceVersion}")
		was := r.get("meshconfig", "default", "{.metadata.resourceVersion}")
		if err := r.seeder().Seed(t.Context()); err != nil {
			t.Error(err)
		}
		if now := r.get("configmap", "aether-seeded", "{.metadata.resourceVersion}"); now != version {
			t.Errorf("the record was written again")
		}
		if now := r.get("meshconfig", "default", "{.metadata.resourceVersion}"); now != was {
			t.Errorf("the MeshConfig was at version %q, and is at %q", was, now)
		}
	}
	r.kubectl("", "patch", "meshconfig", "default", "-n", "aether-system", "--type=merge", "-p", `{"spec":{"proxy":{"tracingEnabled":false}}}`)
	again()
	r.kubectl("", "delete", "meshconfig", "default", "-n", "aether-system")
	again()
	if got := r.get("meshconfig", "default", "{.metadata.name}"); got != "" {
		t.Error("the deleted MeshConfig was recreated")
	}

	// An existing MeshConfig is left alone, even if a leader stopped before recording it.
	r.kubectl("", "delete", "configmap", "aether-seeded", "-n", "aether-system")
	r.kubectl("{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: aether-system}, spec: {proxy: {tracingEnabled: true}}}", "create", "-f", "-")
	if err := r.seeder().Seed(t.Context()); err != nil || r.record() != seed.Found {
		t.Errorf("%v; the record says %q", err, r.record())
	}
	if got := r.get("meshconfig", "default", "{.spec}"); got != `{"proxy":{"tracingEnabled":true}}` {
		t.Errorf("unexpected spec %s", got)
	}
}
