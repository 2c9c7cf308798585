package istio_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

var scale = flag.Int("scale", 1, "multiply the number of generated installations")

const firstIssuer, secondIssuer = "https://one.example", "https://two.example"

// vocabulary holds the values of the generated policies.
var vocabulary = fields{
	"principals":                      {"cluster.local/ns/web/sa/front", "cluster.local/ns/shop/sa/cart", "cluster.local/ns/shop/sa/waypoint", "cluster.local/ns/web/*", "*", "*/sa/front"},
	"namespaces":                      {"web", "shop", "ops", "*", "we*"},
	"serviceAccounts":                 {"web/front", "ops/job"},
	"requestPrincipals":               {"*", firstIssuer + "/*", firstIssuer + "/ann", secondIssuer + "/bob", "*/ann"},
	"remoteIpBlocks":                  {"192.0.2.0/24", "192.0.2.7", "198.51.100.0/24"},
	"ports":                           {"8080", "8080", "80", "5432", "9090"},
	"methods":                         {"GET", "POST", "GET", "POST", "P*", "*"},
	"hosts":                           {"a.example.com", "*.example.com", "b.*", "a.example.com:*", "b.example.com:8080"},
	"paths":                           {"/a", "/a/*", "/a*", "/a/b", "/b/*", "/{*}/b", "*", "*/b"},
	"request.headers[x-role]":         {"admin", "ad*", "*", "a,b"},
	"request.auth.claims[groups]":     {"dev", "ops", "d*"},
	"request.auth.claims[iss]":        {firstIssuer, secondIssuer},
	"request.auth.claims[verified]":   {"true"},
	"request.auth.claims[scope]":      {"write", "read write"},
	"request.auth.claims[scp]":        {"write", "read write"},
	"request.auth.claims[permission]": {"write", "read write"},
	"source.namespace":                {"web", "ops"},
	"destination.port":                {"8080", "5432"},
}

type generator struct{ *rand.Rand }

func newGenerator(seed int) generator { return generator{rand.New(rand.NewPCG(uint64(seed), 1))} }

func pick[T any](g generator, list ...T) T { return list[g.IntN(len(list))] }

func (g generator) values(name string) []string {
	return []string{pick(g, vocabulary[name]...), pick(g, vocabulary[name]...)}[:pick(g, 1, 1, 2)]
}

func (g generator) entries(wrapper string, names ...string) (list []map[string]fields) {
	for range pick(g, 0, 1, 1, 1, 2) {
		entry := fields{}
		for range pick(g, 1, 1, 2) {
			name := pick(g, names...)
			entry[pick(g, name, name, "not"+strings.ToUpper(name[:1])+name[1:])] = g.values(name)
		}
		list = append(list, map[string]fields{wrapper: entry})
	}
	return list
}

// rule returns a rule with any conditions, and with sources of the given kinds.
func (g generator) rule(sources ...string) rule {
	r := rule{From: g.entries("source", sources...), To: g.entries("operation", "ports", "methods", "paths", "paths", "hosts")}
	for range pick(g, 0, 0, 0, 1, 2) {
		claim := "request.auth.claims[" + pick(g, "groups", "groups", "iss", "verified", "scope", "scp", "permission") + "]"
		name := pick(g, "request.headers[x-role]", "request.headers[x-role]", claim, claim, "source.namespace", "destination.port")
		r.When = append(r.When, pick(g, condition{Key: name, Values: g.values(name)}, condition{Key: name, NotValues: g.values(name)}))
	}
	return r
}

func (g generator) request() call {
	return call{
		method: pick(g, "GET", "POST", "PUT"), host: pick(g, "a.example.com", "b.example.com", "c.example.org"),
		path:  pick(g, "/", "/a", "/a/", "/ab", "/a/b", "/a/b/c", "/a/c", "/A", "/b", "/b/b", "/c"),
		roles: strings.Fields(pick(g, "", "admin", "adam", "ADMIN")), address: pick(g, "192.0.2.7", "192.0.2.8", "203.0.113.1"),
		approved: pick(g, true, false),
	}
}

// unusualRequest may have a token, a port in its host, and a repeated or empty header.
func (g generator) unusualRequest() call {
	c := g.request()
	c.hostPort = pick(g, "", "", ":80", ":8080")
	c.roles = pick(g, c.roles, c.roles, []string{""}, []string{"admin", "admin"}, pick(g, []string{"guest", "admin"}, []string{"a", "b"}))
	c.place = pick(g, nowhere, nowhere, inHeader, inHeader, inHeader, inQuery, inCookie, inLaterCookie)
	if c.place == nowhere {
		return c
	}
	words := []string{pick(g, "write", "read write")}
	c.claims = fields{
		"iss": {pick(g, firstIssuer, firstIssuer, secondIssuer, "forged")}, "groups": {pick(g, "dev", "ops"), "all"},
		"verified": {"true"}, "scope": words, "scp": words, "permission": words,
	}
	if g.IntN(3) > 0 {
		c.claims["sub"] = []string{pick(g, "ann", "bob")}
	}
	c.boolean = pick(g, true, false)
	c.token = sign(c.claims, c.boolean)
	return c
}

func document(apiVersion, kind, namespace, name, spec string) string {
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {namespace: %s, name: %s}\nspec: {%s}\n", apiVersion, kind, namespace, name, spec)
}

func asJSON[T any](value T) string { return string(must.OrPanic(json.Marshal(value))) }

func (in installation) manifests() (text string) {
	add := func(kind string, i int, w workload, spec string) {
		if len(w.labels) > 0 {
			spec += ", selector: {matchLabels: " + asJSON(w.labels) + "}"
		}
		text += document("security.istio.io/v1", kind, w.namespace, fmt.Sprint("p", i), spec)
	}
	for i, a := range in.authorizations {
		spec := "action: " + a.action + ", rules: " + asJSON(a.rules)
		if a.action == "CUSTOM" {
			spec += ", provider: {name: authz}"
		}
		if a.waypoint {
			spec += ", targetRefs: [{kind: Service, name: " + a.labels["app"] + "}]"
			a.labels = nil
		}
		add("AuthorizationPolicy", i, a.workload, spec)
	}
	for i, p := range in.peers {
		add("PeerAuthentication", i, p.workload, "mtls: {mode: "+cmp.Or(p.mode, "UNSET")+"}, portLevelMtls: "+asJSON(p.ports))
	}
	for i, r := range in.issuers {
		spec := "issuer: " + asJSON(r.issuer) + ", jwks: " + asJSON(publicKeys)
		if r.cookie {
			spec += ", fromCookies: [session]"
		}
		add("RequestAuthentication", i, r.workload, "jwtRules: [{"+spec+"}]")
	}
	return text + in.networkManifests()
}

func (in installation) networkManifests() (text string) {
	if s := in.sidecar; s != nil {
		mode := map[bool]string{true: "REGISTRY_ONLY", false: "ALLOW_ANY"}[s.registryOnly]
		text += document("networking.istio.io/v1", "Sidecar", s.namespace, "default", fmt.Sprintf("egress: [{hosts: [%q]}], outboundTrafficPolicy: {mode: %s}", s.hosts, mode))
	}
	if in.disabledForCart {
		text += document("networking.istio.io/v1", "DestinationRule", "shop", "cart", "host: cart, trafficPolicy: {tls: {mode: DISABLE}}")
	}
	if in.jobOptsOut {
		text += document("v1", "Pod", "ops", "job, labels: {sidecar.istio.io/inject: 'false'}", "serviceAccountName: job, containers: [{name: main, image: main}]")
	}
	if in.ambient {
		text += "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient, istio.io/use-waypoint: waypoint}}}\n"
	}
	return text
}

// tally counts the outcomes of a generated test.
type tally map[string]int

func (seen tally) add(outcomes []string) {
	for _, outcome := range outcomes {
		seen[outcome]++
	}
}

// require fails a test that has seen too little to prove anything.
func (seen tally) require(t *testing.T, minimum int, outcomes ...string) {
	t.Helper()
	t.Log(seen)
	for _, outcome := range outcomes {
		if seen[outcome] < minimum {
			t.Errorf("saw %q only %d times", outcome, seen[outcome])
		}
	}
}
