package trace

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/table"
)

// traceHTTP follows a request on a connection that an HTTP or HTTPS port has accepted.
func (a *attempt) traceHTTP() error {
	r, settings := a.request, a.gateway.HTTP
	settings.Port = r.port
	received := simulate.Receive(settings, r.http)
	a.Request.Method, a.Request.Host, a.Request.Path = received.Method, r.host, received.Path
	l := a.listener
	if !r.isHTTP() {
		a.note("the listener serves HTTPS, so the trace shows the request GET /")
	}
	a.applyIngressTLS(&received)
	a.addNormalizationNotes(received)
	if received.Rejected != "" {
		a.respond(400, received.Rejected)
		return nil
	}
	if a.refuseUnverified(received) {
		return nil
	}
	protocol := strings.Join(received.Values("upgrade"), ",")
	if settings.AnyUpgrade && len(received.Values("connection")) > 0 && !settings.AdmitsUpgrade(protocol) {
		a.respond(403, fmt.Sprintf("an upgrade to %s could let clients bypass routes", protocol))
		return nil
	}
	if settings.DestinationPort && !received.Secure {
		a.note("a PROXY header with the destination port 443 would make the request count as HTTPS")
	}
	if l == nil {
		a.respondUnrouted(fmt.Sprintf("no listener on port %d serves the host %s", r.port, r.host))
		return nil
	}
	found := a.view.Lookup(l.Table, r.host)
	if found.Misdirected {
		a.respond(421, fmt.Sprintf("the TLS server name selects listener %s, but the host %s belongs to another listener", l.Name, r.host))
		return nil
	}
	a.tried, a.triedHosts = map[matchID]bool{}, map[string]bool{}
	a.triedIngresses, a.triedFields = map[object.Key]bool{}, map[ingressField]bool{}
	if len(found.Entries) == 0 {
		a.respondUnrouted(fmt.Sprintf("listener %s has no route for the host %s", l.Name, r.host))
		return nil
	}
	a.respondUnrouted("no rule matches the request")
	return a.selectRule(found.Entries, received)
}

// respond sets the only outcome to a response from the proxy.
func (a *attempt) respond(status uint32, message string) {
	a.Outcomes = []Outcome{{Percent: 100, Status: status, GRPCStatus: a.request.http.GRPCStatus(status), Message: message}}
}

// respondUnrouted sets the outcome of a request that no rule matches.
func (a *attempt) respondUnrouted(why string) {
	if a.gateway.HTTP.AnswersHealthCheck(a.request.http.Authority, a.Request.Path) {
		a.respond(200, "the Gateway answers health checks, because it has an IngressClass with the dialect IngressNginx")
		return
	}
	a.respond(404, why)
}

func (a *attempt) addNormalizationNotes(received simulate.Received) {
	if received.Path != a.request.http.Path {
		a.note("the path is normalized to %s", received.Path)
	}
	for _, name := range slices.Sorted(maps.Keys(received.Removed)) {
		a.note("header %s is ignored: %s", name, received.Removed[name])
	}
}

// selectRule applies the first entry that matches, and records the others as candidates.
func (a *attempt) selectRule(entries []table.Entry, received simulate.Received) error {
	var best *table.Entry
	preempted := "" // why a route of the proxy's own takes the request
	var variants []Candidate
	add := func(e *table.Entry, reason Reason, field, message string) {
		switch c := (Candidate{Object: e.Origin.String(), Path: fieldOf(e), Reason: reason, Field: field, Message: message}); {
		case e.Origin.Kind == object.IngressParameters: // a default backend is no rival
		case e.Origin.Kind != object.Ingress:
			a.add(c)
		case !a.isImplicit(e):
			variants = append(variants, c)
		}
	}
	for i := range entries {
		e := &entries[i]
		if !a.firstTry(e) {
			continue
		}
		routes, err := e.Encode(e.Host)
		if err != nil {
			return err
		}
		actions, failed, err := received.Route(routes)
		if err != nil {
			return err
		}
		switch {
		case e.NotFound && (len(actions) == 0 || best != nil || preempted != ""):
		case e.NotFound && len(e.Policies) > 0:
			preempted = fmt.Sprintf("the path belongs to the login of %s", e.Policies[0].Policy)
			a.respond(302, preempted)
		case e.NotFound:
			preempted = "the path is another spelling of a protected path"
			a.respond(404, "a backend could mistake the path for one that a policy protects")
		case len(actions) == 0:
			field, message := a.mismatch(e, failed, received.Request)
			add(e, NoMatch, field, message)
			if failed.Part == simulate.PartPath {
				a.missedPaths = append(a.missedPaths, e)
			}
		case preempted != "":
			add(e, LowerPrecedence, "", preempted)
		case best == nil:
			best = e
			a.routedRequest = &routedRequest{received.Request, e}
			a.applyRule(e, actions)
		case e.Origin.Kind != object.IngressParameters:
			add(e, LowerPrecedence, "", a.advantage(best, e))
			if e.Origin != best.Origin && e.Rank == best.Rank && a.namesHost(e.Origin) && e.Host.Name == best.Host.Name {
				a.rival = e.Origin
			}
		}
	}
	a.preempted = preempted != ""
	a.addIngressCandidates(variants)
	return nil
}

// firstTry records an entry, and reports whether it is new. A route with several hostnames is in several virtual hosts.
func (a *attempt) firstTry(e *table.Entry) bool {
	a.triedHosts[e.Host.Name] = true
	if e.Origin.Kind == object.Ingress { // it has other matches in each virtual host
		a.triedIngresses[e.Origin], a.triedFields[ingressField{e.Origin, fieldOf(e)}] = true, true
		return true
	}
	id := matchID{e.Origin, e.Rule, e.Index}
	known := a.tried[id]
	a.tried[id] = true
	return e.NotFound || !known
}

func (a *attempt) mismatch(e *table.Entry, failed simulate.Mismatch, request simulate.Request) (field, message string) {
	if e.Origin.Kind == object.Ingress {
		return a.describeIngressMismatch(e, failed)
	}
	return describeMismatch(e.Route, failed, request)
}

func matchPath(rule, match int) string { return fmt.Sprintf("spec.rules[%d].matches[%d]", rule, match) }

// advantage explains why best precedes other in the route table.
func (a *attempt) advantage(best, other *table.Entry) string {
	own, theirs := hostname.BestMatch(best.Hostnames, best.Host.Name), hostname.BestMatch(other.Hostnames, other.Host.Name)
	switch withIngress := best.Origin.Kind == object.Ingress || other.Origin.Kind == object.Ingress; {
	case withIngress && best.Host.Name != other.Host.Name:
		return "the selected route has the more specific hostname " + best.Host.Name
	case withIngress && best.Rank != other.Rank && (hostname.ComparePrecedence(own, theirs) == 0 || other.Rank[0] == expansion.DefaultClass):
		return ingressAdvantage(best, other)
	case best.Host.Name != other.Host.Name || hostname.ComparePrecedence(own, theirs) != 0:
		return "the selected route has the more specific hostname " + own
	case !withIngress && best.GRPC && !other.GRPC:
		return "the selected match belongs to a GRPCRoute, and its path is at least as specific"
	case !withIngress && other.GRPC && !best.GRPC:
		return "the selected match has a more specific path"
	}
	kind, _ := a.kinds.Find(best.Origin.Kind)
	if best.Rank == other.Rank && best.From != other.From && other.Rank[0] != expansion.DefaultClass {
		a.noteOrderByName(best.Origin)
	}
	return best.Advantage(other.Match, kind.Ranks)
}

// applyRule makes an entry handle the request.
func (a *attempt) applyRule(e *table.Entry, actions []simulate.Action) {
	rule := a.useRule(e, !isPreflight(actions[0])) // the proxy answers preflight requests before any policy
	a.Outcomes = nil
	for _, action := range actions {
		a.addOutcome(a.withErrorPage(rule, a.outcome(rule, action)), action.Share)
	}
}

// useRule records the rule of an entry and its filters, and optionally its policies.
func (a *attempt) useRule(e *table.Entry, withPolicies bool) selectedRule {
	a.stage, a.used = routed, append(a.used, e.Origin)
	a.Rule = &Rule{
		Route: e.Origin.String(), Path: fieldOf(e),
		Hostname: hostname.BestMatch(e.Hostnames, a.request.host), Match: describeMatch(e.Route),
	}
	switch e.Origin.Kind {
	case object.Ingress:
		a.useIngressRule(e)
	case object.IngressParameters:
		a.Rule.Match = "any unknown host"
		a.locateRule(e.Origin, a.Rule.Path)
	default:
		if name := ruleName(e); strings.Trim(name, "0123456789") != "" {
			a.Rule.Name = name
		}
		a.locateRule(e.Origin, fmt.Sprintf("spec.rules[%d]", e.Rule))
	}
	rules := a.rulesOf(e)
	a.Filters = describeFilters(e.Route, rules.backendName)
	if withPolicies {
		a.addPolicies(rules)
	}
	return rules
}
