package gateway

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// Route holds the fields of a route that attachment depends on.
type Route struct {
	object.Key
	Hostnames []gatewayv1.Hostname
}

// Attachment is the result of resolving one parentRef of a route.
type Attachment struct {
	Rejected condition.Problem
	Sections []string   // names of the listeners that the route attaches to
	Hosts    []key.Host // virtual hosts that serve the route, sorted
	Isolated []string   // hostnames that a more specific listener takes, sorted
}

// Attach finds the listeners that a parentRef selects, that allow the route, and that share a hostname
// with it. labelsOf returns a namespace's labels, and is called only for selectors. listenerFor
// returns the ID of the most specific listener for a port and host, or "". Only that listener's routes
// receive the host's requests (listener isolation).
func Attach(sections []Section, parent key.Parent, r Route, ref *gatewayv1.ParentReference, labelsOf func(string) labels.Set, listenerFor func(key.Port, string) string) Attachment {
	var a Attachment
	var lost []key.Host
	var selected, carried, allowed bool
	for _, s := range sections {
		if ref.SectionName != nil && *ref.SectionName != "" && string(*ref.SectionName) != s.Name ||
			ref.Port != nil && uint32(*ref.Port) != s.Table.Port.Port {
			continue
		}
		selected = true
		if !hasKind(s.Kinds, r.Kind) {
			continue
		}
		carried = true
		if !allows(s.From, s.Selector, parent.Namespace, r.Namespace, labelsOf) {
			continue
		}
		allowed = true
		shared := s.commonHosts(r.Hostnames)
		if len(shared) == 0 {
			continue
		}
		a.Sections = append(a.Sections, s.Name)
		for _, h := range shared {
			if !s.Accepted() {
				continue
			}
			switch listenerFor(s.Table.Port, h) {
			case s.ID():
				a.Hosts = append(a.Hosts, key.Host{Table: s.Table, Host: h})
			case "": // the Gateway is not served
			default:
				lost = append(lost, key.Host{Table: s.Table, Host: h})
			}
		}
	}
	switch {
	case len(sections) == 0 && parent.Kind == object.ListenerSet:
		a.Rejected = condition.Problemf(gatewayv1.RouteReasonNoMatchingParent, "ListenerSet %s has no listener in effect; see its status", parent.Name)
	case !selected:
		a.Rejected = condition.Problemf(gatewayv1.RouteReasonNoMatchingParent, "%s %s has no listener that matches the parentRef's sectionName and port", parent.Kind, parent.Name)
	case !carried:
		a.Rejected = wrongKind(r.Kind)
	case !allowed:
		a.Rejected = condition.Problemf(gatewayv1.RouteReasonNotAllowedByListeners, "no listener allows %ss from namespace %s", r.Kind, r.Namespace)
	case len(a.Sections) == 0:
		a.Rejected = condition.Problemf(gatewayv1.RouteReasonNoMatchingListenerHostname, "none of the route's hostnames matches a listener hostname")
	}
	slices.SortFunc(a.Hosts, key.Host.Compare)
	a.Hosts = slices.Compact(a.Hosts)
	for _, l := range lost {
		served := func(h key.Host) bool { return h.Host == l.Host && h.Table.Port == l.Table.Port }
		if !slices.ContainsFunc(a.Hosts, served) {
			a.Isolated = append(a.Isolated, l.Host)
		}
	}
	slices.Sort(a.Isolated)
	a.Isolated = slices.Compact(a.Isolated)
	return a
}

// wrongKind returns the problem of a route whose kind no selected listener accepts.
func wrongKind(kind object.Kind) condition.Problem {
	return condition.Problemf(gatewayv1.RouteReasonNotAllowedByListeners,
		"no selected listener accepts %ss; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener", kind).With(condition.WrongKind)
}

// Allows reports whether the listener's allowedRoutes selects a namespace.
func (s Section) Allows(namespace string, labelsOf func(string) labels.Set) bool {
	return allows(s.From, s.Selector, s.Parent().Namespace, namespace, labelsOf)
}

// commonHosts returns the intersection of the listener's and the route's hostnames, in lower case.
func (s Section) commonHosts(route []gatewayv1.Hostname) []string {
	if len(route) == 0 {
		return []string{s.Host}
	}
	var list []string
	for _, h := range route {
		host, overlaps := hostname.Intersect(strings.ToLower(string(h)), s.Host)
		if overlaps && hostname.Valid(host) {
			list = append(list, host)
		}
	}
	return list
}
