//go:build cluster

package upgrade_test

import (
	"fmt"
	"net/http"

	"aether.io/aether/test/framework/traffic"
)

const exclusionsPolicy = `
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: exclusions}
spec:
  podSelector: {matchLabels: {app: shop}}
  rules:
  - action: Allow
    from: [{namespace: ` + meshNamespace + `, serviceAccount: bob}]
    ports: [8080]
    http: [{paths: [/docs/*], notPaths: [/docs/%s/*]}]
`

// exclusions allow bob a directory of shop, except for one subdirectory. Records and node files have separate fields
// for such a rule (ADR 0053).
type exclusions struct{ strictMesh }

func (m strictMesh) createExclusions() exclusions {
	m.t.Helper()
	m.rig.Apply(fmt.Sprintf(exclusionsPolicy, "internal"))
	return exclusions{m}
}

func (e exclusions) client(path string) traffic.Config {
	e.t.Helper()
	return traffic.Config{Dial: e.from("bob"), Address: e.rig.ServiceAddress("shop", "80") + path, Host: "shop", Kinds: http1Kinds}
}

func (e exclusions) start() (flows, map[string]denial) {
	e.t.Helper()
	e.awaitApplied("accesspolicy/exclusions")
	docs := e.client("/docs")
	allowed := e.startFlows(featureInterval, map[string]traffic.Config{"a rule with an exclusion": docs})
	return allowed, map[string]denial{"an excluded path": e.respondsWith(http.StatusForbidden, docs.Dial, docs.Address+"/internal", docs.Host)}
}

// check checks that the new agent applies an edit.
func (e exclusions) check() {
	e.t.Helper()
	e.rig.Apply(fmt.Sprintf(exclusionsPolicy, "drafts"))
	e.awaitSuccess(e.client("/docs/internal"))
}
