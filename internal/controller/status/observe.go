package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/report"
)

// Condition types and reasons that depend on the state of proxies. The Gateway API defines no
// Programmed condition for routes, so that type has Aether's domain as a prefix.
const (
	RouteProgrammed = "config.aether.io/Programmed"
	MeshApplied     = "Applied"

	ReasonRefused     = "RefusedByProxy"
	ReasonUnavailable = "PortUnavailable"
	ReasonProgressing = "Progressing"
	ReasonApplied     = "Applied"
	ReasonRejected    = "Rejected"
	ReasonPartlySeen  = "PartlySeen"
)

// cannotBind appears in Envoy's error when a port is in use, is privileged, or is on an address that
// the host lacks. Example: "cannot bind '127.0.0.1:80': Permission denied".
const cannotBind = "cannot bind"

// phase is the rollout state of a status. A status has the highest phase of its conditions.
type phase uint8

const (
	settled     phase = iota // nothing to wait for
	progressing              // proxies have not responded yet
	rejected                 // a proxy rejected the configuration, or the object is invalid or quarantined
)

// outcome is the observed value of one condition.
type outcome struct {
	phase   phase
	status  metav1.ConditionStatus
	reason  string
	message string
}

// inputs is a copy of the engine's state for one object, from which its status is computed.
type inputs struct {
	desired           routing.Status
	rejection         string            // why the object is invalid or quarantined, if it is
	infraProblem      condition.Problem // Gateways only
	rollout           rolloutReport     // MeshConfigs only
	partial           bool              // see Config.Partial
	added             map[string]Addition
	previous, written *Document // the last computed and the last written status; may be nil
}

// compute completes the desired status with the state of proxies. It returns nil if the status
// should be removed.
func (in *inputs) compute(proxies Observer, now time.Time) (*Document, phase) {
	d := &Document{Key: in.desired.Key, Generation: in.desired.Generation, UID: in.desired.UID, Status: in.desired.Value}
	p := settled
	switch v := in.desired.Value.(type) {
	case nil:
		return nil, settled
	case *gatewayv1.GatewayStatus:
		next := v.DeepCopy()
		d.Status, p = next, in.observeListeners(proxies, conditionLists(next))
		applyInfraProblem(next, in.infraProblem)
	case *gatewayv1.ListenerSetStatus:
		next := v.DeepCopy()
		d.Status, p = next, in.observeListeners(proxies, conditionLists(next))
	case *gatewayv1.RouteStatus:
		next := copyConditions(v)
		d.Status, p = next, in.observeRoute(proxies, next.Parents)
	case *report.IngressStatus:
		next := &report.IngressStatus{LoadBalancer: v.LoadBalancer, RouteStatus: *copyConditions(&v.RouteStatus)}
		d.Status, p = next, in.observeRoute(proxies, next.Parents)
	case *configv1.MeshConfigStatus:
		next, r := v.DeepCopy(), in.rollout
		next.Proxies = &configv1.MeshConfigProxies{Total: int32(r.total), Applied: int32(r.applied), Laggards: r.laggards}
		o := r.condition(in.rejection)
		in.set(&next.Conditions, MeshApplied, o)
		d.Status, p = next, o.phase
	case *configv1.AccessPolicyStatus:
		next := v.DeepCopy()
		d.Status, p = next, in.observePodPolicy(proxies, &next.Conditions)
	case *gatewayv1.GatewayClassStatus:
		d.Status = v.DeepCopy()
	case *gatewayv1.PolicyStatus:
		next := v.DeepCopy()
		d.Status, p = next, in.observePolicy(next.Ancestors)
	}
	lists := conditionLists(d.Status)
	d.Absent = applyAdditions(lists[topLevel], d.UID, in.added)
	stamp(lists, now, in.written, in.previous)
	return d, p
}

// copyConditions returns a route status with its own condition lists, each with capacity for one more. It
// shares the parent references with s, because the engine keeps both statuses of every route.
func copyConditions(s *gatewayv1.RouteStatus) *gatewayv1.RouteStatus {
	parents := slices.Clone(s.Parents)
	for i := range parents {
		if list := parents[i].Conditions; list != nil {
			parents[i].Conditions = append(make([]metav1.Condition, 0, len(list)+1), list...)
		}
	}
	return &gatewayv1.RouteStatus{Parents: parents}
}

// observeRoute sets the Programmed condition for each parent of a route.
func (in *inputs) observeRoute(proxies Observer, parents []gatewayv1.RouteParentStatus) (p phase) {
	if in.rejection != "" {
		for i := range parents {
			in.set(&parents[i].Conditions, RouteProgrammed, outcome{rejected, metav1.ConditionFalse, ReasonRefused, in.rejection})
		}
		return rejected
	}
	for _, r := range in.desired.Requirements {
		if r.Parent < len(parents) {
			o := in.programmedOutcome(proxies.Verdict(r.Scope, r.Resources, r.Port), in.wasTrue(routePath(r.Parent), RouteProgrammed))
			in.set(&parents[r.Parent].Conditions, RouteProgrammed, o)
			p = max(p, o.phase)
		}
	}
	return p
}

// observePolicy adds a false Programmed condition to each ancestor of a quarantined policy.
func (in *inputs) observePolicy(ancestors []gatewayv1.PolicyAncestorStatus) phase {
	if in.rejection == "" {
		return settled
	}
	for i := range ancestors {
		in.set(&ancestors[i].Conditions, RouteProgrammed, outcome{rejected, metav1.ConditionFalse, ReasonRefused, in.rejection})
	}
	return rejected
}

// observeListeners sets Programmed on each valid listener and on their Gateway or ListenerSet,
// which is programmed if all of those listeners are.
func (in *inputs) observeListeners(proxies Observer, lists map[string]*[]metav1.Condition) (p phase) {
	const programmed = string(gatewayv1.GatewayConditionProgrammed)
	overall := outcome{settled, metav1.ConditionTrue, string(gatewayv1.GatewayReasonProgrammed), "all valid listeners are live on all responsive proxies"}
	for _, r := range in.desired.Requirements {
		path := listenerPath(r.Section)
		if lists[path] == nil { // a ListenerSet's listener affects only the Gateway's top-level condition
			path = topLevel
		}
		o := in.programmedOutcome(proxies.Verdict(r.Scope, r.Resources, r.Port), in.wasTrue(path, programmed))
		p = max(p, o.phase)
		if path != topLevel {
			in.set(lists[path], programmed, o)
		}
		if o.status != metav1.ConditionTrue && overall.status == metav1.ConditionTrue {
			overall = o
			overall.message = fmt.Sprintf("listener %s: %s", r.Section, o.message)
			if o.reason != string(gatewayv1.GatewayReasonPending) {
				overall.reason = string(gatewayv1.GatewayReasonInvalid)
			}
		}
	}
	// Keep a False condition from the routing graph, such as AddressNotAssigned.
	if len(in.desired.Requirements) > 0 && !meta.IsStatusConditionFalse(*lists[topLevel], programmed) {
		in.set(lists[topLevel], programmed, overall)
	}
	return p
}

// applyInfraProblem reports an infrastructure problem in a Gateway's Programmed condition. The
// problem replaces a generic reason, such as Pending. A programmed Gateway stays programmed, and gets
// Effective=False unless the controller is only waiting.
func applyInfraProblem(gw *gatewayv1.GatewayStatus, problem condition.Problem) {
	switch c := meta.FindStatusCondition(gw.Conditions, string(gatewayv1.GatewayConditionProgrammed)); {
	case c == nil, problem.IsZero():
	case c.Status == metav1.ConditionTrue:
		c.Message += "; however, " + problem.Message
		if problem.Reason != string(gatewayv1.GatewayReasonPending) {
			put(&gw.Conditions, metav1.Condition{
				Type: condition.Effective, Status: metav1.ConditionFalse, Reason: problem.Reason, Message: problem.Message, ObservedGeneration: c.ObservedGeneration,
			})
		}
	case c.Status == metav1.ConditionUnknown, c.Reason == string(gatewayv1.GatewayReasonPending), c.Reason == string(gatewayv1.GatewayReasonAddressNotAssigned):
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, problem.Reason, problem.Message
	}
}

// programmedOutcome derives a Programmed condition from the state of proxies. Configuration that was
// live stays so until a proxy reports otherwise, because disconnected proxies keep serving it.
func (in *inputs) programmedOutcome(v fleet.Verdict, wasLive bool) outcome {
	switch {
	case len(v.Refused) > 0:
		reason := ReasonRefused
		if strings.Contains(v.Refused[0].Detail, cannotBind) {
			reason = ReasonUnavailable
		}
		return outcome{rejected, metav1.ConditionFalse, reason, formatRejections(v.Refused)}
	case len(v.Unbound) > 0:
		// Proxies report bound ports after they acknowledge, so this state may be transient.
		return outcome{progressing, metav1.ConditionFalse, ReasonUnavailable, "the port is not bound on " + formatLaggards(v.Unbound)}
	case v.IsLive(), wasLive:
		// Do not name lagging proxies: a settled status is not updated when they catch up.
		return outcome{settled, metav1.ConditionTrue, string(gatewayv1.GatewayReasonProgrammed), "live on all responsive proxies"}
	case v.Total == 0 && in.partial:
		return outcome{progressing, metav1.ConditionUnknown, string(gatewayv1.GatewayReasonPending), "no proxy is connected to this controller replica, and another replica does not report its connections"}
	case v.Total == 0:
		return outcome{progressing, metav1.ConditionFalse, string(gatewayv1.GatewayReasonPending), "no proxy is connected and up to date yet" + laggingSuffix(v)}
	default:
		return outcome{progressing, metav1.ConditionFalse, string(gatewayv1.GatewayReasonPending), fmt.Sprintf("live on %d of %d proxies", v.Live, v.Total) + laggingSuffix(v)}
	}
}

func formatRejections(refused []fleet.ProxyRejection) string {
	var parts []string
	for _, r := range refused {
		parts = append(parts, fmt.Sprintf("%s rejected %s: %s", r.Proxy, r.Name, r.Detail))
	}
	return strings.Join(parts, "; ")
}

func laggingSuffix(v fleet.Verdict) string {
	if len(v.Laggards) == 0 {
		return ""
	}
	return "; lagging: " + formatLaggards(v.Laggards)
}

func formatLaggards(laggards []fleet.Laggard) string {
	var parts []string
	for _, l := range laggards {
		parts = append(parts, fmt.Sprintf("%s (%s)", l.Proxy, l.Reason))
	}
	return strings.Join(parts, ", ")
}

// wasTrue reports whether the condition was already True for this generation.
func (in *inputs) wasTrue(path, conditionType string) bool {
	if in.previous == nil || in.previous.Generation != in.desired.Generation {
		return false
	}
	list := conditionLists(in.previous.Status)[path]
	return list != nil && meta.IsStatusConditionTrue(*list, conditionType)
}

func (in *inputs) set(list *[]metav1.Condition, conditionType string, o outcome) {
	put(list, metav1.Condition{Type: conditionType, Status: o.status, Reason: o.reason, Message: o.message, ObservedGeneration: in.desired.Generation})
}
