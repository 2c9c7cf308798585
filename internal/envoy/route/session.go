package route

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	sessionv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/stateful_session/v3"
	cookiev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/stateful_session/cookie/v3"
	headerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/stateful_session/header/v3"
	httpv3 "github.com/envoyproxy/go-control-plane/envoy/type/http/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/routename"
)

// Session sends the requests of a client to one endpoint. The client holds two tokens. Envoy's filter
// issues the first, which names an endpoint and has an effect only within one cluster. The second holds a
// [Backend.Pin], and selects an extra route to that backend regardless of the weights.
type Session struct {
	Name   string        // the first token's name; the second token's name has the suffix "-backend"
	Header bool          // the tokens are headers instead of cookies, and Name is in lower case
	Path   string        // path of the cookies, the same for all routes that share the session; empty means "/"
	MaxAge time.Duration // lifetime of the cookies, rounded up to seconds; 0 keeps them until the browser closes

	Domain   string // of the cookies; empty means only the request's host
	SameSite string // empty means Lax
	Secure   bool   // set the attribute even on an HTTP listener
}

func (s Session) pinName() string { return s.Name + "-backend" }

func (s Session) check() error {
	if s.Header {
		return HeaderChange{Set: []Header{{Name: s.Name}}}.check()
	}
	if err := check.Token(s.Name); err != nil {
		return check.Within(fmt.Sprintf("cookie %q", s.Name), err)
	}
	if s.Path != "" && !validCookiePath.MatchString(s.Path) {
		return check.Invalid(fmt.Sprintf("cookie path %q", s.Path), "must start with / and contain only visible ASCII characters other than ;")
	}
	if s.Domain != "" && checkExactHost(s.Domain) != nil {
		return check.Invalid(fmt.Sprintf("cookie domain %q", s.Domain), "must be a hostname")
	}
	if !slices.Contains([]string{"", "Lax", "Strict", "None"}, s.SameSite) {
		return check.Invalid(fmt.Sprintf("SameSite %q", s.SameSite), "must be Lax, Strict or None")
	}
	return check.Within("lifetime", checkTimeout(s.MaxAge))
}

// validCookiePath matches the Path attributes that a request can match (RFC 6265, sections 4.1.1 and 5.2.4).
var validCookiePath = regexp.MustCompile(`^/[\x21-\x3a\x3c-\x7e]*$`)

// plainPath matches the paths that need no escaping in a cookie, and that have only one spelling.
var plainPath = regexp.MustCompile(`^/[A-Za-z0-9._~/-]*$`)

// CookiePath returns a cookie path that covers all requests that p matches.
func (p PathMatch) CookiePath() string {
	switch {
	case p.Kind == PathRegex || !plainPath.MatchString(p.Value):
		return "/"
	case p.Kind == PathPrefix:
		return cmp.Or(strings.TrimRight(p.Value, "/"), "/")
	}
	return p.Value
}

// cookie returns the settings of both cookies. Envoy adds HttpOnly. SameSite=Strict would replace the session
// whenever a user follows a link from another site.
func (r Route) cookie(vhost Host) *httpv3.Cookie {
	m := &httpv3.Cookie{
		Name: r.Session.Name, Path: cmp.Or(r.Session.Path, "/"),
		Ttl:        durationpb.New((r.Session.MaxAge + time.Second - 1).Truncate(time.Second)),
		Attributes: []*httpv3.CookieAttribute{{Name: "SameSite", Value: cmp.Or(r.Session.SameSite, "Lax")}},
	}
	if r.Session.Domain != "" {
		m.Attributes = append(m.Attributes, &httpv3.CookieAttribute{Name: "Domain", Value: r.Session.Domain})
	}
	if vhost.Secure || r.Session.Secure || r.Session.SameSite == "None" { // browsers reject None without Secure
		m.Attributes = append(m.Attributes, &httpv3.CookieAttribute{Name: "Secure"})
	}
	return m
}

// pinHeader returns the response header that issues the token for a backend.
func (r Route) pinHeader(pin string, vhost Host) Header {
	if r.Session.Header {
		return Header{Name: r.Session.pinName(), Value: pin}
	}
	cookie, parts := r.cookie(vhost), []string{r.Session.pinName() + "=" + pin}
	if seconds := cookie.GetTtl().GetSeconds(); seconds > 0 {
		parts = append(parts, "Max-Age="+strconv.FormatInt(seconds, 10))
	}
	parts = append(parts, "Path="+cookie.GetPath())
	for _, a := range cookie.GetAttributes() {
		parts = append(parts, strings.TrimSuffix(a.GetName()+"="+a.GetValue(), "="))
	}
	return Header{Name: "set-cookie", Value: strings.Join(append(parts, "HttpOnly"), "; ")}
}

// sessionShares returns a share for the existing sessions of each backend, followed by the shares for new
// sessions, whose responses issue the token.
func (r Route) sessionShares(vhost Host) []share {
	var list []share
	fresh := r
	fresh.Backends = slices.Clone(r.Backends)
	for i, b := range r.Backends {
		if b.Pin == "" || b.Cluster == "" || b.Redirect != nil {
			continue
		}
		pinned := r.forBackend(i)
		pinned.Name += routename.Session
		pinned.Backends[0].Weight = 1
		list = append(list, share{Route: pinned, below: Million, pin: b.Pin})
		fresh.Backends[i].Response.Add = append(slices.Clip(b.Response.Add), r.pinHeader(b.Pin, vhost))
	}
	return fresh.appendShares(list)
}

// matchPin restricts m to requests whose token holds the pin.
func (s Session) matchPin(m *routev3.RouteMatch, pin string) {
	if s.Header {
		m.Headers = append(m.Headers, matchHeader(s.pinName(), wire.String(pin, false)))
		return
	}
	m.Cookies = []*routev3.CookieMatcher{{Name: s.pinName(), StringMatch: wire.String(pin, false)}}
}

// applySession enables the session filter on a route that forwards to a backend.
func (r Route) applySession(p *wire.Packer, m *routev3.Route, vhost Host) {
	s := r.Session
	if s == nil {
		return
	}
	name, state := "envoy.http.stateful_session.header", wire.Message(&headerv3.HeaderBasedSessionState{Name: s.Name})
	if !s.Header {
		name, state = "envoy.http.stateful_session.cookie", &cookiev3.CookieBasedSessionState{Cookie: r.cookie(vhost)}
	}
	wire.ConfigureFilter(m, hcm.SessionFilter, p.Pack(&sessionv3.StatefulSessionPerRoute{
		Override: &sessionv3.StatefulSessionPerRoute_StatefulSession{StatefulSession: &sessionv3.StatefulSession{SessionState: p.Extension(name, state)}},
	}))
}
