package trace

import (
	"fmt"
	"math"
	"slices"
	"strings"

	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/table"
)

// selectedRule is the match that handles a request, with the compiled rules of its route.
type selectedRule struct {
	*table.Entry
	set      httprule.Set // without policies
	backends []key.Service
}

func (a *attempt) rulesOf(e *table.Entry) selectedRule {
	out := selectedRule{Entry: e, backends: a.routed}
	for _, b := range a.view.Bindings(e.Origin, a.gateway.Name) {
		// The bindings differ only in their policies.
		out.set, out.backends = b.Rules, append(out.backends, b.Backends...)
	}
	return out
}

// service returns the Service port behind a cluster of the rule.
func (r selectedRule) service(cluster string) key.Service {
	for _, s := range r.backends {
		if s.Cluster() == cluster {
			return s
		}
	}
	return key.Service{}
}

func (r selectedRule) backendName(cluster string) string {
	s := r.service(cluster)
	if s == (key.Service{}) { // a mirror to a host without a Service
		return cluster
	}
	return backendName(s)
}

func backendName(s key.Service) string { return fmt.Sprintf("%s:%d", s.Service, s.Port) }

// addOutcome adds a share to an equal outcome, or appends a new one.
func (a *attempt) addOutcome(o Outcome, share float64) {
	i := slices.IndexFunc(a.Outcomes, func(known Outcome) bool { known.Percent = 0; return known == o })
	if i < 0 {
		i, a.Outcomes = len(a.Outcomes), append(a.Outcomes, o)
	}
	a.Outcomes[i].Percent = math.Round((a.Outcomes[i].Percent+100*share)*1e4) / 1e4
}

func (a *attempt) outcome(rule selectedRule, action simulate.Action) Outcome {
	o := Outcome{Status: action.Status, Location: action.Location}
	name, _ := routename.Parse(action.Route)
	ofIngress := rule.Origin.Kind == object.Ingress
	switch {
	case a.failedCall.Status != 0:
		o = a.failedCall
	case action.Cluster != "":
		var empty string
		if o, empty = a.backend(rule.service(action.Cluster)); empty != "" {
			o = Outcome{Status: 503, Message: empty}
			break
		}
		o.Host, o.Path = action.Authority, action.Target
		if ofIngress {
			o.Message = a.describeCanary(rule.Entry, rule.service(action.Cluster))
		}
		if name.Has(routename.Session) {
			o.Message = "the request's session selects the backend"
		}
		return o
	case name.Has(routename.Preflight):
		o.Message = "the proxy answers the CORS preflight request"
	case name.Has(routename.PreflightRefused):
		o.Message = "the CORS filter does not allow the origin"
	case action.Location == "" && action.Status/100 == 3 && rule.Direct == nil:
		o.Message = "the rule redirects, but its header changes leave no Location"
	case action.Location == "" && rule.Origin.Kind == object.IngressParameters:
		o.Message = "the default backend lacks its Service, port or ReferenceGrant, or a setting of the class sets this response"
	case action.Location == "" && ofIngress:
		o.Message = a.ingressResponse(rule, action.Status)
	case action.Location == "" && rule.Direct != nil:
		o.Message = "the directResponse of a TrafficPolicy"
	case action.Location == "":
		o.Message = a.failure(rule)
	}
	o.GRPCStatus = a.request.http.GRPCStatus(o.Status)
	return o
}

func isPreflight(action simulate.Action) bool {
	name, _ := routename.Parse(action.Route)
	return name.Has(routename.Preflight) || name.Has(routename.PreflightRefused)
}

// useBackend records that an outcome forwards to a Service port, and returns the port's name.
func (a *attempt) useBackend(s key.Service) string {
	if a.backends == nil {
		a.backends = map[string]key.Service{}
	}
	a.backends[backendName(s)], a.used = s, append(a.used, s.Service.Object(object.Service))
	return backendName(s)
}

// backend returns the outcome of forwarding to a Service port, or the reason why that fails.
func (a *attempt) backend(s key.Service) (o Outcome, empty string) {
	if a.Gateway == "" { // agents build the clusters of the mesh
		return Outcome{Backend: a.useBackend(s)}, ""
	}
	of, service := a.view.Cluster(s), s.Service.Object(object.Service)
	a.used = append(a.used, service)
	if of.Cluster != nil {
		for _, k := range of.Cluster.Origin {
			if p := (Policy{Object: k.String(), Target: service.String(), Detail: "TLS to the backend"}); k.Kind == object.BackendTLSPolicy && !slices.Contains(a.Policies, p) {
				a.Policies = append(a.Policies, p)
			}
		}
	}
	empty = a.explainBackend(s, of.EmptyReason)
	if empty != "" {
		return Outcome{}, empty
	}
	o.Backend = a.useBackend(s)
	if s.Unverified {
		a.note("backend %s is reached over TLS, without verifying its certificate", o.Backend)
	}
	if name := s.Suffix.Options().TLS.VerifiedName; name != "" {
		a.note("backend %s is reached over TLS; requests fail unless its certificate is valid for %s", o.Backend, name)
	}
	if of.Dropped != "" {
		a.note("backend %s: %s", o.Backend, of.Dropped)
	}
	if in, is := a.in.Objects[service].(*corev1.Service); is && in.Spec.Type == corev1.ServiceTypeExternalName {
		a.note("%s is the external name %s; requests fail if it has no permitted address", service, in.Spec.ExternalName)
		if s.Suffix.Options().TargetPort {
			a.note("requests go to its targetPort, %d", backend.ReadPort(s, in).TargetPort)
		}
	}
	if n, origin := countEndpoints(of); !slices.ContainsFunc(origin, func(k object.Key) bool { return a.in.Stubs[k] }) {
		o.Endpoints = n
	}
	return o, ""
}

// countEndpoints returns the number of endpoints of a cluster, and the objects that they come from.
func countEndpoints(of cluster.Cluster) (n int, origin []object.Key) {
	var m endpointv3.ClusterLoadAssignment
	if of.Endpoints == nil || proto.Unmarshal(of.Endpoints.Payload, &m) != nil {
		return len(of.UDP.Addresses), of.UDP.Origin
	}
	for _, group := range m.GetEndpoints() {
		n += len(group.GetLbEndpoints())
	}
	return n, of.Endpoints.Origin
}

// failure explains why a rule responds with an error instead of forwarding.
func (a *attempt) failure(rule selectedRule) string {
	for _, p := range rule.Policies {
		if p.Denies {
			return fmt.Sprintf("%s cannot be enforced: %s", policyName(p), a.policyProblem(p.Policy))
		}
	}
	for _, invalid := range rule.set.Invalid {
		if invalid.Index == rule.Rule {
			return "the rule is invalid: " + invalid.Message
		}
	}
	if slices.ContainsFunc(rule.set.ZeroWeight, func(id httprule.RuleID) bool { return id.Index == rule.Rule }) {
		return "every backend has weight 0"
	}
	var problems []condition.Problem
	for i, b := range rule.Backends {
		if b.Cluster == "" && b.Weight > 0 {
			problems = append(problems, a.unresolved(rule.Origin, fmt.Sprintf("spec.rules[%d].backendRefs[%d]", rule.Rule, i))...)
		}
	}
	for _, p := range rule.set.Unresolved {
		if strings.HasPrefix(p.Field, fmt.Sprintf("spec.rules[%d].", rule.Rule)) {
			problems = append(problems, p)
		}
	}
	if len(problems) == 0 {
		return "the rule has no backendRefs"
	}
	return condition.Combine(problems).Message
}

// unresolved returns the problems that a route's status reports for the backendRef at a field path.
func (a *attempt) unresolved(route object.Key, path string) []condition.Problem {
	var list []condition.Problem
	for _, cause := range a.view.Status(route).Causes {
		if cause.Path == path && cause.Type == string(gatewayv1.RouteConditionResolvedRefs) {
			list = append(list, cause.Problem)
		}
	}
	return list
}
