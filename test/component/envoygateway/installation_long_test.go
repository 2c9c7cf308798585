//go:build component && long

package envoygateway_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// The file provider compiles a schema for each object, so few routes have many rules, and policies have many targets.
const routeCount, ruleCount = 8, 9

const securityPolicy, trafficPolicy, clientPolicy = "SecurityPolicy", "BackendTrafficPolicy", "ClientTrafficPolicy"

type target struct{ kind, name, section string }

type attachment struct {
	policyKind string
	target
}

// installation holds generated manifests for Envoy Gateway.
type installation struct {
	manifests string
	merged    bool
	listeners []listener
	parents   []string
	policies  map[attachment]setting
}

func pick[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func generate(random *rand.Rand, merged bool) *installation {
	in := &installation{merged: merged, listeners: separateListeners, policies: map[attachment]setting{}}
	if merged {
		in.listeners = mergedListeners
	}
	in.addGateways()
	var routes, rules []target
	for i := range routeCount {
		name := fmt.Sprint("r", i)
		var specs []string
		for j := range ruleCount {
			specs = append(specs, fmt.Sprintf("{name: admin%d, matches: [{path: {value: /admin%[1]d}}], %s}", j, pick(random, actions...)))
			rules = append(rules, target{"HTTPRoute", name, fmt.Sprint("admin", j)})
		}
		in.addRoute(name, append(specs, "{"+app+"}")...)
		routes = append(routes, target{"HTTPRoute", name, ""})
	}
	in.scatter(random, securityPolicy, securitySettings, routes, rules)
	in.scatter(random, trafficPolicy, trafficSettings, routes, rules)
	in.addFixedRoutes()
	return in
}

func (in *installation) add(version, kind, name, spec string) {
	in.manifests += fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {name: %s, namespace: shop}\nspec: {%s}\n", version, kind, name, spec)
}

func (in *installation) addRoute(name string, rules ...string) {
	host := strings.Replace(name, "wildcard", "*", 1) + ".example.com"
	spec := fmt.Sprintf("parentRefs: [%s], hostnames: [%q], rules: [%s]", strings.Join(in.parents, ", "), host, strings.Join(rules, ", "))
	in.add("gateway.networking.k8s.io/v1", "HTTPRoute", name, spec)
}

func (in *installation) addPolicy(kind string, s setting, targets ...target) {
	if s.spec == "" {
		return
	}
	var refs []string
	for _, t := range targets {
		in.policies[attachment{kind, t}] = s
		ref := fmt.Sprintf("group: gateway.networking.k8s.io, kind: %s, name: %s", t.kind, t.name)
		if t.section != "" {
			ref += ", sectionName: " + t.section
		}
		refs = append(refs, "{"+ref+"}")
	}
	in.add("gateway.envoyproxy.io/v1alpha1", kind, s.name, "targetRefs: ["+strings.Join(refs, ", ")+"], "+s.spec)
}

func (in *installation) addGateways() {
	specs := map[string][]string{}
	for _, l := range in.listeners {
		protocol := "HTTP"
		if l.port == mutualPort {
			protocol = "HTTPS, tls: {certificateRefs: [{name: tls}]}"
		}
		specs[l.gateway] = append(specs[l.gateway], fmt.Sprintf("{name: %s, port: %d, protocol: %s}", l.name, l.port, protocol))
	}
	for _, l := range in.listeners {
		t := target{"Gateway", l.gateway, l.name}
		if l.name == l.gateway {
			t.section = ""
			in.add("gateway.networking.k8s.io/v1", "Gateway", l.name, "gatewayClassName: eg, listeners: ["+strings.Join(specs[l.name], ", ")+"]")
			in.parents = append(in.parents, "{name: "+l.name+"}")
		}
		in.addPolicy(clientPolicy, setting{l.name, l.clients}, t)
		in.addPolicy(securityPolicy, setting{l.name, l.security}, t)
		in.addPolicy(trafficPolicy, setting{l.name, l.traffic}, t)
	}
}

// scatter gives each setting three rules, and gives half of the routes a setting.
func (in *installation) scatter(random *rand.Rand, kind string, settings []setting, routes, rules []target) {
	targets := map[setting][]target{}
	for i, j := range random.Perm(len(rules))[:3*len(settings)] {
		targets[settings[i/3]] = append(targets[settings[i/3]], rules[j])
	}
	convertible := slices.DeleteFunc(slices.Clone(settings), func(s setting) bool { return strings.HasPrefix(s.name, "closed") })
	for _, i := range random.Perm(len(routes))[:len(routes)/2] {
		s := pick(random, convertible...)
		targets[s] = append(targets[s], routes[i])
	}
	for _, s := range settings {
		merge := pick(random, "", "", "mergeType: StrategicMerge, ", "mergeType: JSONMerge, ")
		in.addPolicy(kind, setting{s.name, merge + s.spec}, targets[s]...)
	}
}

func (in *installation) addFixedRoutes() {
	for _, s := range []setting{
		{"portal", login},
		{"pages", "authorization: {defaultAction: Allow}"},
		{"api", `jwt: {providers: [{` + remote + `}]}, authorization: {rules: [` + admins + `]}`},
		{"grpc-check", `extAuth: {contextExtensions: [{name: team, type: Value, value: shop}], grpc: {backendRefs: [` + backend + `grpc, port: 9000}]}}`},
	} {
		in.addRoute(s.name, "{"+app+"}")
		in.addPolicy(securityPolicy, s, target{"HTTPRoute", s.name, ""})
	}

	in.addRoute("plain", "{"+app+"}",
		"{name: admin0, matches: [{path: {value: /admin0}}], "+app+"}",
		"{name: short, matches: [{path: {value: /short}}], "+app+"}",
		"{name: own, matches: [{path: {value: /own}}], timeouts: {request: 0s}, "+app+"}")
	in.addPolicy(trafficPolicy, setting{"timeout", "timeout: {http: {requestTimeout: 3s}}"}, target{"HTTPRoute", "plain", "short"}, target{"HTTPRoute", "plain", "own"})
	fetch := "responseOverride: [{match: {statusCodes: [{value: 404}, {value: 503}]}, redirect: {hostname: pages.example.com, path: {type: ReplaceFullPath, replaceFullPath: /error.html}}}]"
	in.addPolicy(trafficPolicy, setting{"fetch", fetch}, target{"HTTPRoute", "plain", "admin0"})
	in.addRoute("wildcard", "{matches: [{path: {value: /admin7}}], "+app+"}")

	rules := []string{
		"{matches: [{path: {value: /admin4}}], filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /}}}], " + app + "}",
		"{matches: [{path: {value: /admin5}}], filters: [{type: RequestRedirect, requestRedirect: {statusCode: 301, path: {type: ReplacePrefixMatch, replacePrefixMatch: /new}}}]}",
		"{matches: [{path: {value: /admin6}}]}",
	}
	for i, match := range []string{
		"path: {value: /admin0}",
		"path: {value: /admin0/users/}",
		"path: {type: Exact, value: /admin0}",
		`path: {type: RegularExpression, value: '/admin[01]/u\w+/7'}`,
		"path: {value: /admin2}, headers: [{name: X-Tier, value: gold}]",
		"path: {value: /admin2}, method: POST",
		`path: {value: /admin2}, queryParams: [{name: q, value: "1"}]`,
		"path: {value: /admin3}, headers: [{type: RegularExpression, name: X-Tier, value: 'g.*'}]",
	} {
		rules = append(rules, fmt.Sprintf("{matches: [{%s}], filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Rule, value: r%d}]}}], %s}", match, i, app))
	}
	in.addRoute("matches", rules...)
}

// subjects returns the objects that serve a request. Only their notes can account for a difference.
func (in *installation) subjects(q request) []string {
	l := in.listeners[slices.IndexFunc(in.listeners, func(l listener) bool { return l.port == q.port })]
	out := []string{"Gateway/shop/" + l.gateway, "HTTPRoute/shop/" + q.route}
	if in.merged {
		out[0] = "Gateway/shop/mutual" // The first Gateway by name gets the listeners of all.
	}
	for _, kind := range []string{securityPolicy, trafficPolicy, clientPolicy} {
		closest := func(t target) setting {
			return cmp.Or(in.policies[attachment{kind, t}], in.policies[attachment{kind, target{t.kind, t.name, ""}}])
		}
		own, inherited := closest(target{"HTTPRoute", q.route, q.rule}), closest(target{"Gateway", l.gateway, l.name})
		if own.name != "" {
			out = append(out, kind+"/shop/"+own.name)
		}
		if inherited.name != "" && (own.name == "" || strings.HasPrefix(own.spec, "mergeType")) {
			out = append(out, kind+"/shop/"+inherited.name)
		}
	}
	return out
}
