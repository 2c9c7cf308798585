package nginx

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// The headers that describe a client's certificate.
const (
	verifyHeader      = "ssl-client-verify"
	subjectHeader     = "ssl-client-subject-dn"
	issuerHeader      = "ssl-client-issuer-dn"
	certificateHeader = "ssl-client-cert"
)

// clients holds the client certificate settings of a host.
type clients struct {
	expansion.Clients
	invalid   bool
	mode      string // on, optional or optional_no_ca
	subject   string // a regex for the whole subject, if any
	errorPage string
}

func (r *reader) readHost() {
	h := hostSettings{
		snippet: r.snippet("server-snippet", r.text("server-snippet"), true), appRoot: r.text("app-root"), clients: r.clients(),
		passthrough: r.flag("ssl-passthrough", false), www: r.flag("from-to-www-redirect", false), verifyOff: r.verifyOff(),
	}
	if h.appRoot != "" && (!strings.HasPrefix(h.appRoot, "/") || strings.ContainsAny(h.appRoot, " \t\r\n")) {
		r.differs("app-root", "%q is not a path, so requests for / are not redirected", h.appRoot)
		h.appRoot = ""
	}
	for alias := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(r.text("server-alias"), ",", " "))) {
		if len(validation.IsDNS1123Subdomain(strings.TrimPrefix(alias, "*."))) == 0 {
			h.aliases = append(h.aliases, alias)
		} else {
			r.differs("server-alias", "%q is not a hostname, so it is not served", alias)
		}
	}
	if h.passthrough && (len(r.in.access) > 0 || r.in.auth.checks() > 0 || h.clients != nil || r.in.snippet.restricts() || h.snippet.restricts()) {
		r.deny("ssl-passthrough", "the proxy cannot check connections that it passes through; remove this annotation or those that restrict access")
	}
	if h.passthrough = h.passthrough && !r.in.denied; !reflect.ValueOf(h).IsZero() {
		r.in.host = &h
	}
}

// clients returns nil if the Ingress asks for no client certificates.
func (r *reader) clients() *clients {
	secret, mode := r.text("auth-tls-secret"), strings.ToLower(r.text("auth-tls-verify-client"))
	if mode == "off" || mode == "" && secret == "" {
		return nil
	}
	const maxDepth = 100
	findings := len(r.in.findings)
	c := &clients{mode: cmp.Or(mode, "on"), errorPage: r.text("auth-tls-error-page")}
	if mode == "true" { // a chart makes this of an unquoted on
		c.mode = "on"
	}
	if !slices.Contains([]string{"on", "optional", "optional_no_ca"}, c.mode) {
		r.deny("auth-tls-verify-client", "%q is not on, off, optional or optional_no_ca", mode)
	}
	c.CA, _ = r.reference("auth-tls-secret", object.Secret) // a finding makes c invalid
	if regex := r.text("auth-tls-match-cn"); regex != "" {
		if c.subject = whole(regex, false); check.Regex(c.subject) != nil {
			r.deny("auth-tls-match-cn", "%q is not a regular expression in the syntax of RE2", regex)
		}
	}
	c.MaxDepth = uint32(r.number("auth-tls-verify-depth", 1, maxDepth)) + 1 // nginx does not count the root
	c.Headers = []hcm.CertificateHeader{
		{Name: verifyHeader, Detail: "Result"}, {Name: subjectHeader, Detail: "Subject", Always: true}, {Name: issuerHeader, Detail: "Issuer", Always: true},
	}
	if r.flag("auth-tls-pass-certificate-to-upstream", false) {
		c.Headers = append(c.Headers, hcm.CertificateHeader{Name: certificateHeader, Detail: "Certificate"})
	}
	c.Label, c.Field, c.invalid = fmt.Sprintf("%s/%d", c.CA, c.MaxDepth), r.field("auth-tls-secret"), len(r.in.findings) > findings
	return c
}

// findHosts returns the hosts of the rules, then the aliases that no Ingress has as its own host. A canary has none.
func (e *expander) findHosts() (hosts []expansion.Host) {
	in := e.ingress
	if in.canary != nil {
		e.checkCanary()
		return nil
	}
	add := func(name, origin, field string) {
		if _, known := e.origins[name]; !known {
			hosts = append(hosts, e.addHost(name, origin, field))
		}
	}
	for i, r := range in.object.Spec.Rules {
		add(expansion.HostName(r.Host), expansion.HostName(r.Host), fmt.Sprintf("spec.rules[%d].host", i))
	}
	if len(hosts) == 0 && in.object.Spec.DefaultBackend != nil {
		add(hostname.Any, hostname.Any, "spec.defaultBackend")
	}
	own := slices.Clone(hosts)
	for _, h := range own {
		e.checkHostSettings(h.Name)
		e.checkPlainHTTP(h.Name)
		e.checkVerifyOff(h.Name)
		e.checkAliases(h.Name)
	}
	for _, alias := range in.settings().aliases {
		if len(own) > 0 && e.servers.Server(alias) == nil {
			add(alias, own[0].Name, in.field("server-alias"))
		}
	}
	for _, h := range own {
		hosts = append(hosts, e.sharedAliases(h)...)
		other, hasWWW := strings.CutPrefix(h.Name, "www.")
		if !hasWWW {
			other = "www." + h.Name
		}
		if _, known := e.origins[other]; in.settings().www && !known && !hostname.IsWildcard(h.Name) && e.servers.Server(other) == nil {
			add(other, h.Name, in.field("from-to-www-redirect"))
			e.redirects[other] = true
		}
	}
	e.resolveAliases()
	return hosts
}

// addHost records that a host has the server of origin.
func (e *expander) addHost(name, origin, field string) expansion.Host {
	e.origins[name] = origin
	return expansion.Host{Name: name, Field: field, Final: !hostname.IsWildcard(name), TLS: e.tls(name, origin)}
}

// tls returns the settings of a host. origin is the host whose server it has.
func (e *expander) tls(host, origin string) (out expansion.TLS) {
	in, server := e.ingress, e.servers.Server(origin)
	if host == hostname.Any {
		return out
	}
	out.Declared = len(in.object.Spec.TLS) > 0
	var unlisted []expansion.Secret
	for i, entry := range in.object.Spec.TLS {
		s := expansion.Secret{Name: key.Name{Namespace: in.object.Namespace, Name: entry.SecretName}, Field: fmt.Sprintf("spec.tls[%d].secretName", i)}
		switch s.Listed = slices.ContainsFunc(entry.Hosts, func(name string) bool { return strings.EqualFold(name, host) }); {
		case entry.SecretName == "":
		case s.Listed:
			out.Secrets = append(out.Secrets, s)
		default:
			s.Listed = slices.ContainsFunc(entry.Hosts, func(name string) bool { return expansion.Covers(name, host) })
			unlisted = append(unlisted, s)
		}
	}
	out.Secrets = append(out.Secrets, unlisted...)
	if c := server.clients; c != nil && !c.invalid && e.env.CAProblem(c.CA) == "" {
		out.Clients = c.Clients
	}
	if in.settings().passthrough && server.clients == nil {
		if i := slices.IndexFunc(e.own(origin), func(l *location) bool { return l.kind == forwards && l.text == "/" }); i >= 0 {
			out.Passthrough = e.own(origin)[i].backend
		} else {
			e.ignored(in.field("ssl-passthrough"), "host %s has no path / in this Ingress, so its connections are not passed through", host)
		}
	}
	return out
}

// checkHostSettings reports the host-wide settings that an older Ingress has decided, or that cannot apply.
func (e *expander) checkHostSettings(host string) {
	in, own, server := e.ingress, e.ingress.settings(), e.servers.Server(host)
	const lost = "an older Ingress sets another value for host %s, which takes precedence"
	if own.snippet != nil && own.snippet.text != server.snippet.text {
		e.ignored(in.field("server-snippet"), lost, host)
	}
	if own.clients != nil && !reflect.DeepEqual(own.clients, server.clients) {
		e.ignored(in.field("auth-tls-secret"), lost, host)
	}
	switch c := server.clients; {
	case c == nil:
	case host == hostname.Any:
		e.deny(host, in.field("auth-tls-secret"), "client certificates need a rule with a host")
	case c.invalid && reflect.DeepEqual(own.clients, c): // it has been reported
		e.denied[host] = true
	case c.invalid:
		e.deny(host, "spec.rules", "another Ingress has invalid client certificate settings for it")
	case e.env.CAProblem(c.CA) != "":
		if own.clients == nil {
			e.deny(host, "spec.rules", "the CA certificates that another Ingress sets for it are unusable")
		} else {
			e.deny(host, c.Field, "Secret %s %s", c.CA, e.env.CAProblem(c.CA))
		}
	}
	if server.snippet != nil && server.snippet.unsupported && server.snippetOwner != in.name() {
		e.deny(host, "spec.rules", "another Ingress has an unsupported server-snippet for it")
	}
}

// checkPlainHTTP reports a redirect to HTTPS that only the client certificate settings of a host cause.
func (e *expander) checkPlainHTTP(host string) {
	in, server := e.ingress, e.servers.Server(host)
	if server.clients == nil || e.denied[host] || in.toHTTPS.applies(server) {
		return
	}
	field := "spec.rules"
	if in.settings().clients != nil {
		field = in.field("auth-tls-secret")
	}
	if slices.ContainsFunc(e.own(host), func(l *location) bool { return !l.isChallenge() }) {
		e.note(finding(report.ReasonBehaviorDiffers, field, 0,
			"plain HTTP gets 308, because host %s asks for client certificates; set force-ssl-redirect to get the same from ingress-nginx", host))
	}
}
