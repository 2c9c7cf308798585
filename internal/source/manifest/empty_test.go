package manifest

import (
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

const (
	denyList  = `clientIP: {deny: [192.0.2.0/24]}, `
	oneIssuer = `providers: [{issuer: a, keys: {configMapRef: {name: a}}}], `
)

func TestEmptyFieldsThatWidenAccessAreRejected(t *testing.T) {
	d := decoder(t)
	for name, c := range map[string]struct{ kind, fields, path string }{ // no path means valid
		"a method":              {"AuthPolicy", denyList + `basic: `, "spec.basic"},
		"an empty method":       {"AuthPolicy", denyList + `basic: {}`, "spec.basic.secretRef"},
		"binding":               {"AuthPolicy", denyList + `binding: `, "spec.binding"},
		"an unknown field":      {"AuthPolicy", denyList + `basci: {secretRef: }`, "spec.basci"},
		"addresses":             {"AuthPolicy", `clientIP: {deny: [192.0.2.0/24], allow: }`, "spec.clientIP.allow"},
		"no addresses":          {"AuthPolicy", `clientIP: {allow: []}`, "spec.clientIP.allow"},
		"claims":                {"AuthPolicy", `jwt: {` + oneIssuer + `requiredClaims: }`, "spec.jwt.requiredClaims"},
		"certificates per host": {"GatewayParameters", `clients: {tls: {clientCertificates: }}`, "spec.clients.tls.clientCertificates"},
		"audiences":             {"AuthPolicy", `jwt: {providers: [{issuer: a, keys: {configMapRef: {name: a}}, audiences: }]}`, "spec.jwt.providers[0].audiences"},
		"a ServiceAccount":      {"AccessPolicy", `podSelector: {}, allow: [{from: [{namespace: a, serviceAccount: }]}]`, "spec.allow[0].from[0].serviceAccount"},
		"an empty string":       {"AccessPolicy", `podSelector: {}, allow: [{from: [{namespace: a, serviceAccount: ""}]}]`, "spec.allow[0].from[0].serviceAccount"},
		"ports":                 {"AccessPolicy", `podSelector: {}, allow: [{from: [{namespace: a}], ports: }]`, "spec.allow[0].ports"},
		"a label":               {"AccessPolicy", `podSelector: {matchLabels: {group: }}`, "spec.podSelector.matchLabels.group"},
		"a direct response":     {"TrafficPolicy", `directResponse: `, "spec.directResponse"},
		"a granted name":        {"ReferenceGrant", `from: [{group: "", kind: A, namespace: a}], to: [{group: "", kind: Secret, name: }]`, "spec.to[0].name"},
		"source ranges":         {"GatewayParameters", `service: {loadBalancerSourceRanges: }`, "spec.service.loadBalancerSourceRanges"},
		"client certificates":   {"Gateway", `gatewayClassName: a, listeners: [{name: a, port: 80, protocol: HTTP}], tls: {frontend: {default: {validation: }}}`, "spec.tls.frontend.default.validation"},

		"a realm":          {"AuthPolicy", `basic: {secretRef: {name: a}, realm: }`, ""},
		"empty lists":      {"AuthPolicy", `jwt: {` + oneIssuer + `requiredClaims: [], claimHeaders: []}`, ""},
		"no callers":       {"AccessPolicy", `podSelector: {}, allow: `, ""},
		"other parameters": {"GatewayParameters", `drainSeconds: `, ""},
		"another kind":     {"TrafficPolicy", `compression: `, ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := decode(t, d, withSpec(c.kind, c.fields))
			var paths []string
			for _, f := range a.Findings {
				paths = append(paths, f.Path)
			}
			if strings.Join(paths, " ") != c.path || (a.Object == nil) != (c.path != "") {
				t.Errorf("got %q, want a rejection only for the path %q", findings(a.Findings), c.path)
			}
		})
	}
}

func TestStoredObjectWithEmptyFieldsIsReportedAndUsed(t *testing.T) {
	const applied = `{name: a, annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec": {"external": null, "clientIP": null}}'}}`
	docs := must.Get(Parse([]byte(strings.Replace(withSpec("AuthPolicy", denyList+`jwt: {`+oneIssuer+`requiredClaims: []}`), "{name: a}", applied, 1))))(t)
	docs[0].Stored = true
	a := decoder(t).Decode(t.Context(), &docs[0], nil)
	if f := a.Findings; a.Object == nil || len(f) != 1 || f[0].Path != "spec.external" || !f[0].Empty {
		t.Errorf("got the object %v and %q", a.Object, findings(f))
	}
}
