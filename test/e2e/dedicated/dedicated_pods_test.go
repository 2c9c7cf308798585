//go:build cluster

// Package dedicated_test tests dedicated proxies on a real cluster. Gateways switch modes under
// traffic, and other pods cannot obtain a dedicated proxy's identity.
package dedicated_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

const (
	host = "shop.example.com"
	// overlap is how long both addresses are published. The old one keeps working for a further fifth
	// of that time. It must be long enough to observe on a busy machine.
	overlap = "40s"
)

const gateway = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {mode: %s, drainSeconds: 5, dedicated: {replicas: 2}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec: {parentRefs: [{name: web}], hostnames: [shop.example.com], rules: [{backendRefs: [{name: shop, port: 80}]}]}
`

// setMode applies the Gateway with the given proxy mode.
func setMode(r *pods.Rig, mode string) {
	r.Helper()
	r.Apply(fmt.Sprintf(gateway, mode))
}

// addresses waits until the Gateway publishes n addresses and returns them.
func addresses(r *pods.Rig, n int) []string {
	r.Helper()
	var list []string
	r.Eventually(func(context.Context) string {
		list = strings.Fields(r.Kubectl("get", "gateway", "web", "--output=jsonpath={.status.addresses[*].value}"))
		if len(list) == n {
			return ""
		}
		return fmt.Sprintf("the Gateway publishes %v, want %d addresses\n%s", list, n, r.Kubectl("get", "gateway,deployment,pods,service,endpointslices", "--output=wide"))
	})
	for i := range list {
		list[i] = net.JoinHostPort(list[i], "80")
	}
	return list
}

// waitForDeletion waits until the Gateway's objects of the given kinds are deleted from the test's namespace.
func waitForDeletion(r *pods.Rig, kinds string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		return r.Kubectl("get", kinds, "--selector=gateway.networking.k8s.io/gateway-name=web", "--output=name")
	})
}

// shortenOverlap lowers controller.proxyOverlap for the duration of the test.
func shortenOverlap(r *pods.Rig) {
	r.Helper()
	values := filepath.Join(r.TempDir(), "values.yaml")
	if err := os.WriteFile(values, []byte("controller: {proxyOverlap: "+overlap+"}\n"), 0o600); err != nil {
		r.Fatal(err)
	}
	config := r.Config
	config.Values = append(slices.Clone(config.Values), values)
	shortened, err := release.New(config)
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() {
		if err := r.Up(context.WithoutCancel(r.Context())); err != nil {
			r.Error(err)
		}
	})
	if err := shortened.Up(r.Context()); err != nil {
		r.Fatal(err)
	}
	r.WaitForRollout("aether-controller", "controller")
}

// waitForConnections waits until the address accepts 40 consecutive connections. The Gateway's status ignores
// proxies that were disconnected when it was created, so they may get the listener slightly later.
func waitForConnections(r *pods.Rig, address string) string {
	r.Helper()
	const connections = 40
	r.Eventually(func(ctx context.Context) string {
		for i := range connections {
			conn, err := (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, "tcp", address)
			if err != nil {
				return fmt.Sprintf("connection %d of %d: %v", i+1, connections, err)
			}
			_ = conn.Close()
		}
		return ""
	})
	return address
}

func TestPodsLongProxyModeChangeLosesNoRequests(t *testing.T) {
	r := pods.New(t)
	shortenOverlap(r)
	r.Backend("shop")
	setMode(r, "Shared")
	shared := waitForConnections(r, r.Address("web"))
	old := traffic.Start(t, shared, host)

	setMode(r, "Dedicated")
	both := addresses(r, 2)
	if both[1] != shared || both[0] == shared {
		t.Fatalf("got addresses %v, want a new one and %s", both, shared)
	}
	now := traffic.Start(t, waitForConnections(r, both[0]), host)
	r.System("delete", "pods", "--selector=app.kubernetes.io/component=controller", "--wait=false") // the next controller must finish the transition
	if left := addresses(r, 1); left[0] != both[0] {
		t.Fatalf("got addresses %v, want %s", left, both[0])
	}
	old.Stop(t)
	for _, kind := range []string{"serviceaccount", "deployment", "poddisruptionbudget", "service"} {
		r.Kubectl("get", kind, "web-coxswain")
	}

	setMode(r, "Shared")
	back := addresses(r, 2)
	if back[1] != both[0] {
		t.Fatalf("got addresses %v, want a new one and %s", back, both[0])
	}
	again := traffic.Start(t, waitForConnections(r, back[0]), host)
	if left := addresses(r, 1); left[0] != back[0] {
		t.Fatalf("got addresses %v, want %s", left, back[0])
	}
	now.Stop(t)
	waitForDeletion(r, "deployments,services,serviceaccounts,poddisruptionbudgets")
	r.Eventually(func(context.Context) string {
		return r.Kubectl("get", "configmap", "--field-selector=metadata.name=coxswain-discovery-trust", "--output=name")
	})
	again.Stop(t)
}

// Anyone who can create pods in a Gateway's namespace can use its proxies' ServiceAccount. That alone
// must not be enough to obtain an SVID.
func TestPodsImpostorWithProxyServiceAccountGetsNoSVID(t *testing.T) {
	r := pods.New(t)
	r.Backend("shop")
	setMode(r, "Dedicated")
	flow := traffic.Start(t, waitForConnections(r, r.Address("web")), host)

	var template map[string]any
	if err := json.Unmarshal([]byte(r.Kubectl("get", "deployment", "web-coxswain", "--output=jsonpath={.spec.template}")), &template); err != nil {
		t.Fatal(err)
	}
	impostor, err := json.Marshal(map[string]any{
		"apiVersion": "v1", "kind": "Pod", "metadata": map[string]any{"name": "impostor"}, "spec": template["spec"],
	})
	if err != nil {
		t.Fatal(err)
	}
	r.Apply(string(impostor))
	r.Eventually(func(context.Context) string {
		started := r.Kubectl("get", "pods", "impostor", "--output=jsonpath={.status.initContainerStatuses[0].started}")
		if started != "true" {
			return "the impostor's proxy has not started: " + started
		}
		if log := r.Kubectl("logs", "impostor", "--container=aether-proxy"); !strings.Contains(log, "may not have an SVID") {
			return "the impostor has not been rejected yet:\n" + log
		}
		return ""
	})
	if ready := r.Kubectl("get", "pods", "impostor", `--output=jsonpath={.status.conditions[?(@.type=="Ready")].status}`); ready != "False" {
		t.Errorf("the impostor's Ready is %q", ready)
	}

	// Deleting the Gateway deletes its proxies and all other provisioned objects.
	flow.Stop(t)
	r.Kubectl("delete", "gateway", "web", "--wait=false")
	waitForDeletion(r, "deployments,services,serviceaccounts,poddisruptionbudgets,pods")
}
