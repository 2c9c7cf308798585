//go:build cluster

package upgrade_test

import (
	"fmt"
	"net/http"

	"aether.io/aether/test/framework/traffic"
)

const httpRulesPolicy = `
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: paths}
spec:
  podSelector: {matchLabels: {app: shop}}
  rules:
  - action: Allow
    from: [{namespace: ` + meshNamespace + `, serviceAccount: bob}]
    ports: [8080]
    http: [{methods: [%s], paths: [/public/*]}]
  - {action: Deny, ports: [8080], http: [{paths: [/public/drafts/*]}]}
`

// httpRules allow bob some methods and paths of shop. The scenario checks that the path / stays denied.
type httpRules struct{ strictMesh }

func (m strictMesh) createHTTPRules() httpRules {
	m.t.Helper()
	m.rig.Apply(fmt.Sprintf(httpRulesPolicy, "GET, POST"))
	return httpRules{m}
}

func (h httpRules) start() (flows, map[string]denial) {
	h.t.Helper()
	h.awaitApplied("accesspolicy/paths")
	bob, public := h.from("bob"), h.rig.ServiceAddress("shop", "80")+"/public"
	allowed := h.startFlows(featureInterval, map[string]traffic.Config{
		"an HTTP rule": {Dial: bob, Address: public, Host: "shop", Kinds: append([]traffic.Kind{traffic.Once}, requestKinds...)},
	})
	deletion := request{dial: bob, method: http.MethodDelete, address: public, host: "shop"}
	return allowed, map[string]denial{
		"a method that no rule allows": h.respondsTo(deletion, http.StatusForbidden, "/sa/bob"),
		"a path of a Deny rule":        h.respondsWith(http.StatusForbidden, bob, public+"/drafts", "shop"),
	}
}

// check checks that the new agent applies an edit.
func (h httpRules) check() {
	h.t.Helper()
	h.rig.Apply(fmt.Sprintf(httpRulesPolicy, "POST"))
	h.awaitApplied("accesspolicy/paths")
	get := h.respondsWith(http.StatusForbidden, h.from("bob"), h.rig.ServiceAddress("shop", "80")+"/public", "shop")
	h.await("the removed method is denied", func() error { return get.attempt(h.t.Context()) })
}
