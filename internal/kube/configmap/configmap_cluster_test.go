//go:build cluster

package configmap_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/test/cluster/apiserver"
)

// rbac grants the chart's permissions, plus get.
const rbac = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: memory, namespace: default}
rules:
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [left], verbs: [create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: memory, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: memory}
subjects: [{kind: User, name: memory, apiGroup: rbac.authorization.k8s.io}]
`

var servers apiserver.Pool

func TestMain(m *testing.M) { os.Exit(servers.Run(m)) }

func TestSaveAndLoadWithMinimalRBAC(t *testing.T) {
	server := servers.Get(t)
	if _, err := server.Kubectl(t.Context(), rbac, "create", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	client := rest.CopyConfig(server.Config)
	client.Impersonate.UserName = "memory"
	open := func(name string) *configmap.Map {
		t.Helper()
		m, err := configmap.New(configmap.Config{Client: client, Namespace: "default", Name: name})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	expect := func(want configmap.Content) {
		t.Helper()
		got, err := open("left").Await(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("(-want +got):\n%s", diff)
		}
	}
	m := open("left")
	expect(configmap.Content{})
	if err := m.Save(t.Context(), configmap.Content{}); err != nil {
		t.Fatalf("delete a missing ConfigMap: %v", err)
	}
	for _, c := range []configmap.Content{
		{Text: map[string]string{"a": "b"}, Binary: map[string][]byte{"c": {0xff, 0}}},
		{Text: map[string]string{"d": "e"}},
		{Binary: map[string][]byte{"large": make([]byte, configmap.MaxContent-len("large"))}},
	} {
		if err := m.Save(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		expect(c)
	}
	tooLarge := configmap.Content{Binary: map[string][]byte{"large": make([]byte, configmap.MaxContent)}}
	if err := m.Save(t.Context(), tooLarge); err == nil || !strings.Contains(err.Error(), "ConfigMap default/left") {
		t.Errorf("save oversized content: %v, want an error that names the ConfigMap", err)
	}
	if err := m.Save(t.Context(), configmap.Content{}); err != nil {
		t.Fatal(err)
	}
	expect(configmap.Content{})
	if err := open("other").Save(t.Context(), configmap.Content{Text: map[string]string{"a": "b"}}); err == nil {
		t.Error("the Role allowed writing another ConfigMap")
	}

	// Await blocks while the API server is down.
	if err := server.Stop(apiserver.APIServer); err != nil {
		t.Fatal(err)
	}
	brief, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if c, err := m.Await(brief); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Await with the API server down = %v, %v, want a timeout", c, err)
	}
	found := make(chan error, 1)
	go func() { // exits when the API server is back
		_, err := m.Await(t.Context())
		found <- err
	}()
	if err := server.StartAll(); err != nil {
		t.Fatal(err)
	}
	if err := server.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-found; err != nil {
		t.Errorf("Await after the API server restarted: %v", err)
	}
}
