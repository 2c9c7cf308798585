package route

import (
	"math"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
)

// PolicyMetadata is the namespace of the route metadata that maps each policy kind to the
// <namespace>/<name> of the policies that apply, joined by commas. It exists for people and tools that read a
// config dump.
const PolicyMetadata = "aether.policy"

// AppliedPolicy records that a policy applies to a route.
type AppliedPolicy struct {
	Policy  object.Key
	Target  object.Key // the Gateway, ListenerSet or route that the policy names
	Section string     // the listener or rule of Target; empty for the whole object
	Denies  bool       // the policy is unusable and fails closed, so the route returns an error status
	// Restricts means that the policy limits who may use the route. See [WithGuards].
	Restricts bool
	// Hides means that the policy answers with an error status in place of a backend. Guards apply as well.
	Hides bool
	// RedirectsFirst means that checks are omitted because the route only redirects to HTTPS.
	RedirectsFirst bool
	Inline         bool     // Policy is not an object, but stands for settings of Target
	Variant        string   // distinguishes the checks that one inline policy has on different routes
	Omitted        []string // the fields of the policy's spec that do not apply to the route
	Paths          []OwnPath
}

// needsPolicyMetadata is false if the route has only the traffic settings of an Ingress. Nearly every Ingress
// has those, the route's name identifies the Ingress, and the metadata takes 1.3 kB in Envoy.
func (r Route) needsPolicyMetadata() bool {
	for _, p := range r.Policies {
		if !p.Inline || p.Denies {
			return true
		}
	}
	return r.protected()
}

// applyPolicies makes the given Envoy routes run the filters of r's policies.
func (r Route) applyPolicies(list []*routev3.Route, vhost Host) error {
	if len(r.Policies) == 0 && len(r.Chains) == 0 {
		return nil
	}
	names := &structpb.Struct{Fields: map[string]*structpb.Value{}}
	for _, p := range r.Policies {
		kind, name := string(p.Policy.Kind), p.Policy.Namespace+"/"+p.Policy.Name
		if earlier := names.GetFields()[kind]; earlier != nil {
			name = earlier.GetStringValue() + "," + name
		}
		names.Fields[kind] = structpb.NewStringValue(name)
	}
	var selection map[string]*anypb.Any
	if len(r.Chains) > 0 {
		var err error
		if selection, err = stage.Select(r.Chains, vhost.Name); err != nil {
			return err
		}
	}
	for _, m := range list {
		if r.needsPolicyMetadata() {
			m.Metadata = &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{PolicyMetadata: names}}
		}
		for _, c := range r.Chains {
			if c.BodyBuffer > m.GetRequestBodyBufferLimit().GetValue() {
				m.RequestBodyBufferLimit = wrapperspb.UInt64(c.BodyBuffer)
			}
		}
		preventReplay(m, r.Chains)
		for filter, config := range selection {
			wire.ConfigureFilter(m, filter, config)
		}
	}
	return nil
}

// RequirePolicyFilter returns the Envoy routes that must precede the routes of a virtual host. If one of those
// relies on the filters of a policy to restrict access, requests that meet the conditions get 503 from a
// connection manager that would not run these filters (ADR 0061).
func RequirePolicyFilter(host string, routes []Route, conditions []HeaderMatch) []*routev3.Route {
	revision := 0
	for i := range routes {
		revision = max(revision, routes[i].requiredRevision())
	}
	if revision == 0 {
		return nil
	}
	recent := &routev3.HeaderMatcher_RangeMatch{RangeMatch: &typev3.Int64Range{Start: int64(revision), End: math.MaxInt32}}
	outdated := &routev3.HeaderMatcher{Name: hcm.PolicyHeader, HeaderMatchSpecifier: recent, InvertMatch: true, TreatMissingHeaderAsEmpty: true}
	match := &routev3.RouteMatch{PathSpecifier: &routev3.RouteMatch_Prefix{Prefix: ""}, Headers: []*routev3.HeaderMatcher{outdated}}
	for _, h := range conditions {
		match.Headers = append(match.Headers, h.encode())
	}
	return []*routev3.Route{{Name: host + "|outdated-listener", Match: match, Action: Respond(503)}}
}

// requiredRevision returns the first [stage.Revision] that runs the filters of a route that restricts access, or 0 for
// other routes.
func (r Route) requiredRevision() int {
	revision := 0
	for _, c := range r.Chains {
		if r.protected() && !c.Advisory && c.Stage != stage.Buffer { // buffering decides nothing
			revision = max(revision, c.Stage.Since())
		}
	}
	return revision
}

// Clusters returns the clusters of the route's valid backends and of all its mirrors.
func (r Route) Clusters() []string {
	var list []string
	mirrors := func(f Filters) {
		for _, m := range f.Mirrors {
			list = append(list, m.Cluster)
		}
	}
	mirrors(r.Filters)
	for _, b := range r.Backends {
		if b.Cluster != "" {
			list = append(list, b.Cluster)
		}
		mirrors(b.Filters)
	}
	return list
}
