package istio_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

// stringMatch has one entry, for exact, prefix or regex.
type stringMatch map[string]string

func (m stringMatch) fits(value string) bool {
	switch {
	case m["exact"] != "":
		return value == m["exact"]
	case m["regex"] != "":
		return regexp.MustCompile("^(" + m["regex"] + ")$").MatchString(value)
	}
	return strings.HasPrefix(value, m["prefix"])
}

type requestMatch struct {
	URI     stringMatch            `json:"uri"`
	Method  stringMatch            `json:"method,omitempty"`
	Headers map[string]stringMatch `json:"headers,omitempty"`
	Query   map[string]stringMatch `json:"queryParams,omitempty"`
}

type httpRule struct {
	matches          []requestMatch
	backend, rewrite string
}

type virtualService struct {
	host  string
	rules []httpRule
}

// firstMatch routes a request as Istio's documentation describes. The most specific host decides, its VirtualServices
// are merged from the oldest, and the matches for all requests come last.
func firstMatch(all []virtualService, c call, version string) (outcome string) {
	host := ""
	for _, v := range all {
		if fits(v.host, c.host) && (host == "" || fits(host, v.host)) {
			host = v.host
		}
	}
services:
	for _, v := range all {
		for _, r := range v.rules {
			for _, m := range r.matches {
				if v.host != host || !m.URI.fits(c.path) || !m.Method.fits(c.method) || !m.Headers["x-role"].fits(c.role()) || !m.Query["v"].fits(version) {
					continue
				}
				own := "shop/" + r.backend + ":80 " + cmp.Or(r.rewrite, c.path)
				if r.rewrite != "" && m.URI["prefix"] != "" {
					own += c.path[len(m.URI["prefix"]):]
				}
				if m.URI["prefix"] != "/" || len(m.Method)+len(m.Headers)+len(m.Query) > 0 {
					return own
				}
				outcome = cmp.Or(outcome, own)
				continue services
			}
		}
	}
	return outcome
}

func (g generator) requestMatch() requestMatch {
	return requestMatch{
		URI: pick(g, stringMatch{"prefix": "/"}, stringMatch{"prefix": pick(g, "/a", "/a/", "/a/b", "/b")}, stringMatch{"prefix": "/a"},
			stringMatch{"exact": pick(g, "/", "/a", "/a/b")}, stringMatch{"regex": pick(g, "/[ab]/b", "/a.+", "/c|/a")}),
		Method:  pick(g, nil, nil, nil, stringMatch{"exact": "GET"}, stringMatch{"regex": "GET|PUT"}),
		Headers: pick(g, nil, nil, map[string]stringMatch{"x-role": pick(g, stringMatch{"exact": "admin"}, stringMatch{"prefix": "ad"})}),
		Query:   pick(g, nil, nil, nil, map[string]stringMatch{"v": {"exact": "2"}}),
	}
}

func (g generator) virtualServices(sizes ...int) (list []virtualService, manifests string) {
	for i := range 1 + g.IntN(3) {
		v := virtualService{host: pick(g, "*", "*", "a.example.com", "*.example.com")}
		var rules []string
		for j := range pick(g, sizes...) {
			r := httpRule{[]requestMatch{g.requestMatch(), g.requestMatch()}[:pick(g, 1, 1, 2)], fmt.Sprintf("b%d-%d", i, j), pick(g, "", "", "", "/new/")}
			v.rules = append(v.rules, r)
			rules = append(rules, fmt.Sprintf("{match: %s, rewrite: {uri: %q}, route: [{destination: {host: %s, port: {number: 80}}}]}", asJSON(r.matches), r.rewrite, r.backend))
		}
		list = append(list, v)
		manifests += document("networking.istio.io/v1", "VirtualService", "shop", fmt.Sprint("v", i), fmt.Sprintf("hosts: [%q], gateways: [web], http: [%s]", v.host, strings.Join(rules, ", ")))
	}
	hosts := pick(g, `"*"`, `"*", a.example.com`)
	if hosts != `"*"` { // The host of a server gets the rules of every wildcard that covers it.
		var narrowed []virtualService
		for _, v := range list {
			narrowed = append(narrowed, v, virtualService{"a.example.com", v.rules})
		}
		list = narrowed
	}
	return list, manifests + document("networking.istio.io/v1", "Gateway", "shop", "web", "selector: {istio: ingress}, servers: [{port: {number: 80, protocol: HTTP}, hosts: ["+hosts+"]}]")
}

// send evaluates Aether's Envoy routes and the AuthPolicies that apply. It returns the backend and path, or "".
func send(t *testing.T, in *analyze.Translation, c call, version string) string {
	t.Helper()
	input := trace.Input{URL: "http://" + c.host + c.path + c.query(version), Method: c.method, Client: netip.MustParseAddr(c.address)}
	for _, name := range append([]string{"host"}, sentHeaders...) {
		for _, value := range c.Values(name) {
			input.Headers = append(input.Headers, name+": "+value)
		}
	}
	result := must.Get(trace.Run(in, trace.Installation{}, "", must.Get(trace.NewRequest(input))(t)))(t)
	for _, p := range result.Policies {
		if o, is := in.Objects[must.Get(object.ParseKey(p.Object))(t)].(*configv1.AuthPolicy); is && p.Restricts && !c.passes(o.Spec) {
			return ""
		}
	}
	outcome := result.Outcomes[0]
	return strings.TrimSpace(outcome.Backend + " " + strings.TrimSuffix(outcome.Path, c.query(version)))
}

func (c call) passes(spec configv1.AuthPolicySpec) bool {
	inside := func(block configv1.CIDR) bool { return fits(string(block), c.address) }
	addresses := cmp.Or(spec.ClientIP, &configv1.ClientIPFilter{})
	return (addresses.Allow == nil || slices.ContainsFunc(addresses.Allow, inside)) && !slices.ContainsFunc(addresses.Deny, inside) &&
		(spec.JWT == nil || c.hasToken(spec.JWT)) &&
		(spec.External == nil || c.approved)
}

func translate(t *testing.T, manifests string) *analyze.Translation {
	t.Helper()
	return must.Get(analyze.Translate(migratetest.Config(t).Analysis, migratetest.Load(t, manifests)))(t)
}

func TestTheFirstMatchWins(t *testing.T) {
	seen := tally{}
	for seed := range 6 * *scale {
		g := newGenerator(seed)
		services, input := g.virtualServices(2, 4, 6, 24)
		out := convert(t, input)
		// The comparison must notice routes without the padding that orders them.
		routes, damaged := translate(t, out.text), translate(t, strings.ReplaceAll(out.text, "(?:)", ""))
		for range 40 {
			c, version := g.request(), pick(g, "1", "2")
			want := firstMatch(services, c, version)
			if got := send(t, routes, c, version); got != want || out.verdict == analyze.Unsupported {
				t.Fatalf("seed %d: %+v with v=%s reaches %q, want %q\n%s\n%s", seed, c, version, got, want, input, out.text)
			}
			seen[fmt.Sprint("routed ", want != "")]++
			if send(t, damaged, c, version) != want {
				seen["damage"]++
			}
		}
	}
	seen.require(t, 5, "damage", "routed true", "routed false")
}

var proxies = workload{"edge", labelSet{"istio": "ingress"}}

// compareGateways fails if a request reaches another backend than in Istio, or any backend although Istio denies it.
func (g generator) compareGateways(t *testing.T, in installation, services []virtualService, input string, seen tally) {
	t.Helper()
	input += in.manifests()
	out := convert(t, input)
	routes := translate(t, out.text)
	for range 50 {
		c := g.unusualRequest()
		c.to, c.port = proxies, 8080
		want, got, allowed := firstMatch(services, c, "2"), send(t, routes, c, "2"), in.allows(c)
		correct := got == want || len(c.roles) > 1 // The report says that routes read a repeated header differently.
		switch {
		case got != "" && !allowed:
			correct = false
		case got != "":
			seen["allowed"]++
		case !allowed:
			correct = true
			seen["denied"]++
		case !correct:
			correct = out.verdict == analyze.Unsupported || in.mayDenyMore(c)
			seen["denied only by Aether"]++
		}
		if !correct {
			t.Fatalf("%+v reaches %q; Istio routes it to %q, and allows it: %t\n%s\n%s", c, got, want, allowed, input, out.text)
		}
	}
}

// mayDenyMore reports whether a Gateway is known to be stricter for a request. A protected path or host also hides its
// other spellings.
func (in installation) mayDenyMore(c call) bool {
	text := in.manifests()
	return c.path == "/A" || c.path == "/a/" || c.place == inQuery || c.hostPort != "" && strings.Contains(strings.ToLower(text), "hosts")
}

func TestGatewaysAllowNothingThatIstioDenies(t *testing.T) {
	seen := tally{}
	for seed := range 5 * *scale {
		g := newGenerator(seed)
		services, input := g.virtualServices(2, 3)
		cookie := g.IntN(4) == 0
		in := installation{issuers: []requestAuthentication{{proxies, firstIssuer, cookie}, {proxies, secondIssuer, cookie}}[:g.IntN(3)]}
		for range 1 + g.IntN(3) {
			rules := []rule{g.rule("remoteIpBlocks", "requestPrincipals"), g.rule("remoteIpBlocks", "namespaces")}
			in.authorizations = append(in.authorizations, authorization{workload: proxies, action: pick(g, "ALLOW", "DENY", "DENY", "CUSTOM"), rules: rules[:1+g.IntN(2)]})
		}
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { g.compareGateways(t, in, services, input, seen) })
	}
	seen.require(t, 10, "allowed", "denied")
}

func TestRareRequestsToGatewaysAreDenied(t *testing.T) {
	services := []virtualService{{"*", []httpRule{{matches: []requestMatch{{}}, backend: "cart"}}}}
	input := document("networking.istio.io/v1", "Gateway", "shop", "web", "selector: {istio: ingress}, servers: [{port: {number: 80, protocol: HTTP}, hosts: ['*']}]") +
		document("networking.istio.io/v1", "VirtualService", "shop", "web", "hosts: ['*'], gateways: [web], http: [{route: [{destination: {host: cart, port: {number: 80}}}]}]")
	for name, in := range map[string]installation{
		"a host with a port":           {authorizations: []authorization{{proxies, "ALLOW", to("hosts", "a.example.com", "b.example.com:8080"), false}}},
		"an empty header":              {authorizations: []authorization{{proxies, "DENY", when("request.headers[x-role]", "*"), false}}},
		"a repeated header":            {authorizations: []authorization{{proxies, "ALLOW", when("request.headers[x-role]", "admin", "adam"), false}}},
		"a denied list":                {authorizations: []authorization{{proxies, "DENY", when("request.headers[x-role]", "a,b"), false}}},
		"a token without a subject":    {authorizations: []authorization{{proxies, "ALLOW", from("requestPrincipals", "*"), false}}, issuers: []requestAuthentication{{proxies, firstIssuer, false}}},
		"a token in the query":         {issuers: []requestAuthentication{{proxies, secondIssuer, false}}},
		"a token after another cookie": {issuers: []requestAuthentication{{proxies, secondIssuer, true}}},
	} {
		t.Run(name, func(t *testing.T) {
			seen := tally{}
			newGenerator(0).compareGateways(t, in, services, input, seen)
			seen.require(t, 1, "allowed", "denied")
		})
	}
}
