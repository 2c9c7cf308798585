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

// Both pods are endpoints. Port 81 carries the server-first protocol as TCP.
const fieldService = `
apiVersion: v1
kind: Service
metadata: {name: %s}
spec: {selector: {tier: server}, ports: [{name: http, port: 80, targetPort: 8080}, {name: tcp, port: 81, targetPort: 9090}], %s}
`

func TestPodsLongServiceFieldsSelectEndpoints(t *testing.T) {
	r := newRig(t, managed, strict)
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
		// HTTP is first, because the identity header shows that the agent knows the Service.
		for _, p := range []struct {
			port string
			call backendCall
		}{{"80", httpBackend}, {"81", tcpBackend}} {
			address := r.ServiceAddress(name, p.port)
			r.Eventually(func(ctx context.Context) string {
				got, err := backends(ctx, p.call, dial, address)
				if err != nil || !slices.ContainsFunc(tt.want, func(want []string) bool { return slices.Equal(got, want) }) {
					return fmt.Sprintf("%s, port %s: reached %v, want one of %v (error: %v)", tt.field, p.port, got, tt.want, err)
				}
				return ""
			})
		}
	}
}

// backendCall opens a connection and returns the name of the pod that serves it.
type backendCall func(ctx context.Context, dial traffic.Dial, address string) (string, error)

// httpBackend returns an error for a request that kube-proxy delivers.
func httpBackend(ctx context.Context, dial traffic.Dial, address string) (string, error) {
	seen, _, err := request{dial: dial, address: address}.send(ctx)
	if err == nil && caller(seen) == "" {
		err = fmt.Errorf("a request reached %s outside the mesh", seen.Backend)
	}
	return seen.Backend, err
}

func tcpBackend(ctx context.Context, dial traffic.Dial, address string) (string, error) {
	s, err := traffic.Connect(ctx, dial, address)
	if err != nil {
		return "", err
	}
	return s.Server, s.Close()
}

// backends returns the pods that serve 20 calls, sorted.
func backends(ctx context.Context, call backendCall, dial traffic.Dial, address string) ([]string, error) {
	served := map[string]bool{}
	for range 20 {
		pod, err := call(ctx, dial, address)
		if err != nil {
			return nil, err
		}
		served[pod] = true
	}
	return slices.Sorted(maps.Keys(served)), nil
}
