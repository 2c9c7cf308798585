package kube

import (
	"context"
	"fmt"
	"strings"

	"aether.io/aether/test/bench/rig"
)

const policies = `---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: %[1]s, namespace: %[2]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  rateLimits: [{requests: 100, unit: Second}]
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %[1]s, namespace: %[2]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  clientIP: {allow: [127.0.0.0/8]}
`

const meshObjects = `---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: mesh-%[1]s, namespace: %[2]s}
spec:
  parentRefs: [{group: "", kind: Service, name: %[1]s, port: 80}]
  rules: [{backendRefs: [{name: %[1]s, port: 80}]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: %[1]s, namespace: %[2]s}
spec:
  podSelector: {matchLabels: {app: %[1]s}}
  allow: [{from: [{namespace: %[2]s, serviceAccount: client}]}]
`

// AddMeshAndPolicies attaches a TrafficPolicy and an AuthPolicy to every tenth route of a Propagation, and
// creates a mesh route and an AccessPolicy for each Service. It waits until their statuses are written.
func AddMeshAndPolicies(ctx context.Context, r *rig.Rig, routes int) error {
	var text strings.Builder
	for i := 0; i < routes; i += 10 {
		fmt.Fprintf(&text, policies, route(i, services).Name, rig.Namespace)
	}
	for i := range services {
		fmt.Fprintf(&text, meshObjects, service(i).GetName(), rig.Namespace)
	}
	if _, err := r.Kubectl(ctx, text.String(), "create", "-f", "-"); err != nil {
		return err
	}
	// The policies differ only in their targets, so it is enough to check that the last ones are accepted.
	last := route((routes-1)/10*10, services).Name
	const accepted = `--for=jsonpath={.status.ancestors[0].conditions[?(@.type=="Accepted")].status}=True`
	if _, err := r.Kubectl(ctx, "", "wait", "-n", rig.Namespace, "--timeout=2m", accepted, "trafficpolicy/"+last, "authpolicy/"+last); err != nil {
		return err
	}
	return r.Settled(ctx, gateway, routes)
}
