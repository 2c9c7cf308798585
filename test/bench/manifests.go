package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

func host(i int) string { return fmt.Sprintf("r%d.example.com", i) }

// manifests writes a Gateway, the Services, and n routes in one file each.
func manifests(dir string, backend, n int) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	if err := write("gateway.yaml", gateway); err != nil {
		return err
	}
	var b strings.Builder
	for i := range services {
		fmt.Fprintf(&b, service, i, i, i, backend)
	}
	if err := write("services.yaml", b.String()); err != nil {
		return err
	}
	for i := range n {
		if err := write(fmt.Sprintf("route-%d.yaml", i), route(i)); err != nil {
			return err
		}
	}
	return nil
}

// gateway ends with the list of listeners, so that more can be appended.
const gateway = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: bench}
spec: {routeScopes: PerHost}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: bench}
  listeners:
  - {name: http, protocol: HTTP, port: 8080}
`

const tlsSecret = `---
apiVersion: v1
kind: Secret
metadata: {name: %s}
type: kubernetes.io/tls
stringData: {tls.crt: %q, tls.key: %q}
`

// gatewayPolicy applies to every route, with a limit that no benchmark reaches.
const gatewayPolicy = `apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: web}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  rateLimits: [{requests: 10000, unit: Second}]
`

const service = `---
apiVersion: v1
kind: Service
metadata: {name: s%d}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: s%d, labels: {kubernetes.io/service-name: s%d}}
addressType: IPv4
ports: [{port: %d}]
endpoints: [{addresses: [127.0.0.1]}]
`

func route(i int) string {
	return fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: r%d}
spec:
  parentRefs: [{name: web}]
  hostnames: [%s]
  rules:
  - matches: [{path: {type: PathPrefix, value: /}}]
    backendRefs: [{name: s%d, port: 80}]
`, i, host(i), i%services)
}

// twoRules returns route i with a second rule, which sends /api to another Service.
func twoRules(i int) string {
	return route(i) + fmt.Sprintf(`  - matches: [{path: {type: PathPrefix, value: /api}}]
    backendRefs: [{name: s%d, port: 80}]
`, (i+1)%services)
}
