//go:build cluster

package mesh_test

import (
	"net"
	"net/http"
	"testing"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
)

const tokenPolicies = `
{apiVersion: config.aether.io/v1, kind: EgressPolicy, metadata: {name: all}, spec: {podSelector: {}}}
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: server}
spec:
  podSelector: {matchLabels: {app: server}}
  jwt: {providers: [{issuer: "http://login"}]}
  rules: [{action: Allow, from: [{namespace: "*"}], ports: [8080], jwt: {requiredClaims: [{claim: role, values: [admin]}]}}]
`

// The agent finds the issuer through the cluster's DNS, and calls it through the mesh.
func TestPodsLongRequireTokens(t *testing.T) {
	r := newRig(t, managed)
	r.Apply(`{apiVersion: v1, kind: Service, metadata: {name: login}, spec: {selector: {app: client}, ports: [{name: http, port: 80, targetPort: 8081}]}}`)
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	issuer := authserver.NewIssuer("http://login")
	r.serveOnce(r.ListenIn(r.pod("client"), ":8081"), issuer.ServeHTTP)
	user := issuer.Token()
	issuer.Set(authserver.Behavior{Claims: authserver.Claims{"role": "admin"}})
	service := r.ServiceAddress("server", "80")
	r.awaitCaller(r.from("client"), service, r.identity("client"))
	r.Apply(tokenPolicies)
	r.Kubectl("wait", "--for=condition=Applied", "accesspolicies,egresspolicies", "--all", waitFlag)

	client := &http.Client{Timeout: requestTimeout, Transport: &http.Transport{DialContext: r.from("client"), DisableKeepAlives: true}}
	for _, address := range []string{service, net.JoinHostPort(r.podIP("server"), "8080")} {
		for token, want := range map[string]int{"invalid": http.StatusUnauthorized, user: http.StatusForbidden, issuer.Token(): http.StatusOK} {
			req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address, nil))(t)
			req.Header.Set("Authorization", "Bearer "+token)
			resp := must.Get(client.Do(req))(t)
			must.NoError(t, resp.Body.Close())
			if resp.StatusCode != want {
				t.Errorf("%s answered %d, want %d", address, resp.StatusCode, want)
			}
		}
	}
}
