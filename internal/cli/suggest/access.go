package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
)

// The limits of the CRDs on their lists.
const (
	maxRules, maxCallers, maxPorts = 32, 64, 16
	maxEntries, maxMethods         = 16, 16 // in a rule, and in an entry of http
	maxPaths                       = 32     // in an entry of http or grpc
)

var accountPath = regexp.MustCompile(`^/ns/([a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?)/sa/([a-z0-9](?:[-a-z0-9.]{0,251}[a-z0-9])?)$`)

// caller is an AccessSource. An empty account stands for all.
type caller struct{ namespace, account string }

func (c caller) String() string { return c.namespace + "/" + c.account }

// grant is a caller and a port. Port 0 stands for all ports.
type grant struct {
	caller
	port uint32
}

// requests is what one grant allows.
type requests struct {
	all   bool
	http  map[string][]mesh.PathPattern // by method; an empty method or pattern stands for all
	grpc  []mesh.PathPattern
	level int // see observe.Merge
}

func (r *requests) add(o *requests) {
	r.all, r.grpc = r.all || o.all, append(r.grpc, o.grpc...)
	for method, paths := range o.http {
		r.http[method] = append(r.http[method], paths...)
	}
}

type grants map[grant]*requests

func (gs grants) at(g grant) *requests {
	if gs[g] == nil {
		gs[g] = &requests{http: map[string][]mesh.PathPattern{}}
	}
	return gs[g]
}

// accessRules returns rules that allow the calls, and explains each choice that is wider than them.
func (c *Cluster) accessRules(calls []observe.Call, plaintext []configv1.PlaintextPort, n notes) []configv1.AccessPolicyRule {
	gs := grantsOf(calls, c.settings.TrustDomain, n)
	for g, r := range gs {
		c.noteSharing(g.caller, n)
		if opens(plaintext, g.port) && !r.all {
			r.all = true
			n.add("The callers of port %d get the whole port, because a port in plaintextPorts cannot have http or grpc rules.", g.port)
		}
	}
	for _, step := range wideningSteps() {
		if step.apply != nil {
			gs = step.apply(gs)
			n.add("To fit the size limits, %s.", step.effect)
		}
		if rules, fit := gs.fit(n); fit {
			return rules
		}
	}
	panic("one rule for all callers and ports always fits")
}

func grantsOf(calls []observe.Call, trustDomain string, n notes) grants {
	gs, streams := grants{}, map[uint32]bool{}
	for _, c := range calls {
		path, local := strings.CutPrefix(c.Identity, "spiffe://"+trustDomain)
		names := accountPath.FindStringSubmatch(path)
		if !local || names == nil {
			n.add("Left out: %q called port %d, but is no ServiceAccount of the trust domain.", c.Identity, c.Port)
			continue
		}
		g := grant{caller{names[1], names[2]}, c.Port}
		switch c.Kind {
		case observe.HTTP:
			gs.at(g).http[c.Method] = append(gs.at(g).http[c.Method], c.Paths...)
			if slices.Contains(c.Paths, "/{id}") {
				n.add("The pattern /{id} at port %d matches every path with one segment, such as /admin. Exclude such paths with notPaths.", c.Port)
			}
			if slices.ContainsFunc(c.Paths, isFallback) {
				n.add("%s sent paths to port %d that only a pattern with a final /* matches, such as a path with an empty segment.", g.caller, c.Port)
			}
		case observe.GRPC:
			gs.at(g).grpc = append(gs.at(g).grpc, c.Paths...)
		case observe.Unclear:
			gs.at(g).http[c.Method] = append(gs.at(g).http[c.Method], "")
			n.add("%s sent an ambiguous path to port %d, such as one with a dot segment, so it may send %s requests with any path.", g.caller, c.Port, cmp.Or(c.Method, "all"))
		case observe.Tunnel:
			gs.at(g).all = true
			n.add("%s used CONNECT or an upgrade on port %d, which requires the whole port.", g.caller, c.Port)
		case observe.TCP:
			gs.at(g).all, streams[c.Port] = true, true
			n.add("Port %d carried TCP connections, so its callers get the whole port. If it serves HTTP, set appProtocol on its Service.", c.Port)
		case observe.Denied:
			n.add("Left out: requests of %s to port %d that an enforced policy denied.", g.caller, c.Port)
		case observe.Wildcard:
			n.add("Left out: requests of %s to port %d whose path looks like a pattern, such as %q.", g.caller, c.Port, cmp.Or(c.Paths...))
		default:
			n.add("Left out: calls of %s to port %d of the unknown kind %q; upgrade aetherctl.", g.caller, c.Port, c.Kind)
		}
	}
	for g, r := range gs { // even in audit mode, an HTTP rule would make the mesh parse those connections
		r.all = r.all || streams[g.port]
	}
	return gs
}

// isFallback reports whether a pattern ends with /* only because no narrower one matches.
func isFallback(p mesh.PathPattern) bool {
	return strings.HasSuffix(string(p), "/*") && !strings.HasSuffix(string(p), observe.NextAssets)
}

// wideningStep allows more in order to need fewer rules.
type wideningStep struct {
	effect string
	apply  func(grants) grants
}

func wideningSteps() []wideningStep {
	whole := func(widen func(grant) grant) func(grants) grants {
		return func(gs grants) grants {
			out := grants{}
			for g := range gs {
				out.at(widen(g)).all = true
			}
			return out
		}
	}
	return []wideningStep{
		{},
		{"the callers of a port share their requests", grants.sharePorts},
		{"the rules allow whole ports", whole(func(g grant) grant { return g })},
		{"the rules allow whole namespaces", whole(func(g grant) grant { return grant{caller{namespace: g.namespace}, g.port} })},
		{"the rules allow all ports", whole(func(g grant) grant { return grant{caller: g.caller} })},
		{"the rules allow all callers", whole(func(grant) grant { return grant{caller: caller{namespace: configv1.AnyNamespace}} })},
	}
}

func (gs grants) sharePorts() grants {
	shared, out := grants{}, grants{}
	for g, r := range gs {
		if out[g] = r; !r.all {
			out[g] = shared.at(grant{port: g.port})
			out[g].add(r)
		}
	}
	return out
}

// fit merges the paths of the largest grants until the rules are small enough, or until merging cannot help.
func (gs grants) fit(n notes) ([]configv1.AccessPolicyRule, bool) {
	for {
		rules, sizes := gs.rules()
		policy := podpolicy.Compile(&configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{Rules: rules}}, "", "")
		sum := podpolicy.SumAccess([]podpolicy.Policy{policy}, "", "")
		if !sum.TooManyRules {
			fit := !sum.TooManyGrants && len(rules) <= maxRules
			for g, r := range gs {
				if fit && r.level > 0 {
					n.add("To fit the size limits, requests to port %d are merged into wider patterns.", g.port)
				}
			}
			return rules, fit
		}
		maps.DeleteFunc(sizes, func(r *requests, _ int) bool { return r.level == observe.MaxLevel })
		if len(sizes) == 0 {
			return nil, false
		}
		largest := slices.Max(slices.Collect(maps.Values(sizes)))
		for r, size := range sizes {
			if 2*size > largest {
				r.level++
			}
		}
	}
}

// rules gives callers and ports with the same requests one rule. It also returns the number of paths in the grants
// that have any.
func (gs grants) rules() (rules []configv1.AccessPolicyRule, sizes map[*requests]int) {
	sizes = map[*requests]int{}
	texts, matches := map[*requests]string{}, map[string]configv1.AccessPolicyRule{}
	type portKey struct {
		port uint32
		text string
	}
	var order []portKey
	callers := map[portKey][]caller{}
	for _, g := range slices.SortedFunc(maps.Keys(gs), func(a, b grant) int {
		return cmp.Or(cmp.Compare(a.port, b.port), cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.account, b.account))
	}) {
		r := gs[g]
		if texts[r] == "" {
			m, size := r.match()
			texts[r] = fmt.Sprint(m.HTTP, m.GRPC)
			if matches[texts[r]] = m; size > 0 {
				sizes[r] = size
			}
		}
		k := portKey{g.port, texts[r]}
		if callers[k] == nil {
			order = append(order, k)
		}
		callers[k] = append(callers[k], g.caller)
	}
	for _, same := range groupBy(order, func(k portKey) string { return fmt.Sprint(k.text, callers[k]) }) {
		rule := matches[same[0].text]
		for _, c := range callers[same[0]] {
			from := configv1.AccessSource{Namespace: c.namespace}
			if c.account != "" {
				from.ServiceAccount = &c.account
			}
			rule.From = append(rule.From, from)
		}
		for _, k := range same {
			if k.port != 0 {
				rule.Ports = append(rule.Ports, int32(k.port))
			}
		}
		rules = append(rules, split(rule)...)
	}
	return rules, sizes
}

// split returns rules whose lists are within the CRD's limits.
func split(whole configv1.AccessPolicyRule) (rules []configv1.AccessPolicyRule) {
	web, grpc := chunks(whole.HTTP, maxEntries), chunks(whole.GRPC, maxEntries)
	n := max(len(web), len(grpc))
	web, grpc = append(web, make([][]configv1.HTTPAccess, n)...), append(grpc, make([][]configv1.GRPCAccess, n)...)
	for _, from := range chunks(whole.From, maxCallers) {
		for _, ports := range chunks(whole.Ports, maxPorts) {
			for i := range n {
				rules = append(rules, configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: from, Ports: ports, HTTP: web[i], GRPC: grpc[i]})
			}
		}
	}
	return rules
}

// match returns the requests as the fields http and grpc of a rule, and their number of paths.
func (r *requests) match() (m configv1.AccessPolicyRule, size int) {
	if r.all || slices.Contains(r.http[""], "") {
		return m, 0
	}
	byMethod, grpc := maps.Clone(r.http), r.grpc
	if r.level == observe.MaxLevel && len(grpc) > 0 {
		byMethod[http.MethodPost], grpc = slices.Concat(byMethod[http.MethodPost], grpc), nil
	}
	for method, paths := range byMethod {
		if byMethod[method] = nil; !slices.Contains(paths, "") {
			byMethod[method] = observe.Merge(paths, r.level)
		}
	}
	for _, same := range groupBy(slices.Sorted(maps.Keys(byMethod)), func(method string) string { return fmt.Sprint(byMethod[method]) }) {
		paths := mesh.Strings[configv1.AccessPath](byMethod[same[0]])
		if same[0] == "" {
			same = nil
		}
		for _, methods := range chunks(same, maxMethods) {
			for _, some := range chunks(paths, maxPaths) {
				m.HTTP, size = append(m.HTTP, configv1.HTTPAccess{Methods: methods, Paths: some}), size+max(1, len(some))
			}
		}
	}
	services := map[string][]string{}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(grpc))) {
		service, method, _ := strings.Cut(strings.TrimPrefix(string(path), "/"), "/")
		if services[service] = append(services[service], method); r.level > 0 {
			services[service] = nil
		}
	}
	for _, service := range slices.Sorted(maps.Keys(services)) {
		for _, methods := range chunks(services[service], maxPaths) {
			m.GRPC, size = append(m.GRPC, configv1.GRPCAccess{Service: service, Methods: methods}), size+max(1, len(methods))
		}
	}
	return m, size
}

// chunks returns one nil chunk for an empty list.
func chunks[T any](list []T, n int) [][]T {
	if len(list) == 0 {
		return [][]T{nil}
	}
	return slices.Collect(slices.Chunk(list, n))
}

// groupBy returns the groups in the order of their first members.
func groupBy[T any](list []T, key func(T) string) (groups [][]T) {
	index := map[string]int{}
	for _, v := range list {
		k := key(v)
		if _, known := index[k]; !known {
			index[k], groups = len(groups), append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], v)
	}
	return groups
}
