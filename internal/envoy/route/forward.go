package route

import (
	"slices"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// forward returns the action that forwards requests to one or more clusters, or nil if there is no
// usable backend. If a cluster does not exist, Envoy responds with 503.
func (s share) forward() *routev3.RouteAction {
	clusters := s.clusters()
	if len(clusters) == 0 {
		return nil
	}
	// Always set the timeout, because 0 disables Envoy's default of 15 s, which would cut off slow
	// responses and streams. The Gateway API leaves the default to the implementation. The stream idle
	// timeout still ends stalled requests.
	action := &routev3.RouteAction{Timeout: durationpb.New(s.Timeout), IdleTimeout: wire.Timeout(s.IdleTimeout)}
	if len(clusters) > 1 || s.hasBackendHeaderChanges() {
		action.ClusterSpecifier = &routev3.RouteAction_WeightedClusters{WeightedClusters: &routev3.WeightedCluster{Clusters: clusters}}
	} else {
		action.ClusterSpecifier = &routev3.RouteAction_Cluster{Cluster: clusters[0].GetName()}
	}
	s.Rewrite.encode(s.Path, action)
	for _, m := range s.Mirrors {
		action.RequestMirrorPolicies = append(action.RequestMirrorPolicies, s.mirror(m))
	}
	return action
}

// clusters returns a weighted cluster for each backend that receives requests.
func (r Route) clusters() []*routev3.WeightedCluster_ClusterWeight {
	var list []*routev3.WeightedCluster_ClusterWeight
	for _, b := range r.Backends {
		if !b.serves() {
			continue
		}
		c := &routev3.WeightedCluster_ClusterWeight{Name: b.Cluster, Weight: wrapperspb.UInt32(b.Weight)}
		if r.hasBackendHeaderChanges() {
			c.RequestHeadersToAdd, c.RequestHeadersToRemove = r.Request.then(b.Request).encode()
			c.ResponseHeadersToAdd, c.ResponseHeadersToRemove = r.Response.then(b.Response).encode()
		}
		list = append(list, c)
	}
	return list
}

// serves reports whether requests go to the backend's cluster.
func (b Backend) serves() bool { return b.Weight > 0 && b.Cluster != "" }

// hasBackendHeaderChanges reports whether any backend has its own header changes. If so, the rule's changes
// are merged into each backend's. Envoy would otherwise apply the rule's changes last and override the
// backend's.
func (r Route) hasBackendHeaderChanges() bool {
	return slices.ContainsFunc(r.Backends, func(b Backend) bool {
		return b.serves() && !(b.Request.isZero() && b.Response.isZero())
	})
}

// mirror returns the mirror policy for m, without Envoy's "-shadow" host suffix. Envoy selects both
// the share and the mirrored requests with the same random value, so the fraction is scaled into the
// share's range. Using millionths keeps mirroring independent of the choice among weighted clusters.
func (s share) mirror(m Mirror) *routev3.RouteAction_RequestMirrorPolicy {
	p := &routev3.RouteAction_RequestMirrorPolicy{Cluster: m.Cluster, DisableShadowHostSuffixAppend: true, HostRewriteLiteral: m.Host}
	if m.PerMillion < Million {
		// Round up so that a small fraction of a non-empty share does not become zero.
		part := (uint64(s.below-s.from)*uint64(m.PerMillion) + Million - 1) / Million
		p.RuntimeFraction = &corev3.RuntimeFractionalPercent{DefaultValue: perMillion(s.from + uint32(part))}
	}
	return p
}

func (w Rewrite) encode(p PathMatch, action *routev3.RouteAction) {
	if w.Host != "" {
		action.HostRewriteSpecifier = &routev3.RouteAction_HostRewriteLiteral{HostRewriteLiteral: w.Host}
	} else if w.ForwardedHost {
		action.HostRewriteSpecifier = &routev3.RouteAction_HostRewriteHeader{HostRewriteHeader: hcm.ForwardedHost}
	}
	switch {
	case w.Path.Capture != nil:
		action.RegexRewrite = substitute(w.Path.Capture.regex, w.Path.Capture.expansion)
	case w.Path.Kind == ReplacePath:
		action.RegexRewrite = substitute("^.*$", w.Path.fullPath())
	case w.Path.Kind == ReplacePrefix:
		action.PrefixRewrite, action.RegexRewrite = w.Path.prefix(p)
	}
}

// fullPath returns the replacement for a full path.
func (c PathChange) fullPath() string {
	if c.Value == "" {
		return "/"
	}
	return c.Value
}

// prefix returns the literal or the regex substitution that replaces the prefix matched by p, or
// neither if the path stays the same. Trailing slashes are ignored, and the resulting path always
// starts with a slash. Replacing "/foo" with "/" needs a regex, because a literal would turn
// "/foo/bar" into "//bar".
func (c PathChange) prefix(p PathMatch) (string, *matcherv3.RegexMatchAndSubstitute) {
	from, to := strings.TrimRight(p.Value, "/"), strings.TrimRight(c.Value, "/")
	expression, needed := eitherCase(from)
	switch {
	case from == "" && to == "":
		return "", nil
	case from == "":
		return to + "/", nil // the matched prefix is "/", so put that slash back
	case to == "":
		return "", substitute("^"+expression+"/?", "/")
	case needed:
		return "", substitute("^"+expression, to)
	}
	return to, nil
}

// substitute returns a regex substitution. The replacement needs no escaping, because validated paths
// contain no backslashes.
func substitute(pattern, with string) *matcherv3.RegexMatchAndSubstitute {
	return &matcherv3.RegexMatchAndSubstitute{Pattern: wire.Regex(pattern), Substitution: with}
}
