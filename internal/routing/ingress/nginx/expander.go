package nginx

import (
	"cmp"
	"strings"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// Servers looks up the other Ingresses of a Gateway by host. Both functions return nil for a host without any.
type Servers struct {
	Server    func(host string) *Server
	Locations func(host string) Locations
}

// expander implements [expansion.Expander].
type expander struct {
	ingress *Ingress
	env     expansion.Env
	servers Servers

	hosts     []expansion.Host
	origins   map[string]string // the host whose server each host has
	redirects map[string]bool   // the hosts that only redirect to their origin
	denied    map[string]bool   // by origin
	patterns  patterns
	findings  []condition.Problem
	reported  map[condition.Problem]bool
	// budget is the number of steps that the snippets may still take. Conditions multiply the rules of a location.
	budget int
}

// The limits on the work for snippets. A rule counts as many steps.
const (
	maxSteps     = 200_000
	stepsPerRule = 50
)

// NewExpander returns the expander of an Ingress.
func NewExpander(in *Ingress, env expansion.Env, servers Servers) expansion.Expander {
	e := &expander{
		ingress: in, env: env, servers: servers, origins: map[string]string{}, redirects: map[string]bool{}, denied: map[string]bool{},
		patterns: patterns{}, findings: in.problems(), reported: map[condition.Problem]bool{}, budget: maxSteps,
	}
	e.hosts = e.findHosts()
	if size := in.upstream.headersKiB; size > 0 && size > env.ResponseHeadersKiB() {
		e.note(finding(report.ReasonBehaviorDiffers, in.field("proxy-buffer-size"), 0,
			"responses with more than %d KiB of headers fail; set clients.maxHeadersKiB to %d in the GatewayParameters", env.ResponseHeadersKiB(), size))
	}
	return e
}

func (e *expander) Hosts() []expansion.Host { return e.hosts }

func (e *expander) Findings() []condition.Problem { return e.findings }

func (e *expander) note(p condition.Problem) {
	if !e.reported[p] {
		e.reported[p], e.findings = true, append(e.findings, p)
	}
}

func (e *expander) ignored(field, format string, args ...any) {
	e.note(finding(report.ReasonSettingIgnored, field, 0, format, args...))
}

// deny makes the Ingress's paths on a host answer 503.
func (e *expander) deny(host, field, format string, args ...any) {
	e.denied[host] = true
	e.note(finding(report.ReasonUnsupportedSetting, field, 0, format+", so the paths of host %s answer 503", append(args, host)...))
}

// own returns the locations of the Ingress on a host.
func (e *expander) own(host string) Locations {
	return e.ingress.locations(host, e.servers.Server(host))
}

func (e *expander) Rules(at expansion.Site) (rules []expansion.Rule) {
	origin := e.origins[at.Host]
	if e.redirects[at.Host] {
		return e.wwwRedirect(at, origin)
	}
	x := &run{expander: e, site: at, origin: origin, server: e.servers.Server(origin)}
	e.checkPaths(origin, x.server)
	for _, l := range e.own(origin) {
		if l.problem != nil {
			e.note(finding(report.ReasonUnsupportedSetting, expansion.FieldOf(l.name)+".path", 0, "%v, so the paths that match %s answer 503", l.problem, l.match.Value))
		}
		rules = append(rules, x.healthCheck(l)...)
		rules = append(rules, x.expand(l)...)
	}
	return rules
}

// checkPaths reports the paths that receive no requests.
func (e *expander) checkPaths(host string, s *Server) {
	for p := range e.ingress.paths(host) {
		field := expansion.FieldOf(p.name)
		switch owner, contested := s.contested[p.claim]; {
		case !p.isService:
			e.ignored(field+".backend.resource", "only Services are supported, so the path is skipped")
		case contested && owner != e.ingress.name():
			by := "an Ingress in another namespace" // its name may be confidential
			if owner.Namespace == e.ingress.object.Namespace {
				by = "Ingress " + owner.String()
			}
			e.ignored(field, "the path receives no requests, because %s has it too and takes precedence", by)
		case !s.regex && strings.ContainsAny(p.text, "*(["):
			e.ignored(field+".path", "%q is compared literally; set the annotation use-regex if it is a regular expression", p.text)
		}
	}
}

// checkCanary reports the paths of a canary that receive no requests.
func (e *expander) checkCanary() {
	in := e.ingress
	for _, host := range in.Hosts() {
		server := cmp.Or(e.servers.Server(host), &Server{})
		for p := range in.canaryPaths(host) {
			switch paired, exists := server.canaries[p.claim]; {
			case in.denied:
			case !exists:
				e.ignored(expansion.FieldOf(p.name), "the canary receives no requests, because no other Ingress has this host, path and path type")
			case paired.owner != in.name():
				e.ignored(expansion.FieldOf(p.name), "the canary receives no requests, because the path has an older canary")
			case !e.env.Serves(p.backend):
				e.ignored(p.backend.Field, "the canary receives no requests while Service %s lacks the port or its endpoints", p.backend.Service)
			}
		}
	}
}
