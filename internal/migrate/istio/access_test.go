package istio_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
)

// These pods are in testdata/cluster.yaml.
var (
	cart  = workload{"shop", labelSet{"app": "cart", "tier": "back"}}
	stock = workload{"shop", labelSet{"app": "stock", "tier": "back", "team": "data"}}
)

// laterPods are not in the input, and combine its labels in new ways.
var laterPods = []workload{
	{"shop", labelSet{"later": "true", "app": "cart", "tier": "back", "team": "data"}},
	{"shop", labelSet{"later": "true", "app": "stock"}},
}

const tcpPort, undeclaredPort = 5432, 7070

func (g generator) podSelector() workload {
	return workload{"shop", pick(g, nil, labelSet{"app": "cart"}, cart.labels, labelSet{"app": "stock"}, labelSet{"tier": "back"}, labelSet{"team": "data"})}
}

// exactMesh returns policies of the kind that often converts without a difference.
func (g generator) exactMesh() installation {
	in := installation{peers: []peerAuthentication{{workload: workload{namespace: "shop"}, mode: "STRICT"}}}
	for range 2 {
		a := authorization{workload: g.podSelector(), action: pick(g, "ALLOW", "ALLOW", "DENY")}
		operation := fields{"ports": {"8080", "5432"}}
		name := pick(g, "ports", "methods", "paths")
		operation[name] = g.values(name)
		a.rules = []rule{{From: g.entries("source", "principals", "namespaces", "serviceAccounts"), To: []map[string]fields{{"operation": operation}}}}
		in.authorizations = append(in.authorizations, a)
	}
	return in
}

func (g generator) sidecarMesh() (in installation) {
	for range 1 + g.IntN(3) {
		a := authorization{workload: g.podSelector(), action: pick(g, "ALLOW", "ALLOW", "DENY", "DENY", "CUSTOM")}
		a.namespace = pick(g, "shop", "shop", "shop", rootNamespace)
		for range pick(g, 0, 1, 1, 1, 2, 2) {
			r := g.rule("principals", "principals", "namespaces", "namespaces", "serviceAccounts", "requestPrincipals", "requestPrincipals", "remoteIpBlocks")
			if a.action == "CUSTOM" {
				r.From, r.When = nil, nil
			}
			a.rules = append(a.rules, r)
		}
		in.authorizations = append(in.authorizations, a)
	}
	for range g.IntN(4) {
		p := peerAuthentication{workload: pick(g, g.podSelector(), g.podSelector(), workload{namespace: rootNamespace}), mode: pick(g, "", "STRICT", "PERMISSIVE", "DISABLE")}
		if len(p.labels) > 0 {
			p.ports = pick(g, nil, map[int]labelSet{pick(g, 8080, tcpPort): {"mode": pick(g, "STRICT", "PERMISSIVE", "DISABLE")}})
		}
		in.peers = append(in.peers, p)
	}
	for range pick(g, 0, 0, 1, 2) {
		in.issuers = append(in.issuers, requestAuthentication{g.podSelector(), pick(g, firstIssuer, secondIssuer), g.IntN(4) == 0})
	}
	if g.IntN(4) == 0 {
		hosts := pick(g, "./*", "shop/*", "*/cart.shop.svc.cluster.local", "*/*.shop.svc.cluster.local", "~/*")
		in.sidecar = &sidecar{pick(g, "web", rootNamespace), hosts, pick(g, true, false)}
	}
	in.disabledForCart = g.IntN(10) == 0
	in.jobOptsOut = g.IntN(10) == 0
	return in
}

// ambientMesh returns policies for a waypoint, and for the pods behind it.
func (g generator) ambientMesh() (in installation) {
	in.ambient = true
	atPod := pick(g, 0, 1, 1)
	for i := range 1 + g.IntN(3) {
		a := authorization{workload: workload{"shop", labelSet{"app": "cart"}}, action: pick(g, "ALLOW", "ALLOW", "DENY"), rules: []rule{g.rule("principals", "namespaces")}, waypoint: i != atPod}
		if !a.waypoint {
			a.rules = pick(g, a.rules, []rule{{}}, from("namespaces", pick(g, "web", "shop")), to("ports", "8080"))
		}
		in.authorizations = append(in.authorizations, a)
	}
	return in
}

func (g generator) podCall(pod workload, ambient bool) call {
	c := g.unusualRequest()
	c.to, c.port = pod, pick(g, 8080, 8080, 8080, tcpPort, 9090, undeclaredPort)
	c.namespace, c.account = pick(g, "web", "web", "shop", "ops", "west"), pick(g, "front", "cart", "job")
	switch {
	case ambient:
		c.port, c.servicePort = 8080, pick(g, 80, 80, 0)
	case g.IntN(5) == 0:
		c.namespace, c.account = "", ""
	}
	if c.port == tcpPort {
		c.method, c.path, c.claims, c.place = "", "", nil, nowhere
	}
	return c
}

// comparePods fails if Aether allows a call that Istio's policies deny, or if the verdict identical is false.
func (g generator) comparePods(t *testing.T, in installation, seen tally) {
	t.Helper()
	input := in.manifests()
	out := convert(t, input)
	if strings.Contains(out.text, "(AET0020)") {
		seen["installations that the analysis closes"]++
	}
	// The comparison must notice a converter that loses an object.
	damaged := out.objects[min(1, len(out.objects)):]
	for _, pod := range append([]workload{cart, stock}, laterPods...) {
		allows, damagedAllows := enforce(out.objects, pod), enforce(damaged, pod)
		for range 50 {
			c := g.podCall(pod, in.ambient)
			before, after := in.allows(c), allows(c)
			var findings []string
			if after && !before {
				findings = out.explain(in, c)
			}
			if after && !before && findings == nil || out.verdict == analyze.Identical && before != after {
				t.Fatalf("Istio allows %+v: %t, and Aether: %t\n%s\n%s", c, before, after, input, out.text)
			}
			seen.add(findings)
			seen[fmt.Sprint(out.verdict, " ", before, after)]++
			if !before && !after && damagedAllows(c) {
				seen["damage"]++
			}
		}
	}
}

func TestWorkloadsAllowNothingThatIstioDenies(t *testing.T) {
	seen := tally{}
	for seed := range 24 * *scale {
		g := newGenerator(seed)
		in := []func() installation{g.sidecarMesh, g.exactMesh, g.sidecarMesh, g.ambientMesh}[seed%4]()
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { g.comparePods(t, in, seen) })
	}
	seen.require(t, 20, "damage", "identical true true", "identical false false", "different true true", "different false false", "unsupported true true", "unsupported false false")
}

func from(name string, values ...string) []rule {
	return []rule{{From: []map[string]fields{{"source": {name: values}}}}}
}

func to(name string, values ...string) []rule {
	return []rule{{To: []map[string]fields{{"operation": {name: values}}}}}
}

func when(key string, values ...string) []rule {
	return []rule{{When: []condition{{Key: key, Values: values}}}}
}

// TestRareCallsToPodsAreDeniedOrReported has one installation for each case that few generated ones have.
func TestRareCallsToPodsAreDeniedOrReported(t *testing.T) {
	shop, carts := workload{namespace: "shop"}, workload{"shop", labelSet{"app": "cart"}}
	strict, issuers := []peerAuthentication{{workload: shop, mode: "STRICT"}}, []requestAuthentication{{shop, firstIssuer, false}}
	one := func(action string, rules []rule) []authorization {
		return []authorization{{shop, action, rules, false}}
	}
	for name, c := range map[string]struct {
		in       installation
		findings []string
	}{
		"allowed hosts":                {in: installation{authorizations: one("ALLOW", to("hosts", "a.example.com", "b.*"))}},
		"excepted hosts":               {in: installation{authorizations: one("DENY", to("notHosts", "a.example.com", "b.*"))}},
		"DISABLE":                      {in: installation{authorizations: one("ALLOW", from("namespaces", "web")), peers: []peerAuthentication{{workload: carts, mode: "DISABLE"}}}},
		"an allowed waypoint":          {in: installation{authorizations: one("ALLOW", from("namespaces", "shop")), ambient: true}},
		"a blocked Service":            {in: installation{sidecar: &sidecar{rootNamespace, "*/cart.shop.svc.cluster.local", true}}},
		"a blocked namespace":          {in: installation{sidecar: &sidecar{"web", "./*", true}}},
		"a later pod with both labels": {in: installation{authorizations: []authorization{{carts, "DENY", to("paths", "/a"), false}, {workload{"shop", labelSet{"team": "data"}}, "ALLOW", nil, false}}}},
		"a later pod with one label":   {in: installation{authorizations: []authorization{{workload{"shop", labelSet{"app": "stock"}}, "ALLOW", from("requestPrincipals", "*"), false}}, issuers: []requestAuthentication{{workload{"shop", labelSet{"team": "data"}}, firstIssuer, false}}}},
		"an exact header":              {in: installation{authorizations: one("ALLOW", when("request.headers[x-role]", "admin"))}},
		"a forbidden header":           {in: installation{authorizations: one("DENY", when("request.headers[x-role]", "*"))}},
		"any principal":                {in: installation{authorizations: one("ALLOW", from("requestPrincipals", "*")), issuers: issuers}},
		"a boolean":                    {in: installation{authorizations: one("ALLOW", when("request.auth.claims[verified]", "true")), issuers: issuers}},
		"an allowed word":              {in: installation{authorizations: one("ALLOW", when("request.auth.claims[scp]", "write")), issuers: issuers}},
		"a denied word":                {in: installation{authorizations: one("DENY", when("request.auth.claims[permission]", "write")), issuers: issuers}},
		"a denied prefix":              {in: installation{authorizations: one("DENY", when("request.auth.claims[groups]", "d*")), issuers: issuers}},
		"optional tokens":              {in: installation{issuers: []requestAuthentication{{shop, secondIssuer, false}, {shop, secondIssuer, true}}}},

		"callers without an identity": {installation{peers: strict, disabledForCart: true, jobOptsOut: true, sidecar: &sidecar{"web", "./*", false}}, []string{"despite DISABLE", "opt out", "unlisted Services"}},
		"a required waypoint":         {installation{authorizations: append(one("ALLOW", from("principals", "cluster.local/ns/shop/sa/waypoint")), authorization{carts, "ALLOW", from("namespaces", "web"), true}), ambient: true}, []string{"to a pod IP"}},
		"a denied waypoint":           {installation{authorizations: one("ALLOW", from("namespaces", "web")), ambient: true}, []string{"deny their waypoint"}},
	} {
		t.Run(name, func(t *testing.T) {
			seen := tally{}
			newGenerator(0).comparePods(t, c.in, seen)
			seen.require(t, 1, c.findings...)
			if wider := seen["different false true"] + seen["unsupported false true"]; c.findings == nil && wider > 0 {
				t.Errorf("Aether allows %d calls that Istio denies", wider)
			}
		})
	}
}
