package protection

import (
	"cmp"
	"encoding/json"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
)

const (
	authorizationPolicy   object.Kind = "AuthorizationPolicy"
	peerAuthentication    object.Kind = "PeerAuthentication"
	requestAuthentication object.Kind = "RequestAuthentication"
	sidecar               object.Kind = "Sidecar"
	envoyFilter           object.Kind = "EnvoyFilter"
	wasmPlugin            object.Kind = "WasmPlugin"
	virtualServiceKind    object.Kind = "VirtualService"
)

type istioMode struct{ Mode string }

// istioSpec has the relevant fields of all of Istio's policies.
type istioSpec struct {
	Selector         struct{ MatchLabels labels.Set }
	WorkloadSelector struct{ Labels labels.Set }
	TargetRef        *object.Key
	TargetRefs       []object.Key

	Action                string
	Rules                 []map[string]json.RawMessage
	JWTRules              []json.RawMessage
	MTLS                  istioMode
	PortLevelMTLS         map[uint16]istioMode
	OutboundTrafficPolicy *istioMode
	ConfigPatches         []struct {
		Match struct{ Context string }
		Patch json.RawMessage
	}
}

// istioPolicy is an object of Istio that selects pods or gateways.
type istioPolicy struct {
	Check
	istioSpec
	object.Key
	labels labels.Set
	// A policy that checks calls does so at gateways, at pods, or at both.
	atGateways, atPods bool
}

func (f *finder) readIstio() {
	f.istioGateways = map[object.Key][]listener{}
	for _, o := range slice.Where(f.Foreign, func(o *foreign.Object) bool { return o.Product == foreign.Istio }) {
		switch o.Key.Kind {
		case object.Gateway:
			f.readIstioGateway(o)
		case virtualServiceKind:
			f.readVirtualService(o)
		case authorizationPolicy, peerAuthentication, requestAuthentication, sidecar, envoyFilter, wasmPlugin:
			f.istioPolicies = append(f.istioPolicies, readIstioPolicy(o))
		default:
		}
	}
}

func readIstioPolicy(o *foreign.Object) istioPolicy {
	p := istioPolicy{Key: o.Key}
	err := o.Spec(&p.istioSpec)
	p.labels = labels.Merge(p.Selector.MatchLabels, p.WorkloadSelector.Labels)
	if p.TargetRef != nil {
		p.TargetRefs = append(p.TargetRefs, *p.TargetRef)
	}
	name, checks := extensionCheck, false
	switch {
	case err != nil:
		name, checks = malformedCheck, true
	case p.Kind == authorizationPolicy:
		p.Action = cmp.Or(p.Action, "ALLOW")
		name = p.Action + " policy"
		checks = p.Action != "AUDIT" && o.Meta.Annotations["istio.io/dry-run"] != "true" && (p.Action == "ALLOW" || len(p.Rules) > 0)
	case p.Kind == requestAuthentication:
		name, checks = tokenCheck, len(p.JWTRules) > 0
	case p.Kind == peerAuthentication:
		name = mutualTLSCheck
	case p.Kind == sidecar:
		name = egressCheck
	case p.Kind == wasmPlugin:
		checks = true
	}
	p.Check = checkOf(o, "spec", name)
	p.atGateways, p.atPods = checks, checks
	for _, patch := range p.ConfigPatches {
		if context := patch.Match.Context; foreign.MayCheckAccess(patch.Patch) && context != "SIDECAR_OUTBOUND" {
			p.atGateways = p.atGateways || context != "SIDECAR_INBOUND"
			p.atPods = p.atPods || context != "GATEWAY"
		}
	}
	return p
}

func hasLabels(set, wanted labels.Set) bool { return labels.ValidatedSetSelector(wanted).Matches(set) }

// selectsPod reports whether a policy selects a pod by its labels. A pod without a namespace may be in any.
func (f *finder) selectsPod(p istioPolicy, pod Pod) bool {
	inScope := p.Namespace == pod.Namespace || p.Namespace == f.istio.RootNamespace || pod.Namespace == "" && len(p.labels) > 0
	return len(p.TargetRefs) == 0 && inScope && hasLabels(pod.Labels, p.labels)
}

func (p istioPolicy) targets(k object.Key) bool {
	return slices.ContainsFunc(p.TargetRefs, func(ref object.Key) bool {
		return ref.Kind == k.Kind && ref.Name == k.Name && (k.Namespace == "" || k.Namespace == p.Namespace)
	})
}

// restricting removes the ALLOW policies from those of one proxy if one of them allows every call.
func restricting(list []istioPolicy) []istioPolicy {
	open := slices.ContainsFunc(list, func(p istioPolicy) bool {
		return p.Action == "ALLOW" && p.Check.Name != malformedCheck && slices.ContainsFunc(p.Rules, func(r map[string]json.RawMessage) bool { return r != nil && len(r) == 0 })
	})
	return slice.Where(list, func(p istioPolicy) bool { return !open || p.Action != "ALLOW" })
}
