package fuzz_test

import (
	"maps"
	"slices"

	"aether.io/aether/internal/model/object"
)

const (
	users     = "ann:{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=\n"
	publicKey = `{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "WGZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmY"}]}`
)

// authPolicies returns AuthPolicies for the given routes and Gateways, with the objects that they refer to.
func (g *generator) authPolicies(targets []map[string]any) []map[string]any {
	out := []map[string]any{
		core("v1", "Secret", "default", "auth", map[string]any{"stringData": map[string]any{
			".htpasswd":     pick(g, users, users, "ann:$apr1$eJzmqm5F$lUzqj.p4rqzLevvyvq25J0", "# none\r\n"+users+"é %:{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=\r\n", users+users, "ann:secret"),
			"client-secret": pick(g, "secret\n", "secret", "%REQ(x)% \x00é", " "),
		}}),
		core("v1", "ConfigMap", "default", "auth", map[string]any{"data": map[string]any{"jwks": pick(g, publicKey, publicKey, publicKey, `{"keys": []}`)}}),
	}
	d := g.schemas["AuthPolicy"]
	for range 3 {
		g.density, g.wild, g.budget = pick(g, 60, 90), pick(g, 0, 0, 1, 5), 400
		spec, _ := g.value(d.spec, d.kind).(map[string]any)
		if spec == nil {
			continue
		}
		g.resolveChoices(spec)
		spec["targetRefs"] = []any{pick(g, targets...)}
		out = append(out, core(d.apiVersion, d.kind, "default", pick(g, "a", "b", "c.d"), map[string]any{"spec": spec}))
	}
	return out
}

// resolveChoices resolves the choices between fields, which values drawn from the schema alone rarely
// get right, and points references at objects that exist.
func (g *generator) resolveChoices(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			g.resolveChoices(item)
		}
	case map[string]any:
		delete(v, "public")
		for _, exclusive := range [][]string{{"basic", "jwt"}, {"basic", "oidc"}, {"inline", "configMapRef", "remote"}, {"fromHeader", "fromCookie"}, {"path", "pathPrefix", "url"}} {
			if present := slices.DeleteFunc(exclusive, func(name string) bool { return v[name] == nil }); len(present) > 1 {
				keep := pick(g, present...)
				maps.DeleteFunc(v, func(name string, _ any) bool { return name != keep && slices.Contains(present, name) })
			}
		}
		if v["url"] != nil || v["protocol"] != nil || v["issuer"] != nil {
			v["backendRef"] = true // replaced below
		}
		if v["keys"] != nil && (v["clientID"] == nil || v["tokenEndpoint"] != nil && v["authorizationEndpoint"] != nil) { // nothing is discovered
			delete(v, "backendRef")
			delete(v, "discoveryURL")
		}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			v[name] = g.plausible(name, v[name])
			g.resolveChoices(v[name])
		}
		if v["protocol"] == "GRPC" {
			maps.DeleteFunc(v, func(name string, _ any) bool {
				return !slices.Contains([]string{"protocol", "backendRef", "identityHeaders", "timeoutMilliseconds"}, name)
			})
		}
	}
}

// plausible replaces the generated value of the named field, if such a value would almost never resolve.
func (g *generator) plausible(name string, generated any) any {
	switch name {
	case "secretRef", "configMapRef":
		return map[string]any{"name": "auth"}
	case "backendRef":
		return map[string]any{"name": pick(g, "s0", "s1", "s2", "s0", "s1", "s2", "external"), "port": 80}
	case "protocol":
		return pick(g, "HTTP", "GRPC")
	case "cookieDomain":
		return "example.com"
	case "inline":
		return publicKey
	case "keys":
		if fields, _ := generated.(map[string]any); len(fields) == 0 {
			return map[string]any{"inline": publicKey}
		}
	case "allow", "deny":
		return []any{pick(g, "0.0.0.0/0", "::/0", "192.0.2.1/24", "::ffff:192.0.2.0/120", "2001:db8::1/128")}
	case "url", "authorizationEndpoint", "endSessionEndpoint", "discoveryURL", "postLogoutURL", "signInURL":
		return pick(g, "http://a.example.com", "http://a.example.com/b?c=%20&d", "http://[2001:db8::1]:8080/", "http://a?b", "http://a:99999/{|}", "http://a/%REQ(x)%", "http://[a]", "https://a/")
	}
	return generated
}

// targetsIn returns a targetRef for the Gateway a, and for each route in the same namespace.
func targetsIn(objects map[object.Key]object.Object) []map[string]any {
	targets := []map[string]any{{"group": "gateway.networking.k8s.io", "kind": "Gateway", "name": "a"}}
	for _, k := range slices.SortedFunc(maps.Keys(objects), object.Key.Compare) {
		if k.Namespace == "default" && (k.Kind == object.HTTPRoute || k.Kind == "GRPCRoute") {
			targets = append(targets, map[string]any{"group": "gateway.networking.k8s.io", "kind": string(k.Kind), "name": k.Name})
		}
	}
	return targets
}
