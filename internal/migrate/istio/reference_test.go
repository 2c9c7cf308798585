package istio_test

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// This file decides calls as Istio's reference for AuthorizationPolicy, PeerAuthentication, RequestAuthentication,
// Sidecar and normalization describes. It shares no code with the converter.

const rootNamespace = "istio-system"

type (
	fields    map[string][]string
	labelSet  map[string]string
	condition struct {
		Key       string   `json:"key"`
		Values    []string `json:"values,omitempty"`
		NotValues []string `json:"notValues,omitempty"`
	}
	rule struct {
		From []map[string]fields `json:"from,omitempty"`
		To   []map[string]fields `json:"to,omitempty"`
		When []condition         `json:"when,omitempty"`
	}
)

type workload struct {
	namespace string
	labels    labelSet
}

func (selector workload) selects(w workload) bool {
	for name, value := range selector.labels {
		if w.labels[name] != value {
			return false
		}
	}
	return selector.namespace == w.namespace || selector.namespace == rootNamespace
}

type authorization struct {
	workload
	action   string
	rules    []rule
	waypoint bool // The policy targets the Service of the workload.
}

type peerAuthentication struct {
	workload
	mode  string
	ports map[int]labelSet
}

type requestAuthentication struct {
	workload
	issuer string
	cookie bool // The token is in a cookie instead of the default locations.
}

// place is the part of a request that has its token.
type place int

const (
	nowhere place = iota
	inHeader
	inQuery
	inCookie
	inLaterCookie
)

func (r requestAuthentication) reads(c call) bool {
	return r.selects(c.to) && c.claims != nil && r.cookie == (c.place == inCookie || c.place == inLaterCookie)
}

// sidecar is a Sidecar without a selector, and with one entry of hosts.
type sidecar struct {
	namespace, hosts string
	registryOnly     bool
}

// hides reports whether the caller's proxy does not know the called Service.
func (s *sidecar) hides(c call) bool {
	if s == nil || c.account == "" || !c.usesService() || s.namespace != c.namespace && s.namespace != rootNamespace {
		return false
	}
	namespace, host, _ := strings.Cut(strings.Replace(s.hosts, "./", c.namespace+"/", 1), "/")
	return !fits(namespace, c.to.namespace) || !fits(host, c.to.labels["app"]+".shop.svc.cluster.local")
}

func (c call) usesService() bool { return c.port == 8080 || c.port == tcpPort }

type installation struct {
	authorizations  []authorization
	peers           []peerAuthentication
	issuers         []requestAuthentication
	sidecar         *sidecar
	ambient         bool
	disabledForCart bool // A DestinationRule turns TLS off for the Service cart.
	jobOptsOut      bool // The pods of ops/job have no sidecar.
}

type call struct {
	to                 workload
	namespace, account string // They are empty for plaintext.
	address            string
	port, servicePort  int      // The second is set for a call through the waypoint.
	method, host, path string   // They are empty for TCP.
	hostPort           string   // It is empty, or starts with a colon.
	roles              []string // They are the lines of the header x-role.
	claims             fields   // They are nil without a token.
	boolean            bool     // The claim verified is no string.
	token              string
	place              place
	approved           bool // The authorization service would approve the call.
}

// attribute returns the values of a field or key, and whether only HTTP has them.
func (c call) attribute(name string) (values []string, needsHTTP bool) {
	switch name {
	case "principals", "source.principal":
		if c.account != "" {
			values = []string{"cluster.local/ns/" + c.namespace + "/sa/" + c.account}
		}
		return values, false
	case "namespaces", "source.namespace":
		return []string{c.namespace}, false
	case "serviceAccounts":
		return []string{c.namespace + "/" + c.account}, false
	case "remoteIpBlocks":
		return []string{c.address}, false
	case "ports", "destination.port":
		return []string{strconv.Itoa(c.port)}, false
	case "requestPrincipals":
		if c.claims["sub"] != nil {
			values = []string{c.claims["iss"][0] + "/" + c.claims["sub"][0]}
		}
		return values, true
	}
	if claim, isClaim := strings.CutPrefix(name, "request.auth.claims["); isClaim {
		return c.claim(strings.TrimSuffix(claim, "]")), true
	}
	return fields{"methods": {c.method}, "hosts": {c.host + c.hostPort}, "paths": {c.path}, "request.headers[x-role]": {c.role()}}[name], true
}

// role returns the header x-role, whose lines Istio joins.
func (c call) role() string { return strings.Join(c.roles, ",") }

// claim returns the values of a claim. Only strings and their lists have any.
func (c call) claim(name string) []string {
	switch {
	case name == "verified" && c.boolean:
		return nil
	case name == "scope", name == "permission":
		return strings.Fields(strings.Join(c.claims[name], " "))
	}
	return c.claims[name]
}

func fits(pattern, value string) bool {
	if block, err := netip.ParsePrefix(pattern); err == nil {
		return block.Contains(netip.MustParseAddr(value))
	}
	switch {
	case value == "":
		return false
	case strings.Contains(pattern, "{*}"):
		return slices.EqualFunc(strings.Split(pattern, "/"), strings.Split(value, "/"), func(p, v string) bool { return p == v || p == "{*}" && v != "" })
	case pattern[0] == '*':
		return strings.HasSuffix(value, pattern[1:])
	case pattern[len(pattern)-1] == '*':
		return strings.HasPrefix(value, pattern[:len(pattern)-1])
	}
	return pattern == value
}

// meets counts a missing HTTP attribute as a match, except in an ALLOW policy.
func (c call) meets(name string, patterns []string, negated, allowing bool) bool {
	values, needsHTTP := c.attribute(name)
	if len(patterns) == 0 || needsHTTP && c.method == "" {
		return len(patterns) == 0 || !allowing
	}
	if name == "request.headers[x-role]" && len(c.roles) > 0 && slices.Contains(patterns, "*") {
		return !negated // The reference requires a value, but Istio's matcher also accepts an empty header.
	}
	return negated != slices.ContainsFunc(patterns, func(p string) bool {
		return slices.ContainsFunc(values, func(v string) bool { return fits(p, v) })
	})
}

func (c call) meetsAny(entries []map[string]fields, wrapper string, allowing bool) bool {
	return len(entries) == 0 || slices.ContainsFunc(entries, func(entry map[string]fields) bool {
		for field, patterns := range entry[wrapper] {
			name, negated := strings.CutPrefix(field, "not")
			if !c.meets(strings.ToLower(name[:1])+name[1:], patterns, negated, allowing) {
				return false
			}
		}
		return true
	})
}

func (a authorization) matches(c call) bool {
	allowing := a.action == "ALLOW"
	return slices.ContainsFunc(a.rules, func(r rule) bool {
		return c.meetsAny(r.From, "source", allowing) && c.meetsAny(r.To, "operation", allowing) && !slices.ContainsFunc(r.When, func(w condition) bool {
			return !c.meets(w.Key, w.Values, false, allowing) || !c.meets(w.Key, w.NotValues, true, allowing)
		})
	})
}

func (in installation) authorizes(c call, waypoint bool) bool {
	listed, allowed := false, false
	for _, a := range in.authorizations {
		switch {
		case !a.selects(c.to) || a.waypoint != waypoint:
		case a.action == "ALLOW":
			listed, allowed = true, allowed || a.matches(c)
		case a.matches(c) && (a.action == "DENY" || !c.approved):
			return false
		}
	}
	return allowed || !listed
}

func (in installation) mutualTLS(c call) string {
	var mesh, namespace, own peerAuthentication
	for _, p := range slices.Backward(in.peers) {
		switch {
		case !p.selects(c.to):
		case p.namespace == rootNamespace:
			mesh = p
		case len(p.labels) == 0:
			namespace = p
		default:
			own = p
		}
	}
	return cmp.Or(own.ports[c.port]["mode"], own.mode, namespace.mode, mesh.mode)
}

func (in installation) trusts(c call) bool {
	return slices.ContainsFunc(in.issuers, func(r requestAuthentication) bool { return r.reads(c) && r.issuer == c.claims["iss"][0] })
}

func (in installation) allows(c call) bool {
	switch {
	case in.jobOptsOut && c.namespace == "ops" && c.account == "job":
		c.namespace, c.account = "", ""
	case in.sidecar.hides(c) && in.sidecar.registryOnly:
		return false
	case in.sidecar.hides(c), in.mutualTLS(c) == "DISABLE", in.disabledForCart && c.to.labels["app"] == "cart" && c.usesService():
		c.namespace, c.account = "", ""
	}
	switch {
	case c.account == "" && in.mutualTLS(c) == "STRICT":
		return false
	case !slices.ContainsFunc(in.issuers, func(r requestAuthentication) bool { return r.reads(c) }):
		c.claims = nil
	case !in.trusts(c):
		return false
	}
	if in.ambient && c.servicePort == 0 {
		c.method = "" // ztunnel reads no requests.
	}
	if c.servicePort == 0 {
		return in.authorizes(c, false)
	}
	first, second := c, c
	first.port = c.servicePort
	second.namespace, second.account, second.method = c.to.namespace, "waypoint", ""
	return in.authorizes(first, true) && in.authorizes(second, false)
}
