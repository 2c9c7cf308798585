//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/test/framework/extproc"
)

const inspectionManifests = `
{apiVersion: v1, kind: Service, metadata: {name: redactor}, spec: {selector: {app: processor}, ports: [{port: 80, targetPort: 7070}]}}
---
apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata: {name: edge}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: edge}]
  firewall: {mode: Enforce}
  processor: {backendRef: {name: redactor, port: 80}}
`

// The namespace is strict, so the gateway can reach the processor only with mutual TLS.
func TestPodsInspectionsWithAMeshedProcessor(t *testing.T) {
	r := newRig(t, managed, strict)
	r.Gateway("edge", "shop.example.com", "server")
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "processor", Node: clientNode})
	processor := &http.Server{Handler: extproc.Redactor(), Protocols: &http.Protocols{}}
	processor.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(func() { _ = processor.Close() })
	go processor.Serve(r.ListenIn(r.pod("processor"), ":7070"))
	address := r.awaitGateway("edge")
	await := func(path, want string) {
		t.Helper()
		r.Eventually(func(ctx context.Context) string {
			seen, _, err := request{address: address, host: "shop.example.com", path: path}.send(ctx)
			got := fmt.Sprint(seen.Headers["x-processed"], err)
			if !strings.Contains(got, want) {
				return fmt.Sprintf("%s: got %s, want %s", path, got, want)
			}
			return ""
		})
	}

	r.Apply(inspectionManifests)
	await("/", "[yes]")
	await("/?id=1%27+OR+1=1--", "403 Forbidden")
	r.Kubectl("scale", "deployment/processor", "--replicas=0")
	await("/", "500 Internal Server Error")
}
