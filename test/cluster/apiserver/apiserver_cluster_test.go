//go:build cluster

package apiserver_test

import (
	"strings"
	"testing"

	"aether.io/aether/test/cluster/apiserver"
)

const gateway = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: two-with-one-name, namespace: default}
spec:
  gatewayClassName: coxswain
  listeners:
    - {name: web, port: 80, protocol: HTTP}
    - {name: web, port: 81, protocol: HTTP}
`

const restricted = `
apiVersion: v1
kind: Namespace
metadata: {name: restricted, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: default, namespace: restricted}
---
apiVersion: v1
kind: Pod
metadata: {name: privileged, namespace: restricted}
spec: {containers: [{name: c, image: i, securityContext: {privileged: true}}]}
`

func TestServerValidatesAndPersistsObjects(t *testing.T) {
	s := apiserver.Start(t)
	kubectl := func(input string, args ...string) (string, error) {
		t.Helper()
		return s.Kubectl(t.Context(), input, args...)
	}
	if out, err := kubectl("", "version"); err != nil || !strings.Contains(out, "Server Version: v"+s.Kubernetes.Version) {
		t.Errorf("%v\n%s", err, out)
	}
	if err := s.InstallCRDs(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := kubectl(gateway, "create", "-f", "-"); err == nil || !strings.Contains(err.Error(), "Listener name must be unique within the Gateway") {
		t.Errorf("creating an invalid Gateway returned %v, want a validation error", err)
	}
	if _, err := kubectl(strings.Replace(gateway, "name: web, port: 81", "name: other, port: 81", 1), "create", "-f", "-"); err != nil {
		t.Error(err)
	}
	if _, err := kubectl(restricted, "create", "-f", "-"); err == nil || !strings.Contains(err.Error(), `violates PodSecurity "restricted`) {
		t.Errorf("a privileged pod in a restricted namespace: %v", err)
	}
	if out, err := kubectl("", "auth", "can-i", "create", "pods", "--as", "nobody"); err == nil {
		t.Errorf("a user without a role can create pods: %s", out)
	}

	// Objects survive a restart of both processes.
	for _, program := range []string{apiserver.APIServer, apiserver.Etcd} {
		if err := s.Stop(program); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.StartAll(); err != nil {
		t.Fatal(err)
	}
	if err := s.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	if out, err := kubectl("", "get", "gateways", "-o", "name"); err != nil || strings.TrimSpace(out) != "gateway.gateway.networking.k8s.io/two-with-one-name" {
		t.Errorf("%v: %s", err, out)
	}
}
