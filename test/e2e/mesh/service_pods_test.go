//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/test/framework/traffic"
)

// Both pods are endpoints. Port 81 reaches the echo server as TCP.
const fieldService = `
apiVersion: v1
kind: Service
metadata: {name: %s}
spec: {selector: {tier: server}, ports: [{name: http, port: 80, targetPort: 8080}, {name: tcp, port: 81, targetPort: 8080}], %s}
`

func TestPodsServiceFieldsSelectEndpoints(t *testing.T) {
	r := newRig(t, managed)
	for _, node := range []string{clientNode, serverNode} {
		r.Kubectl("label", "--overwrite", "node", node, corev1.LabelTopologyZone+"=zone-of-"+node)
		t.Cleanup(func() { r.Kubectl("label", "node", node, corev1.LabelTopologyZone+"-") })
	}
	r.Deploy(app{Name: "near", Node: clientNode, Labels: "tier: server"}, app{Name: "far", Node: serverNode, Labels: "tier: server"})
	near, far := r.pod("near"), r.pod("far")
	tests := map[string]struct {
		field string
		want  [][]string // the acceptable sets of endpoints
	}{
		"plain":  {"sessionAffinity: None", [][]string{{far, near}}},
		"sticky": {"sessionAffinity: ClientIP", [][]string{{far}, {near}}},
		"local":  {"internalTrafficPolicy: Local", [][]string{{near}}},
		"zone":   {"trafficDistribution: PreferClose", [][]string{{near}}},
		"node":   {"trafficDistribution: PreferSameNode", [][]string{{near}}},
	}
	for name, tt := range tests {
		r.Apply(fmt.Sprintf(fieldService, name, tt.field))
	}
	dial := r.from("near")
	for name, tt := range tests {
		for _, port := range []string{"80", "81"} {
			address := r.ServiceAddress(name, port)
			r.Eventually(func(ctx context.Context) string {
				got, err := meshedBackends(ctx, dial, address)
				if err != nil || !slices.ContainsFunc(tt.want, func(want []string) bool { return slices.Equal(got, want) }) {
					return fmt.Sprintf("%s, port %s: reached %v, want one of %v (error: %v)", tt.field, port, got, tt.want, err)
				}
				return ""
			})
		}
	}
}

// meshedBackends returns the pods that serve 20 requests, sorted. A request that kube-proxy delivers is an error.
func meshedBackends(ctx context.Context, dial traffic.Dial, address string) ([]string, error) {
	served := map[string]bool{}
	for range 20 {
		seen, _, err := request{dial: dial, address: address}.send(ctx)
		if err != nil {
			return nil, err
		}
		if caller(seen) == "" {
			return nil, fmt.Errorf("a request reached %s outside the mesh", seen.Backend)
		}
		served[seen.Backend] = true
	}
	return slices.Sorted(maps.Keys(served)), nil
}
