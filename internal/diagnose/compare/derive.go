package compare

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/hostname"
)

// Selection limits the derived requests. Its zero value selects all.
type Selection struct {
	Namespace    string
	IngressClass string   // selects the Ingresses that name this class, and no routes
	Hosts        []string // names or wildcards; a name also replaces the placeholder of a wildcard rule
	Scheme       string   // http or https
}

// ValidHost reports whether a text is a DNS name in lower case, with an optional leading "*.".
func ValidHost(text string) bool {
	return text != hostname.Any && hostname.Valid(text)
}

// deriver turns objects into a plan.
type deriver struct {
	Selection
	plan       *Plan
	listeners  map[object.Key][]listener // by Gateway or ListenerSet
	regexHosts map[string]bool           // the hosts whose Ingress paths are regular expressions
}

// origin is a scheme, a host pattern and a port on which a rule is served.
type origin struct{ scheme, host, port string }

// match describes the requests for one rule.
type match struct {
	methods []string // nil for GET and HEAD
	paths   []string
	query   url.Values
	headers map[string]string
}

// Derive plans requests for the Ingresses and HTTPRoutes among the documents. It reads the objects and not Aether's
// translation of them, so that a rule that Aether drops is still compared. unlisted holds the kinds that could not be
// read, each with the reason.
func Derive(documents []analyze.Document, unlisted map[object.Kind]string, s Selection) *Plan {
	d := deriver{Selection: s, plan: newPlan(), listeners: indexListeners(documents), regexHosts: regexHosts(documents)}
	for _, kind := range slices.Sorted(maps.Keys(unlisted)) {
		if d.selectsKind(kind) || d.IngressClass == "" && (kind == object.Gateway || kind == object.ListenerSet) {
			d.plan.addGap(string(kind), "cannot be listed: "+unlisted[kind])
		}
	}
	for _, doc := range documents {
		d.document(doc)
	}
	for _, host := range s.Hosts {
		if !slices.ContainsFunc(d.plan.Requests, func(r Request) bool { return hostname.Covers(host, r.URL.Hostname()) }) {
			d.plan.addGap("host "+host, "no selected rule yields a request for it")
		}
	}
	return d.plan
}

func (d *deriver) selectsKind(kind object.Kind) bool {
	descriptor, _ := routing.Describe(kind)
	return kind == object.Ingress || d.IngressClass == "" && descriptor.IsRoute()
}

func (d *deriver) document(doc analyze.Document) {
	rejected := slices.ContainsFunc(doc.Problems, func(p analyze.LoadProblem) bool { return p.Rejected })
	if doc.Skipped || rejected && doc.Key.Kind == "" {
		d.plan.addGap(doc.File, `has content that was not loaded; run "aetherctl analyze" for the reason`)
		return
	}
	if !d.selectsKind(doc.Key.Kind) || d.Namespace != "" && doc.Key.Namespace != d.Namespace {
		return
	}
	source := doc.Key.String()
	switch o := doc.Object.(type) {
	case nil:
		d.plan.addGap(source, `is invalid; run "aetherctl analyze" for the reason`)
	case *networkingv1.Ingress:
		d.ingress(source, o)
	case *gatewayv1.HTTPRoute:
		d.httpRoute(source, o)
	default:
		d.plan.addGap(source, "requests are derived only from Ingresses and HTTPRoutes")
	}
}

// selected narrows origins to the selection.
func (d *deriver) selected(origins ...origin) (out []origin) {
	for _, o := range origins {
		if d.Scheme != "" && o.scheme != d.Scheme {
			continue
		}
		for _, host := range intersect(o.host, d.Hosts) {
			out = append(out, origin{o.scheme, host, o.port})
		}
	}
	return out
}

// intersect returns the overlap of a host pattern with each of the others. An empty pattern or list matches all hosts.
func intersect[T ~string](host string, others []T) (out []string) {
	host = cmp.Or(host, hostname.Any)
	if len(others) == 0 {
		return []string{host}
	}
	for _, other := range others {
		if both, overlap := hostname.Intersect(host, string(other)); overlap {
			out = append(out, both)
		}
	}
	return out
}

// add plans the requests of a match, and records a gap if its paths are missing or too many.
func (d *deriver) add(source string, origins []origin, m match) {
	paths := slices.DeleteFunc(slices.Clone(m.paths), func(path string) bool { return !strings.HasPrefix(path, "/") })
	switch {
	case len(paths) == 0:
		d.plan.addGap(source, "no path could be derived from the expression; compare real URLs with --urls")
	case len(paths) > maxExamples:
		d.plan.addGap(source, fmt.Sprintf("only %d forms of the expression are requested; compare the others with --urls", maxExamples))
		paths = paths[:maxExamples]
	}
	if m.methods == nil {
		m.methods = safeMethods()
	}
	for _, o := range origins {
		for _, path := range paths {
			for _, method := range m.methods {
				d.plan.add(source, Request{Method: method, URL: o.url(path, m.query), Headers: m.headers})
			}
		}
	}
}

func (o origin) url(path string, query url.Values) *url.URL {
	u := &url.URL{Scheme: o.scheme, Host: exampleHost(o.host), Path: path, RawQuery: query.Encode()}
	if o.port != DefaultPort(o.scheme) {
		u.Host += ":" + o.port
	}
	if decoded, err := url.PathUnescape(path); err == nil { // the rule's escapes must not be escaped again
		u.Path, u.RawPath = decoded, path
	}
	return u
}

func exampleHost(pattern string) string {
	if pattern == hostname.Any {
		return placeholder + ".invalid"
	}
	return strings.Replace(pattern, "*", placeholder, 1)
}

// exampleOrigin returns an Origin header that a CORS setting allows.
func exampleOrigin(allowed string) string {
	if allowed == "" || allowed == "*" {
		return "https://" + exampleHost(hostname.Any)
	}
	return exampleHost(allowed)
}
