//go:build cluster

package upgrade_test

import (
	"net"
	"net/http"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/traffic"
)

// servicePolicy needs the auth service for both checks. The strict pod shop allows every request.
const servicePolicy = `---
apiVersion: v1
kind: Secret
metadata: {name: staff}
stringData: {auth: "ann:$2y$05$JoVvtrLZFALfy/1URQT3qe7Z0N.REyBaUVBEQ3MXUr3x6CsVzLnuu"}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: staff}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: staff}]
  basic: {secretRef: {name: staff}}
  external: {protocol: HTTP, backendRef: {name: shop, port: 80}, method: GET, path: /}
`

// checkAuthService checks that the containers of an upgraded proxy can use each other's sockets, and that the auth
// service calls a pod through the mesh.
func (m strictMesh) checkAuthService() {
	m.t.Helper()
	const host = "staff.example.com"
	m.rig.Apply(servicePolicy + fixture.Route("staff", fixture.ValidMatch))
	gateway := httpAddress(m.awaitProgrammed(meshNamespace))
	m.await("the route asks for a password", func() error {
		return m.respondsWith(http.StatusUnauthorized, new(net.Dialer).DialContext, gateway, host).attempt(m.t.Context())
	})
	m.awaitSuccess(traffic.Config{Address: "ann:example@" + gateway, Host: host, Kinds: requestKinds})
}
