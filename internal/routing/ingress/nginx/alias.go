package nginx

import (
	"slices"

	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// aliases holds the server-alias of the oldest Ingress of a host that has one.
//
// They serve only the Ingresses of its namespace. The owner of an alias could otherwise choose the listener, the
// client certificate settings and the $host of an external check for the paths of others, and use their certificates.
type aliases struct {
	names     []string
	namespace string
	tls       bool // that Ingress decides their certificate
}

// aliasedHost returns the host to which the aliases of an Ingress belong.
func (in *Ingress) aliasedHost() string {
	if len(in.object.Spec.Rules) == 0 {
		return expansion.HostName("")
	}
	return expansion.HostName(in.object.Spec.Rules[0].Host)
}

func (s *Server) addAliases(in *Ingress, host string) {
	if names := in.settings().aliases; s.aliases == nil && len(names) > 0 && host == in.aliasedHost() {
		s.aliases = &aliases{names: names, namespace: in.object.Namespace, tls: len(in.object.Spec.TLS) > 0}
	}
}

// sharedWith returns the aliases that an Ingress has without an annotation of its own.
func (a *aliases) sharedWith(in *Ingress) []string {
	if a == nil || a.namespace != in.object.Namespace {
		return nil
	}
	return a.names
}

// hasAlias reports whether an alias of a server serves an Ingress.
func (in *Ingress) hasAlias(s *Server, alias string) bool {
	return slices.Contains(in.settings().aliases, alias) || slices.Contains(s.aliases.sharedWith(in), alias)
}

// sharedAliases returns the further hosts that another Ingress gives to one of this Ingress.
func (e *expander) sharedAliases(of expansion.Host) (hosts []expansion.Host) {
	shared := e.servers.Server(of.Name).aliases
	for _, alias := range shared.sharedWith(e.ingress) {
		if _, known := e.origins[alias]; known || e.servers.Server(alias) != nil {
			continue
		}
		h := e.addHost(alias, of.Name, of.Field)
		if shared.tls {
			h.TLS.Declared, h.TLS.Secrets = false, nil
		}
		hosts = append(hosts, h)
	}
	return hosts
}

// resolveAliases makes the later lookups of an alias find the server of its host, as an external check at $host needs.
func (e *expander) resolveAliases() {
	all := e.servers
	resolve := func(host string) string {
		if origin, known := e.origins[host]; known && !e.redirects[host] {
			return origin
		}
		return host
	}
	e.servers.Server = func(host string) *Server { return all.Server(resolve(host)) }
	e.servers.Locations = func(host string) Locations { return all.Locations(resolve(host)) }
}

// hidesOnAlias reports whether the site is an alias that the namespace of a location has not asked for.
func (x *run) hidesOnAlias(l *location) bool {
	return x.site.Host != x.origin && l.ingress.object.Namespace != x.ingress.object.Namespace && !l.ingress.hasAlias(x.server, x.site.Host)
}

// checkAliases reports the aliases that serve other paths than in ingress-nginx.
func (e *expander) checkAliases(host string) {
	in, server := e.ingress, e.servers.Server(host)
	if len(in.settings().aliases) == 0 || host != in.aliasedHost() {
		return
	}
	differs := func(format string, args ...any) {
		e.note(finding(report.ReasonBehaviorDiffers, in.field("server-alias"), 0, format, args...))
	}
	for _, alias := range in.settings().aliases {
		lacksAlias := func(l *location) bool { return !l.isChallenge() && !l.ingress.hasAlias(server, alias) }
		switch first := in.Hosts()[0]; {
		case e.servers.Server(alias) != nil: // a host precedes an alias
		case !slices.Contains(server.aliases.names, alias):
			differs("ingress-nginx ignores the alias %s, because an older Ingress of host %s has others; it serves only this Ingress", alias, host)
		case slices.ContainsFunc(e.servers.Locations(host), lacksAlias):
			differs("the aliases do not serve the Ingresses of host %s in other namespaces; add the annotation to each of them", host)
		case first != host:
			differs("the aliases serve host %s of the first rule, but ingress-nginx takes the hosts in alphabetical order; move %s first", host, first)
		}
	}
}
