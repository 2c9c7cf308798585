package nginx

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// setCookie is the header that the client gets from an external check without any setting.
const setCookie = "set-cookie"

// isIdentityHeader reports whether a backend can get a header from an external check.
func isIdentityHeader(name string) bool {
	return plainHeader.MatchString(name) && !proxyHeader.MatchString(name)
}

// takesHeader reports whether the backend gets a header from an external check.
func takesHeader(check *configv1.ExternalAuth, name string) bool {
	return name == "cookie" && check.ReplaceCookies || slices.Contains(check.IdentityHeaders, configv1.AuthIdentityHeader(name))
}

// takeHeader gives the backend a header from an external check, in place of the client's.
func takeHeader(check *configv1.ExternalAuth, name string) {
	if name == "cookie" {
		check.ReplaceCookies = true
	} else if !takesHeader(check, name) {
		check.IdentityHeaders = append(check.IdentityHeaders, configv1.AuthIdentityHeader(name))
	}
}

// readIdentity reads auth_request_set, which copies a header from the response to the external check.
func (b *block) readIdentity(args []string, in context) error {
	name := variableName(args[0])
	source, isHeader := strings.CutPrefix(variableName(args[1]), "upstream_http_")
	switch source = headerName(source); {
	case in != inIngressLocation:
		return errors.New("it must be in a configuration-snippet, outside any location")
	case isReserved(name):
		return fmt.Errorf("%s belongs to nginx or its controller", args[0])
	case !strings.HasPrefix(args[1], "$") || !isHeader || !isIdentityHeader(source):
		return fmt.Errorf("%s is not a header that can be taken from the service", args[1])
	}
	b.identity = put(b.identity, name, source)
	return nil
}

// identityVariables maps the variables that the snippet's headers take from the external check to their sources, and
// adds those to the check. check may be nil. Conditions cannot use the variables, because they precede the check.
func (r *reader) identityVariables(check *configv1.ExternalAuth) (used map[string]string) {
	b := r.in.snippet
	if b == nil {
		return nil
	}
	all := map[string]string{"auth_cookie": setCookie}
	for i, name := range r.list("auth-response-headers") {
		all[fmt.Sprint("authheader", i)] = strings.ToLower(name)
	}
	maps.Copy(all, b.identity)
	for _, name := range key.Sorted(all, strings.Compare) {
		if !b.hasHeaderWith(name) {
			continue
		}
		source := all[name]
		used = put(used, name, source)
		if check == nil || source == setCookie || takesHeader(check, source) {
			continue
		}
		takeHeader(check, source)
		if !slices.ContainsFunc(b.proxied, func(h header) bool { return h.name == source }) {
			r.report(report.ReasonBehaviorDiffers, "configuration-snippet", "the backend also gets the header %s, which $%s comes from", source, name)
		}
	}
	return used
}

// hasHeaderWith reports whether the value of a header has a variable.
func (b *block) hasHeaderWith(variable string) bool {
	if b == nil {
		return false
	}
	for _, h := range slices.Concat(b.proxied, b.input, b.added, b.response) {
		if h.hasVariable(variable) {
			return true
		}
	}
	return slices.ContainsFunc(b.statements, func(s statement) bool { return s.body.hasHeaderWith(variable) })
}

// withIdentity sets the variables from the external check. Without a check they are empty, because the headers are
// then the client's own.
func (s state) withIdentity() state {
	in := s.at.ingress
	if len(in.identity) == 0 {
		return s
	}
	s.variables = maps.Clone(s.variables)
	for name, source := range in.identity {
		var v value
		if s.forwarded && s.at.authenticates() && in.auth.external != nil && source != setCookie {
			v = fromHeader(source)
		}
		s.variables = put(s.variables, name, v)
	}
	return s
}
