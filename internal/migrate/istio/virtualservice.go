package istio

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// meshGateway is the name under which a VirtualService applies to the callers in the mesh.
var meshGateway = key.Name{Name: "mesh"}

var routeMethods = []string{"GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "TRACE", "PATCH"}

type virtualServiceSpec struct {
	Hosts    []string          `json:"hosts"`
	Gateways []string          `json:"gateways"`
	ExportTo exportTo          `json:"exportTo"`
	HTTP     []json.RawMessage `json:"http"`
	TCP      []streamRoute     `json:"tcp"`
	TLS      []streamRoute     `json:"tls"`
}

type virtualService struct {
	*migrate.Subject
	virtualServiceSpec
	rules  []*httpRule
	broken bool // A field outside the HTTP rules is not converted.
	used   bool
}

type httpRule struct {
	httpRoute
	field  string
	broken bool
}

type httpMatch struct {
	Name       string                 `json:"name"`
	URI        *stringMatch           `json:"uri"`
	IgnoreCase bool                   `json:"ignoreUriCase"`
	Method     *stringMatch           `json:"method"`
	Authority  *stringMatch           `json:"authority"`
	Headers    map[string]stringMatch `json:"headers"`
	Query      map[string]stringMatch `json:"queryParams"`
	Port       int32                  `json:"port"`
	Gateways   []string               `json:"gateways"`

	StatPrefix json.RawMessage `json:"statPrefix" ignored:"metrics use the name of the route"`
}

type stringMatch struct {
	Exact  *string `json:"exact"`
	Prefix *string `json:"prefix"`
	Regex  *string `json:"regex"`
}

func (m stringMatch) expression() string {
	switch {
	case m.Exact != nil:
		return cmp.Or(regexp.QuoteMeta(*m.Exact), "^$")
	case m.Regex != nil && *m.Regex != "*":
		return *m.Regex
	}
	return regexp.QuoteMeta(ptr.Deref(m.Prefix, "")) + ".*"
}

func (m stringMatch) condition(name string) route.HeaderMatch {
	if ptr.Deref(m.Exact, "") != "" {
		return route.HeaderMatch{Name: name, Value: *m.Exact}
	}
	return route.HeaderMatch{Name: name, Value: m.expression(), Regex: true}
}

func anyRequest() httpmatch.Match {
	return httpmatch.Match{Path: route.PathMatch{Kind: route.PathPrefix, Value: "/"}}
}

// prefix returns the start of the path that a rewrite replaces, or false if it replaces the whole path.
func (m httpMatch) prefix() (string, bool) {
	uri := ptr.Deref(m.URI, stringMatch{})
	return ptr.Deref(uri.Prefix, "/"), uri.Exact == nil && uri.Regex == nil
}

// path keeps the meaning of Istio's prefixes, which need not end at a slash.
func (m httpMatch) path() route.PathMatch {
	prefix, isPrefix := m.prefix()
	switch {
	case isPrefix && prefix == "/", m.URI.expression() == ".*":
		return anyRequest().Path
	case m.IgnoreCase && m.URI.Regex == nil:
		return route.PathMatch{Kind: route.PathRegex, Value: "(?i)" + m.URI.expression()}
	case m.URI.Exact != nil:
		return route.PathMatch{Kind: route.PathExact, Value: *m.URI.Exact}
	}
	return route.PathMatch{Kind: route.PathRegex, Value: m.URI.expression()}
}

// convert returns equivalent matches. With an error, they match more requests.
func (m httpMatch) convert() (list []httpmatch.Match, err error) {
	out := httpmatch.Match{Path: m.path()}
	if _, err := regexp.Compile(out.Path.Value); err != nil && out.Path.Kind == route.PathRegex {
		return []httpmatch.Match{anyRequest()}, err
	}
	wider := []httpmatch.Match{out}
	for _, name := range key.Sorted(m.Headers, strings.Compare) {
		out.Headers = append(out.Headers, m.Headers[name].condition(strings.ToLower(name)))
	}
	if m.Authority != nil {
		out.Headers = append(out.Headers, m.Authority.condition(mesh.HostHeader))
	}
	for _, name := range key.Sorted(m.Query, strings.Compare) {
		out.Query = append(out.Query, m.Query[name].condition(name))
	}
	for _, h := range slices.Concat(out.Headers, out.Query) {
		if _, err := regexp.Compile(h.Value); err != nil && h.Regex || strings.ContainsAny(h.Name, "@:") {
			return wider, fmt.Errorf("an HTTPRoute cannot have this condition on %s", h.Name)
		}
	}
	if m.Method == nil {
		return []httpmatch.Match{out}, nil
	}
	for method := range strings.SplitSeq(strings.Trim(m.Method.expression(), "^()$"), "|") {
		if !slices.Contains(routeMethods, method) {
			return wider, errors.New("an HTTPRoute matches only a list of standard methods")
		}
		out.Method = method
		list = append(list, out)
	}
	return list, nil
}

func (c *converter) readVirtualServices() (list []*virtualService) {
	for _, s := range c.Subjects("VirtualService") {
		v := &virtualService{Subject: s}
		v.broken = !s.Decode(&v.virtualServiceSpec)
		v.ExportTo = v.ExportTo.or(c.settings.DefaultVirtualServiceExportTo)
		if len(v.Gateways) == 0 {
			v.Gateways = []string{meshGateway.Name}
		}
		for i, host := range v.Hosts {
			v.Hosts[i] = strings.ToLower(host)
			if !strings.Contains(host, ".") && host != hostname.Any {
				v.Hosts[i] = hostOf(key.Name{Namespace: s.Key.Namespace, Name: host})
			}
		}
		for i, raw := range v.HTTP {
			r := &httpRule{field: indexed("spec.http", i)}
			valid := s.DecodeAt(r.field, raw, &r.httpRoute)
			r.broken = v.broken || !valid
			if len(validation.IsDNS1123Label(r.Name)) > 0 {
				r.Name = fmt.Sprintf("http-%d", i)
			}
			v.rules = append(v.rules, r)
		}
		for _, text := range v.Gateways {
			if name := v.gatewayName(text); name != meshGateway && c.Subject(object.Gateway, name.Namespace, name.Name) == nil {
				s.Unsupported("spec.gateways", "the input lacks Gateway %s", name)
			}
		}
		list = append(list, v)
	}
	return list
}

func (v *virtualService) gatewayName(text string) key.Name {
	namespace, name := splitHost(text, v.Key.Namespace)
	switch parts := strings.Split(name, "."); {
	case text == meshGateway.Name:
		return meshGateway
	case namespace != "*":
		return key.Name{Namespace: namespace, Name: name}
	case len(parts) > 1:
		return key.Name{Namespace: parts[1], Name: parts[0]}
	}
	return key.Name{Namespace: v.Key.Namespace, Name: name}
}

// lists reports whether a list of the VirtualService is empty, or has one of the gateways.
func (v *virtualService) lists(texts []string, gateways ...key.Name) bool {
	return len(texts) == 0 || slices.ContainsFunc(texts, func(text string) bool { return slices.Contains(gateways, v.gatewayName(text)) })
}

// site is a port of a gateway, or of a Service in the mesh.
type site struct {
	gateway *gateway   // It is nil in the mesh.
	names   []key.Name // The VirtualService attaches through these Gateways of Istio.
	hosts   []string   // The VirtualService shares these hosts with their servers.
	port    int32
}

func (v *virtualService) siteOn(g *gateway, l *listener) site {
	at := site{gateway: g, port: l.Port}
	for _, s := range g.serversOf(l) {
		if v.lists(v.Gateways, s.gateway) && (s.namespace == "*" || s.namespace == v.Key.Namespace) && v.ExportTo.includes(v.Key.Namespace, g.Namespace) {
			at.names = append(at.names, s.gateway)
			at.hosts = distinct(at.hosts, intersectHosts(v.Hosts, s.host))
		}
	}
	return at
}

// entries returns the matches of a VirtualService in their order, up to the first that takes all requests.
func (c *converter) entries(v *virtualService, at site) (list []entry) {
	v.used = true
	for _, r := range v.rules {
		for _, m := range orZero(r.Match) {
			if cmp.Or(m.Port, at.port) != at.port || !v.lists(m.Gateways, at.names...) {
				continue
			}
			list = append(list, c.entriesOf(v, r, m, at)...)
			if list[len(list)-1].takesAll() {
				return list
			}
		}
	}
	return list
}

func (c *converter) entriesOf(v *virtualService, r *httpRule, m httpMatch, at site) (list []entry) {
	matches, err := m.convert()
	b := actionBuilder{converter: c, owner: v, rule: r, site: at, err: err}
	own := b.build(m)
	if len(m.Headers)+len(m.Query) > 0 {
		v.Differs(r.field, "a repeated header matches if any of its values does, and query parameters are not decoded")
	}
	for _, match := range matches {
		if own.replacesPrefix {
			prefix, _ := m.prefix()
			match.Path = route.PathMatch{Kind: route.PathPrefix, Value: prefix}
		}
		list = append(list, entry{owner: v.Subject, namespace: v.Key.Namespace, match: match, action: own})
	}
	return list
}
