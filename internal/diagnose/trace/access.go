package trace

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// delivery is a call on its way to the pods of a backend.
type delivery struct {
	backend   string
	call      mesh.Call // without the port, which depends on the pod
	plaintext string    // why the call has no identity, or empty
	doubt     string    // why the call may reach another backend, or empty
}

// callFor returns the call that the backend of an outcome receives. A port with HTTP rules is always parsed, and
// other rules treat requests and connections alike, so it does not matter how the port is carried.
func (a *attempt) callFor(o Outcome) mesh.Call {
	call := mesh.Call{Identity: a.Caller.Identity}
	if o.Path != "" {
		call.Method, call.Upgrade = a.Request.Method, strings.Join(a.request.http.Values("upgrade"), ",")
		call.Path, _, _ = strings.Cut(o.Path, "?")
		call.Headers = a.headersFor(o)
	}
	if slices.Contains([]string{"h2c", "http", "tls"}, strings.ToLower(strings.Split(call.Upgrade, "/")[0])) { // the mesh ignores these
		call.Upgrade = ""
	}
	return call
}

// namespaceDefault is the default access of a namespace.
type namespaceDefault struct {
	value  mesh.DefaultAccess
	source string
	doubt  string
}

func (t *tracer) defaultOf(namespace string) namespaceDefault {
	labels, known := t.namespaceLabels(namespace)
	if value := mesh.DefaultAccessOf(labels); value != "" {
		return namespaceDefault{value: value, source: fmt.Sprintf("the label %s=%s of Namespace/%s", mesh.DefaultAccessLabel, labels[mesh.DefaultAccessLabel], namespace)}
	}
	c := t.in.Config
	d := namespaceDefault{value: cmp.Or(c.DefaultAccess, mesh.DefaultAllow), source: "the Helm value mesh.defaultAccess"}
	switch {
	case c.Live && !known:
		d.doubt = "the labels of Namespace/" + namespace + " cannot be read"
	case c.Live && c.DefaultAccess == "":
		d.doubt = d.source + " cannot be read, so set it with --default-access"
	case c.DefaultAccess == "":
		d.source = "assumed; set it with --default-access"
	}
	return d
}

// decideAccess records the result of a call to a port of a pod. The port is 0 if it is unknown.
func (a *attempt) decideAccess(in delivery, p pod, port uint32) {
	in.call.Port = port
	d := Decision{Backend: in.backend, Port: port, Method: in.call.Method, Path: in.call.Path}
	s := a.policiesOf(object.AccessPolicy, p)
	if why := a.exclusion(p); why != "" {
		d.Ruling = outsideMesh("destination", why, s)
		d.doubt(in.doubt)
		a.addDecision(d, p)
		return
	}
	byDefault := a.defaultOf(s.namespace)
	sum := podpolicy.SumAccess(s.list, byDefault.value, a.installation.trustDomain())
	in.call = passingChecks(sum, in.call)
	if in.plaintext != "" {
		a.decidePlaintext(&d, in.plaintext, s, sum, byDefault)
		if a.in.Config.Live && mesh.IsStrictPending(p.Pod) {
			d.doubt("the destination has just joined the mesh, and accepts plaintext while its callers join")
		}
	} else {
		if d.Ruling = a.accessRuling(s.enforced(), sum.Rules, in.call, sum.ByDefault, byDefault); sum.Audit != nil {
			audited := s
			if list := podpolicy.UnderAudit(s.list); list != nil { // otherwise the default audits
				audited.list = list
			}
			d.withAudit(a.accessRuling(audited, sum.Audit, in.call, sum.ByDefault, byDefault))
		}
		d.Candidates = append(a.invalidCandidates(s, d), a.accessCandidates(s, d, in.call)...)
		d.doubt(checkDoubt(sum, in.call))
	}
	if parsed := (&mesh.Access{Rules: sum.Rules, Audit: sum.Audit}).RequestPorts(); a.request.protocol == gatewayv1.TCPProtocolType && slices.Contains(parsed, port) {
		a.note("a rule has http or grpc for port %d, so the mesh parses it and breaks protocols other than HTTP and TLS; use an http URL to trace a request", port)
	}
	if in.plaintext == "" {
		d.doubt(a.headerDoubt(s.list, in.call))
	}
	if port == 0 && len(s.list) > 0 {
		d.doubt("the input has no pod that gives the number of the named target port")
	}
	if d.doubt(cmp.Or(s.doubt, in.doubt)); sum.ByDefault != "" {
		d.doubt(byDefault.doubt)
	}
	a.addDecision(d, p)
}

// accessRuling explains how rules, the sum of the policies, decide a call. applied is the default if it applies.
func (t *tracer) accessRuling(s podPolicies, rules *mesh.Rules, call mesh.Call, applied mesh.DefaultAccess, byDefault namespaceDefault) Ruling {
	allowed, name := rules.Decide(call)
	var allowing *Ruling // Decide does not name the rules that allow whole ports
	for _, p := range podpolicy.ResolvePlaintext(s.list) {
		if i := slices.IndexFunc(p.Deny, func(r mesh.Rule) bool { return r.Name == name }); i >= 0 {
			return t.denyRuling(s.key(p), p, p.Deny[i], call)
		}
		if i := slices.IndexFunc(p.Allow, func(r mesh.Rule) bool { return r.Matches(call, false) }); i >= 0 && allowing == nil {
			allowing = new(t.ruleRuling(Allowed, s.key(p), meshcheck.RulePath(p.Allow[i]), "allows the call"))
		}
	}
	switch {
	case allowing != nil && allowed:
		return *allowing
	case allowing != nil:
		return overLimit(*allowing)
	case applied == mesh.DefaultAllow && !allowed:
		return Ruling{Verdict: Denied, Reason: OverLimit, Message: "the Deny rules of " + report.Abbreviate(s.names()) + " exceed the size limit, so every call is denied"}
	case applied != "":
		r := Ruling{Verdict: Denied, Reason: ByDefault, Message: fmt.Sprintf("no AccessPolicy lists the allowed calls, and the default is %s (%s)", applied, byDefault.source)}
		if allowed {
			r.Verdict = Allowed
		} else if applied == mesh.DefaultAudit {
			r.Message = "no AccessPolicy allows the call"
		}
		return r
	case allowed:
		return Ruling{Verdict: Allowed, Reason: NoPolicy, Message: "the AccessPolicies that list the allowed calls are in audit mode"}
	}
	return t.unmatched(s.where(func(p podpolicy.Policy) bool { return p.Isolates }))
}

func (t *tracer) denyRuling(k object.Key, p podpolicy.Policy, r mesh.Rule, call mesh.Call) Ruling {
	if t.in.Documents[k].Object == nil { // the rule is that of the stand-in
		return t.invalidRuling(k, p, "denies every call")
	}
	message := "denies the call"
	switch v := call.Visibility(); {
	case v == mesh.Opaque && len(r.Requests) > 0:
		message += ", because the mesh cannot read the requests in " + describeOpaque(call)
	case v == mesh.MethodOnly && slices.ContainsFunc(r.Requests, mesh.RequestMatch.ReadsPath):
		message += ", because " + unclearPath
	}
	return t.ruleRuling(Denied, k, meshcheck.RulePath(r), message)
}

const unclearPath = "the path has a dot segment or an unusual encoding, which applications read in different ways"

func describeOpaque(call mesh.Call) string {
	if call.Upgrade != "" {
		return "a connection that is upgraded to " + call.Upgrade
	}
	return "a TLS or TCP connection"
}

// accessCandidates explains the Allow rules of a call that is not simply allowed, and the Deny rules for the caller
// and port of a call that is not denied.
func (t *tracer) accessCandidates(s podPolicies, d Decision, call mesh.Call) (list []Candidate) {
	for _, p := range s.list {
		k := s.key(p)
		for _, r := range p.Allow {
			switch path := meshcheck.RulePath(r); {
			case d.Verdict == Allowed, d.decides(k, path):
			case !r.Matches(call, false):
				field, message := mismatchOf(r, call, false)
				list = append(list, t.ruleCandidate(k, path, NoMatch, field, "it allows only "+message))
			case d.Reason == ByRule || d.Audit != nil && d.Audit.Reason == ByRule && d.Audit.Verdict == Denied:
				list = append(list, t.ruleCandidate(k, path, LowerPrecedence, "", "it matches, but Deny takes precedence"))
			}
		}
		for _, r := range p.Deny {
			if d.Verdict == Denied || r.Check != nil || r.Matches(call, true) {
				continue
			}
			if field, message := mismatchOf(r, call, true); field != fieldCaller && field != fieldPort {
				list = append(list, t.ruleCandidate(k, meshcheck.RulePath(r), NoMatch, field, "it denies only "+message))
			}
		}
	}
	return list
}

// mismatchOf returns the first condition of a rule that a call fails, and what the rule matches instead. It lets
// the rule's own matcher decide, on copies with fewer conditions.
func mismatchOf(r mesh.Rule, call mesh.Call, deny bool) (field, matched string) {
	part := mesh.Rule{Principals: r.Principals}
	if !part.Matches(call, deny) {
		return fieldCaller, describePrincipals(r.Principals)
	}
	if r.Excludes(call.Identity) {
		return fieldCaller, "callers other than " + describePrincipals(r.NotPrincipals)
	}
	if part.Ports = r.Ports; !part.Matches(call, deny) {
		return fieldPort, "port " + listPorts(r.Ports)
	}
	if call.Visibility() == mesh.Opaque {
		return fieldProtocol, "HTTP requests, which the mesh cannot read in " + describeOpaque(call)
	}
	field, matched = narrowedBy(r, call, deny)
	if field != "" {
		return field, matched
	}
	var methods, paths []string
	var forPath []mesh.RequestMatch
	for _, m := range r.Requests {
		if part.Requests = []mesh.RequestMatch{{Methods: m.Methods}}; part.Matches(call, deny) {
			paths = append(paths, mesh.Strings[string](m.Paths)...)
		}
		if part.Requests = []mesh.RequestMatch{{Paths: m.Paths}}; part.Matches(call, deny) {
			forPath = append(forPath, m)
		}
	}
	if len(forPath) == 0 && len(paths) > 0 {
		if matched = report.Abbreviate(paths) + " for " + call.Method; call.Visibility() == mesh.MethodOnly {
			matched += ", and " + unclearPath
		}
		return fieldPath, matched
	}
	if len(forPath) > 0 {
		r.Requests, matched = forPath, " for this path"
	}
	for _, m := range r.Requests {
		methods = append(methods, m.Methods...)
	}
	slices.Sort(methods)
	return fieldMethod, report.Abbreviate(slices.Compact(methods)) + matched
}

func describePrincipals(principals []string) string {
	names := make([]string, len(principals))
	for i, principal := range principals {
		_, account, _ := strings.Cut(principal, "/ns/")
		namespace, name, _ := strings.Cut(account, "/sa/")
		if names[i] = "ServiceAccount " + namespace + "/" + name; name == "" {
			names[i] = "namespace " + cmp.Or(namespace, "*")
		}
	}
	return report.Abbreviate(names)
}
