package auth

import (
	"maps"
	"slices"
	"strings"

	basicv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/basic_auth/v3"

	"aether.io/aether/internal/envoy/wire"
)

// expressible reports whether Envoy's own filters have a counterpart for every setting.
func (a Authentication) expressible() bool {
	switch {
	case a.APIKey != nil: // Envoy's filter would need the keys in the route configuration.
		return false
	case a.Basic != nil:
		salted := func(hash string) bool { return !strings.HasPrefix(hash, "{SHA}") }
		return !a.Basic.RemoveAuthorization && !a.Basic.AllowPreflights && !slices.ContainsFunc(slices.Collect(maps.Values(a.Basic.Users)), salted)
	case a.Login != nil:
		l := a.Login
		return a.Token == nil && l.LoginOptions == LoginOptions{} && len(l.Parameters) == 0 && l.TokenEndpoint.Cluster != "" && l.idToken().expressible()
	}
	return a.Token == nil || a.Token.expressible()
}

func (t Token) expressible() bool {
	unreachable := func(p Provider) bool {
		return p.Discovery != Discovery{} || p.Keys.Local == "" && p.Keys.Remote.Cluster == ""
	}
	joins := func(h ClaimHeader) bool { return h.Join }
	hasPatterns := func(c RequiredClaim) bool { return c.Match != "" }
	return !t.AllowPreflights && !slices.ContainsFunc(t.Providers, unreachable) && !slices.ContainsFunc(t.Headers, joins) &&
		!slices.ContainsFunc(t.Required, hasPatterns)
}

// callsProvider reports whether keys or tokens are fetched. Envoy's own filters lose them with each change of a
// route scope, and cannot share a request for them.
func (a Authentication) callsProvider() bool {
	return a.Login != nil || a.Token != nil && slices.ContainsFunc(a.Token.Providers, func(p Provider) bool { return p.Keys.Local == "" })
}

// builtInAuthentication returns Envoy's own filters for an authentication that is expressible.
func (b *builder) builtInAuthentication() (f filters) {
	token := b.policy.Token
	switch {
	case b.policy.Basic != nil:
		return filters{authenticate: []wire.Message{normalizeScheme(), b.policy.Basic.filter()}}
	case b.policy.Login != nil:
		f.login, token = []wire.Message{b.fallbackLogin(b.policy.Login)}, b.policy.Login.idToken()
	case token == nil:
		return filters{}
	case token.Cookie != "":
		f.authenticate = []wire.Message{singleCookie(&b.Packer, token.Cookie)}
	case token.Header == "": // the whole value of another header is verified
		f.authenticate = []wire.Message{normalizeScheme(), singleBearer(&b.Packer)}
	}
	f.authenticate = append(f.authenticate, token.filter())
	if len(token.Required) > 0 { // in a later stage than the token, whose filter pauses while it fetches keys
		f.claims = []wire.Message{token.claimFilter()}
	}
	return f
}

func (b Basic) filter() *basicv3.BasicAuth {
	var users []byte
	for _, name := range slices.Sorted(maps.Keys(b.Users)) {
		users = append(users, name+":"+b.Users[name]+"\n"...)
	}
	return &basicv3.BasicAuth{Users: wire.Bytes(users), Realm: b.Realm, ForwardUsernameHeader: b.UserHeader}
}
