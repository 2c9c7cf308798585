//go:build component

package auth_test

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/internal/model/object"
)

// attachedPolicy returns a policy for a target of the form <kind>/<name>[/<section>].
func attachedPolicy(kind, name, target, fields string) string {
	ref := "group: gateway.networking.k8s.io"
	for i, part := range strings.Split(target, "/") {
		ref += fmt.Sprintf(", %s: %s", []string{"kind", "name", "sectionName"}[i], part)
	}
	return fmt.Sprintf("{apiVersion: config.aether.io/v1, kind: %s, metadata: {name: %s}, spec: {targetRefs: [{%s}], %s}}", kind, name, ref, fields)
}

// twoRules returns a route for the host <name>.test. Its rule "inner" matches /inner, and another rule the rest.
func twoRules(name string) string {
	return strings.Replace(route(name, "/"), "rules: [", "rules: [{name: inner, matches: [{path: {value: /inner}}], backendRefs: [{name: shop, port: 80}]}, ", 1)
}

// The less specific policies target a route, so that the cases can share one Gateway.
func TestPrecedence(t *testing.T) {
	r, login := newRig(t), newIssuer(t, "login")
	r.apply(t, service(t, "gate", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if name := req.URL.Path[1:]; req.Header.Get("X-Deny-"+name) != "" {
			w.Header().Set("X-Denied-By", name)
			w.WriteHeader(http.StatusTeapot)
		}
	})))
	token := func(name string) string {
		return fmt.Sprintf(`jwt: {fromHeader: X-%[1]s, providers: [{issuer: login, keys: {inline: '%[2]s'}}], requiredClaims: [{claim: role, values: [%[1]s]}]}`, name, login.keys(t))
	}
	external := func(name string) string {
		return fmt.Sprintf(`external: {protocol: HTTP, backendRef: {name: gate, port: 80}, path: /%[1]s, requestHeaders: [X-Deny-%[1]s]}`, name)
	}
	outer := "clientIP: {deny: [192.0.2.1/32]}, " + token("outer") + ", " + external("outer")
	inner := "clientIP: {deny: [192.0.2.2/32]}, " + token("inner") + ", " + external("inner")
	nested := func(name, outer, inner string) string {
		return strings.Join([]string{
			twoRules(name), attachedPolicy("AuthPolicy", name, "HTTPRoute/"+name, outer), attachedPolicy("AuthPolicy", name+"-inner", "HTTPRoute/"+name+"/inner", inner),
		}, "\n---\n")
	}
	noRole := login.token(t, nil)
	valid := func(changes headers) headers {
		h := headers{"X-Outer": login.token(t, claims{"role": "outer"}), "X-Inner": login.token(t, claims{"role": "inner"})}
		maps.Copy(h, changes)
		return h
	}

	t.Run("all checks of both policies run in order", func(t *testing.T) {
		r.apply(t, nested("both", "binding: true, "+outer, inner), nested("limited", "binding: true, "+outer, inner),
			attachedPolicy("TrafficPolicy", "limited", "HTTPRoute/limited", `rateLimits: [{requests: 100, unit: Hour, per: ClientAddress}, {requests: 1, unit: Hour}]`))
		for _, url := range []string{"http://both.test/inner", "http://BOTH.test/inner", "http://limited.test/inner"} {
			r.expect(t, 200, url, valid(nil))
			h := valid(nil)
			for _, fault := range []struct { // from the last check to the first; the faults accumulate
				header, value string
				status        int
				service       string
			}{
				{"X-Deny-Inner", "1", 418, "inner"},
				{"X-Inner", noRole, 403, ""},
				{"X-Inner", "bad", 401, ""},
				{"X-Forwarded-For", "192.0.2.2", 403, ""},
				{"X-Deny-Outer", "1", 418, "outer"},
				{"X-Outer", noRole, 403, ""},
				{"X-Outer", "bad", 401, ""},
				{"X-Forwarded-For", "192.0.2.1", 403, ""},
			} {
				h[fault.header] = fault.value
				if got := r.expect(t, fault.status, url, h).header.Get("X-Denied-By"); got != fault.service {
					t.Errorf("%s with %s: denied by service %q, want %q", url, fault.header, got, fault.service)
				}
			}
		}
		r.expect(t, 429, "http://limited.test/inner", valid(nil))
		r.expect(t, 429, "http://limited.test/", valid(nil))
		r.expect(t, 404, "http://both.test/INNER", valid(nil))
	})
	t.Run("both policies check a password", func(t *testing.T) {
		const hash = "$apr1$abcdefgh$nnD0eeM.fUjHm/8Cu1ab.." // of "example"; the auth service checks such hashes
		users := func(name string) string {
			return secret(name, ".htpasswd", fmt.Sprintf("ann:%s\n%s:%[1]s", hash, name))
		}
		checks := func(name string) string { return "basic: {secretRef: {name: " + name + "}}, " + external(name) }
		r.apply(t, users("outer"), users("inner"), nested("passwords", "binding: true, "+checks("outer"), checks("inner")))
		for range 2 { // the second round uses cached decisions
			r.expect(t, 200, "http://passwords.test/", basic("outer:example"))
			r.expect(t, 200, "http://passwords.test/inner", basic("ann:example"))
			r.expect(t, 401, "http://passwords.test/inner", basic("outer:example"))
			r.expect(t, 401, "http://passwords.test/inner", basic("inner:example"))
			for _, name := range []string{"X-Deny-Outer", "X-Deny-Inner"} {
				h := basic("ann:example")
				h[name] = "1"
				r.expect(t, 418, "http://passwords.test/inner", h)
			}
		}
	})
	t.Run("a merged policy keeps the other settings", func(t *testing.T) {
		r.apply(t, nested("token", outer, "merge: true, "+token("inner")), nested("check", outer, "merge: true, "+external("inner")))
		r.expect(t, 200, "http://token.test/inner", valid(headers{"X-Outer": "bad"}))
		r.expect(t, 403, "http://token.test/inner", valid(headers{"X-Forwarded-For": "192.0.2.1"}))
		r.expect(t, 403, "http://token.test/inner", valid(headers{"X-Inner": noRole, "X-Deny-Outer": "1"}))
		r.expect(t, 418, "http://token.test/inner", valid(headers{"X-Deny-Outer": "1"}))
		r.expect(t, 403, "http://token.test/", valid(headers{"X-Outer": noRole}))
		r.expect(t, 200, "http://check.test/inner", valid(headers{"X-Deny-Outer": "1"}))
		r.expect(t, 403, "http://check.test/inner", valid(headers{"X-Outer": noRole}))
		r.expect(t, 418, "http://check.test/inner", valid(headers{"X-Deny-Inner": "1"}))
		r.expect(t, 418, "http://check.test/", valid(headers{"X-Deny-Outer": "1"}))
	})
	t.Run("an unusable policy closes the rules that depend on it", func(t *testing.T) {
		const broken = "basic: {secretRef: {name: missing}}"
		r.apply(t, nested("bound", "binding: true, "+broken, "public: true"), nested("merged", broken, "merge: true, "+token("inner")), nested("replaced", broken, token("inner")))
		r.expect(t, 500, "http://bound.test/inner", valid(nil))
		r.expect(t, 500, "http://merged.test/inner", valid(nil))
		r.expect(t, 200, "http://replaced.test/inner", valid(nil))
	})
	t.Run("too many checks close only their rule", func(t *testing.T) {
		manifests := []string{nested("many", "binding: true, "+external("0"), external("inner"))}
		for i := 1; i < 6; i++ {
			manifests = append(manifests, attachedPolicy("AuthPolicy", fmt.Sprint("many-", i), "HTTPRoute/many", "binding: true, "+external(fmt.Sprint(i))))
		}
		r.apply(t, manifests...)
		r.expect(t, 500, "http://many.test/inner", nil)
		r.expect(t, 200, "http://many.test/", nil)
		for i := range 6 {
			r.expect(t, 418, "http://many.test/", headers{fmt.Sprint("X-Deny-", i): "1"})
		}
		r.update(t, object.Change{Key: object.Key{Kind: object.AuthPolicy, Namespace: "default", Name: "many"}})
		r.expect(t, 200, "http://many.test/inner", nil)
	})
}
