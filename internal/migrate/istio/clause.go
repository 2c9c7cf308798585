package istio

import (
	"slices"
	"strings"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
)

// attribute is a property of a call. Its values are the keys of Istio's conditions.
type attribute string

const (
	principalAttribute attribute = "source.principal"
	namespaceAttribute attribute = "source.namespace"
	accountAttribute   attribute = "source.serviceAccount"
	peerAttribute      attribute = "source.ip"
	clientAttribute    attribute = "remote.ip"
	portAttribute      attribute = "destination.port"
	hostAttribute      attribute = "hosts"
	methodAttribute    attribute = "methods"
	pathAttribute      attribute = "paths"
	headerAttribute    attribute = "request.headers"
	queryAttribute     attribute = "query" // Only a RequestAuthentication reads the query.
	subjectAttribute   attribute = "request.auth.principal"
	claimAttribute     attribute = "request.auth.claims"
)

var (
	callerAttributes  = []attribute{principalAttribute, namespaceAttribute, accountAttribute}
	addressAttributes = []attribute{peerAttribute, clientAttribute}
	httpAttributes    = []attribute{hostAttribute, methodAttribute, pathAttribute, headerAttribute}
	tokenAttributes   = []attribute{subjectAttribute, claimAttribute}
	requestAttributes = slices.Concat(httpAttributes, tokenAttributes)
)

// condition requires an attribute to match one of the values or, if it is negated, none.
type condition struct {
	attribute attribute
	name      string // It names the header or the claim.
	values    []string
	negated   bool
}

func (cond condition) holds(matches func(condition, string) truth) (t truth) {
	for _, value := range cond.values {
		t = max(t, matches(cond, value))
	}
	if cond.negated {
		return t.not()
	}
	return t
}

// clause is one source and one operation of a rule, with the rule's conditions. A call must meet all of them.
type clause struct {
	field      string
	conditions []condition
	location   *location // If it is set, only a token from there counts.
}

func (cl clause) with(a attribute, name string, values, notValues []string) clause {
	both := []condition{{a, name, values, false}, {a, name, notValues, true}}
	cl.conditions = slices.Concat(cl.conditions, slice.Where(both, func(cond condition) bool { return len(cond.values) > 0 }))
	return cl
}

func (cl clause) only(list ...attribute) clause {
	cl.conditions = slice.Where(cl.conditions, func(cond condition) bool { return slices.Contains(list, cond.attribute) })
	return cl
}

func (cl clause) except(list ...attribute) clause {
	cl.conditions = slice.Where(cl.conditions, func(cond condition) bool { return !slices.Contains(list, cond.attribute) })
	return cl
}

func (cl clause) has(list ...attribute) bool { return len(cl.only(list...).conditions) > 0 }

func (cl clause) readsRequests() bool { return cl.has(requestAttributes...) }

func (cl clause) holds(matches func(condition, string) truth) truth {
	t := yes
	for _, cond := range cl.conditions {
		t = min(t, cond.holds(matches))
	}
	return t
}

func hasWildcard(pattern string) bool { return strings.Contains(pattern, "*") }

func isPrefixPattern(value string) bool { return strings.HasSuffix(value, "*") }

// matchesPattern compares a text with an exact value, a suffix or a prefix.
func matchesPattern(pattern, text string) bool {
	switch {
	case strings.HasPrefix(pattern, "*"):
		return strings.HasSuffix(text, pattern[1:])
	case strings.HasSuffix(pattern, "*"):
		return strings.HasPrefix(text, pattern[:len(pattern)-1])
	}
	return pattern == text
}

type policyRule struct {
	From []ruleSource    `json:"from"`
	To   []ruleOperation `json:"to"`
	When []ruleCondition `json:"when"`
}

type ruleSource struct {
	Source struct {
		Principals           []string `json:"principals"`
		NotPrincipals        []string `json:"notPrincipals"`
		Namespaces           []string `json:"namespaces"`
		NotNamespaces        []string `json:"notNamespaces"`
		ServiceAccounts      []string `json:"serviceAccounts"`
		NotServiceAccounts   []string `json:"notServiceAccounts"`
		RequestPrincipals    []string `json:"requestPrincipals"`
		NotRequestPrincipals []string `json:"notRequestPrincipals"`
		IPBlocks             []string `json:"ipBlocks"`
		NotIPBlocks          []string `json:"notIpBlocks"`
		RemoteIPBlocks       []string `json:"remoteIpBlocks"`
		NotRemoteIPBlocks    []string `json:"notRemoteIpBlocks"`
	} `json:"source"`
}

type ruleOperation struct {
	Operation struct {
		Hosts      []string `json:"hosts"`
		NotHosts   []string `json:"notHosts"`
		Ports      []string `json:"ports"`
		NotPorts   []string `json:"notPorts"`
		Methods    []string `json:"methods"`
		NotMethods []string `json:"notMethods"`
		Paths      []string `json:"paths"`
		NotPaths   []string `json:"notPaths"`
	} `json:"operation"`
}

type ruleCondition struct {
	Key       string   `json:"key"`
	Values    []string `json:"values"`
	NotValues []string `json:"notValues"`
}

func (w ruleCondition) attribute() (attribute, string) {
	prefix, name, _ := strings.Cut(strings.TrimSuffix(w.Key, "]"), "[")
	switch a := attribute(prefix); {
	case a == "request.auth.audiences":
		return claimAttribute, "aud"
	case a == "request.auth.presenter":
		return claimAttribute, "azp"
	case a == claimAttribute:
		return a, claimName(strings.Split(name, "]["))
	case a == headerAttribute:
		return a, strings.ToLower(name)
	}
	return attribute(w.Key), ""
}

// isWellFormed reports whether every entry has a condition. Istio rejects other rules, which would match all calls.
func (r policyRule) isWellFormed() bool {
	return (r.From == nil || len(r.From) > 0) && (r.To == nil || len(r.To) > 0) &&
		!slices.ContainsFunc(r.From, func(s ruleSource) bool { return len(s.narrow(clause{}).conditions) == 0 }) &&
		!slices.ContainsFunc(r.To, func(o ruleOperation) bool { return len(o.narrow(clause{}).conditions) == 0 }) &&
		!slices.ContainsFunc(r.When, func(w ruleCondition) bool { return len(w.Values)+len(w.NotValues) == 0 })
}

func (from ruleSource) narrow(cl clause) clause {
	s := from.Source
	return cl.with(principalAttribute, "", s.Principals, s.NotPrincipals).
		with(namespaceAttribute, "", s.Namespaces, s.NotNamespaces).
		with(accountAttribute, "", s.ServiceAccounts, s.NotServiceAccounts).
		with(subjectAttribute, "", s.RequestPrincipals, s.NotRequestPrincipals).
		with(peerAttribute, "", s.IPBlocks, s.NotIPBlocks).
		with(clientAttribute, "", s.RemoteIPBlocks, s.NotRemoteIPBlocks)
}

func (to ruleOperation) narrow(cl clause) clause {
	o := to.Operation
	return cl.with(hostAttribute, mesh.HostHeader, o.Hosts, o.NotHosts).
		with(portAttribute, "", o.Ports, o.NotPorts).
		with(methodAttribute, "", o.Methods, o.NotMethods).
		with(pathAttribute, "", o.Paths, o.NotPaths)
}

func (r policyRule) clauses(field string) (list []clause) {
	for _, from := range orZero(r.From) {
		for _, to := range orZero(r.To) {
			cl := to.narrow(from.narrow(clause{field: field}))
			for _, w := range r.When {
				a, name := w.attribute()
				cl = cl.with(a, name, w.Values, w.NotValues)
			}
			list = append(list, cl)
		}
	}
	return list
}

// orZero returns one element without conditions in place of an empty list.
func orZero[T any](list []T) []T {
	if len(list) == 0 {
		return make([]T, 1)
	}
	return list
}
