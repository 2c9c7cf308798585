package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/routepolicy"
)

// serve ends a branch at its location's backend, for the clients that the rules admit.
func (x *run) serve(s state, access []accessRule) {
	filter, admitsAny := s.at.clientFilter(access)
	if !admitsAny {
		x.emit(s, x.direct(s, 403, ""))
		return
	}
	var r expansion.Rule
	var from *statement
	var err error
	if s.at.backend.Service != (key.Name{}) {
		r, from, err = x.forward(s)
	} else if r = x.direct(s, 404, ""); r.Traffic == nil {
		r.Policies = x.policies(s.at.ingress)
	}
	if err == nil {
		from, err = &statement{field: s.at.ingress.field("auth-url")}, x.authenticate(s, &r, filter)
	}
	switch {
	case err != nil:
		x.fail(s, from, err)
	case len(r.Backends) == 0:
		x.emit(s, r)
	default:
		x.split(s, r)
	}
}

// policies returns the policies of an Ingress, without settings.
func (x *run) policies(in *Ingress) expansion.Policies {
	p := expansion.Policies{Owner: in.name(), Options: routepolicy.Options{DecodedPaths: true, StatusOnly: true, ClearAuthorization: true, LimitStatus: 503}, Fields: map[string]string{}}
	if p.Owner != x.ingress.name() {
		return p
	}
	for setting, name := range map[string]string{
		"basic": "auth-secret", "external": "auth-url", "sessionCookie": "affinity", "loadBalancer": "upstream-hash-by",
		"backendTLS": "backend-protocol", "errorPages": "custom-http-errors",
	} {
		if _, has := in.object.Annotations[in.prefix()+name]; has {
			p.Fields[setting] = in.field(name)
		}
	}
	return p
}

// authenticate adds the checks of a location to its rule.
func (x *run) authenticate(s state, r *expansion.Rule, filter *configv1.ClientIPFilter) (err error) {
	in, spec := s.at.ingress, &configv1.AuthPolicySpec{ClientIP: filter}
	r.Public = s.at.skipsAuthentication() || in.auth != nil && in.auth.noGlobal && s.at.kind != fromSnippet
	if s.at.authenticates() {
		spec.Basic, r.Options.UserPerEntry = in.auth.basic, in.auth.userPerEntry
		r.Options.LenientUsers, r.Options.DenialCookies = true, in.auth.alwaysSetCookie
		spec.Satisfy = in.auth.satisfy
		r.Options.SecretNamespace = in.passwordNamespace
		if in.auth.external != nil {
			if spec.External, err = x.externalCheck(in, x.site.Host); hostVariable.MatchString(string(in.auth.external.URL)) {
				r.Variant = x.site.Host
			}
		}
	}
	if spec.Public = spec.ClientIP == nil && spec.Basic == nil && spec.External == nil; !spec.Public || r.Public {
		r.Auth = spec
	}
	x.checkWithoutCertificate(r)
	return err
}

// backendRule returns a rule with only the location's backend, and the settings for connecting to it.
func (x *run) backendRule(s state) expansion.Rule {
	in, b := s.at.ingress, s.at.backend
	if in.name() != x.ingress.name() {
		b.Field = ""
	}
	r := expansion.Rule{Backends: []expansion.Backend{b}, HTTP2: in.upstream.http2, Policies: x.policies(in)}
	r.Traffic = new(*in.traffic)
	r.Firewall = s.at.firewall()
	r.Upstream = in.upstream.connection
	r.Upstream.Mirror = x.mirror(s)
	if _, own := in.defaultBackend(); s.at.kind == fallsBack && !own { // the class's default backend speaks plain HTTP
		r.HTTP2, r.Traffic = false, &trafficv1.TrafficPolicySpec{}
		r.Upstream = expansion.Upstream{}
	} else if in.upstream.likeClient && !x.site.Secure {
		r.Traffic.BackendTLS = nil
		r.Upstream.TLS = nil
	} else if r.Upstream.TLS != nil && b.Field != "" && x.env.HasTLSPolicy(b) && x.env.Serves(b) {
		x.note(finding(report.ReasonBehaviorDiffers, r.Upstream.TLS.Field, 0, "the Secret is not used for Service %s, because its BackendTLSPolicy takes precedence", b.Service))
	}
	if spare, exists := x.errorBackend(in); exists && in.upstream.fallback != "" && !x.env.Serves(b) && x.env.Serves(spare) {
		r.Backends[0] = spare
	}
	return r
}

// forward returns the rule that sends requests to the location's backend, or an error and the statement at fault.
func (x *run) forward(s state) (expansion.Rule, *statement, error) {
	in := s.at.ingress
	r := x.backendRule(s)
	x.limitBody(s, &r)
	if timeout := s.blocks[0].timeout; timeout > 0 {
		r.Traffic.Timeouts = idleTimeout(timeout)
	}
	host, err := x.fixedText(s, in.upstream.host)
	if err != nil {
		return r, &statement{field: in.field("upstream-vhost")}, fmt.Errorf("the host %w", err)
	}
	s.forwarded = true
	r.Traffic.ErrorPages, r.Rewrite.Host, r.Options.Edits = x.errorPages(in), host, x.responseEdits(s)
	if x.usesCORSFilter(s) {
		r.CORS = &in.cors.CORS
	}
	r.Response = x.responseHeaders(s, 0)
	x.requestHeaders(s, &r)
	r.Rewrite.ForwardedHost = x.forwardsHost(s, &r)
	x.checkCookies(s, r.Request)
	x.describeOutage(s, &r)
	x.describePages(s, &r)
	err = x.rewritePath(s, &r)
	return r, s.cause, err
}

// rewritePath gives a rule the result of the branch's rewrites.
func (x *run) rewritePath(s state, r *expansion.Rule) error {
	if !s.rewritten {
		return nil
	}
	target := s.path
	if len(s.query) > 0 {
		target = target.then(constant("?")).then(s.query)
	}
	regex, template, withQuery, err := target.template()
	text, isConstant := target.constant()
	switch {
	case err != nil:
		return err
	case template == "" || template[0] != '/' && template[0] != '$':
		return errors.New("the target must start with /")
	case isConstant && len(s.query) == 0 && !s.dropsQuery && !strings.Contains(text, "#"):
		r.Rewrite.Path = route.PathChange{Kind: route.ReplacePath, Value: escapeURL(text)}
	default:
		r.Traffic.Rewrites = []trafficv1.Rewrite{{Pattern: regex, Path: strings.ReplaceAll(template, "#", "%23"), DropQuery: s.dropsQuery && !withQuery}}
		r.Fields["rewrites"] = x.fieldOf(s, s.cause.field)
	}
	return nil
}

// requestHeaders sets the headers that ingress-nginx sends to every backend, and then those of the snippets.
func (x *run) requestHeaders(s state, r *expansion.Rule) {
	var c changes
	in := s.at.ingress
	if !x.site.Portable {
		x.defaultHeaders(s, &c)
	}
	if x.site.Offloaded {
		c.set(forwardedProto, constant("https"))
	}
	var list []header
	for _, b := range x.contexts(s) {
		list = append(list, b.input...)
	}
	list = append(list, x.noCertificateHeaders()...)
	if in.prefixHeader != "" && in.rewrites(s.at.text) {
		list = append(list, header{name: "x-forwarded-prefix", value: in.prefixHeader, field: in.field("x-forwarded-prefix")})
	}
	repeated := map[string]bool{}
	for i, h := range slices.Concat(list, s.blocks[0].proxiedTo(r.HTTP2)) {
		v, _ := x.headerValue(s, h) // without a value, the client's own is removed
		text, isConstant := v.constant()
		switch {
		case h.name == "host" && h.hasVariable("proxy_host"):
			x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, h.field), 0, "$proxy_host is not a hostname, so the header Host is not changed"))
		case h.name == "host" && isConstant && text != x.site.Host:
			r.Rewrite.Host = cmp.Or(text, r.Rewrite.Host)
		case h.name == "host" && !isConstant && !(len(v) == 1 && v[0].isHeader(route.Authority)):
			x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, h.field), 0, "the header Host can have only a fixed value, so it is not changed"))
		case h.name == "host":
		case repeated[h.name]:
			c.add(h.name, v, nil)
		default:
			c.set(h.name, v)
		}
		repeated[h.name] = i >= len(list)
	}
	r.Request = c.HeaderChange
}

// defaultHeaders adds to the forwarding headers that every listener sets.
func (x *run) defaultHeaders(s state, c *changes) {
	client := value{{Part: route.Part{Kind: route.ClientAddress}}}
	c.set("x-real-ip", client)
	c.set("x-forwarded-scheme", x.clientScheme(s))
	c.set("x-scheme", x.clientScheme(s))
	c.remove("proxy")
	c.Computed = append(c.Computed, route.ComputedHeader{Name: "x-request-id", Value: fromHeader(hcm.OriginalRequestID).parts()})
	if x.site.Forwarded {
		c.set("x-forwarded-for", client)
	}
	if x.server.clients != nil {
		c.remove(hcm.ClientsHeader)
	}
}

// errorBackend returns the Service that supplies error pages.
func (x *run) errorBackend(in *Ingress) (expansion.Backend, bool) {
	if name := in.upstream.fallback; name != "" {
		return expansion.Backend{Service: key.Name{Namespace: in.object.Namespace, Name: name}, Weight: 1}, true
	}
	return in.class.DefaultBackend()
}

func (x *run) errorPages(in *Ingress) []trafficv1.ErrorPage {
	if len(in.errorCodes) == 0 {
		return nil
	}
	why := "neither the annotation default-backend nor the class names a Service for the pages"
	if b, exists := x.errorBackend(in); exists {
		port, missing := x.env.Port(b)
		if why = missing.Message; why == "" {
			return []trafficv1.ErrorPage{{Codes: in.errorCodes, BackendRef: new(backendRef(in, b.Service, port))}}
		}
	}
	if in.name() == x.ingress.name() {
		x.note(finding(report.ReasonBehaviorDiffers, in.field("custom-http-errors"), 0, "responses keep their own body, because %s", why))
	}
	return nil
}

// split shares the requests of a rule with the location's canary. A canary without endpoints gets none.
func (x *run) split(s state, r expansion.Rule) {
	c, exists := x.server.canaries[s.at.claim]
	if !exists || !x.env.Serves(c.backend) {
		x.emit(s, r)
		return
	}
	main := r.Backends[0]
	to := func(backends ...expansion.Backend) func(state) {
		return func(s state) {
			r.Backends = backends
			x.emit(s, r)
		}
	}
	only := func(chosen, other expansion.Backend) func(state) {
		if r.Traffic.SessionCookie == nil {
			return to(chosen)
		}
		other.Weight = 0 // it keeps its sessions, whose cookie precedes the choice
		return to(chosen, other)
	}
	var choose func(state, []choice)
	choose = func(s state, list []choice) {
		switch {
		case len(list) > 0 && list[0].canary:
			x.ifHeader(s, list[0].header, only(c.backend, main), func(s state) { choose(s, list[1:]) })
		case len(list) > 0:
			x.ifHeader(s, list[0].header, only(main, c.backend), func(s state) { choose(s, list[1:]) })
		default:
			weighted := []expansion.Backend{main, c.backend}
			weighted[0].Weight, weighted[1].Weight = c.total-c.weight, c.weight
			to(weighted...)(s)
		}
	}
	choose(s, c.choices)
}
