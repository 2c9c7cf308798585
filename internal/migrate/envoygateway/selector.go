package envoygateway

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/infra"
)

const (
	ownerNameLabel      = group + "/owning-gateway-name"
	ownerNamespaceLabel = group + "/owning-gateway-namespace"
	ownerClassLabel     = group + "/owning-gatewayclass"
)

// podSelectors converts the selectors in the scheduling rules of one Gateway's proxies.
type podSelectors struct {
	proxy   effective
	field   string
	old     labels.Set // The labels of Envoy Gateway's pods.
	gateway string     // The name of the new Gateway.
}

// ownerLabels returns the labels that tell the pods of a Gateway from Envoy Gateway's other proxies.
func ownerLabels(old *gatewayv1.Gateway, merged bool) labels.Set {
	if merged {
		return labels.Set{ownerClassLabel: string(old.Spec.GatewayClassName)}
	}
	// Pods have the last label if Envoy Gateway runs them in the Gateway's namespace.
	return labels.Set{ownerNameLabel: old.Name, ownerNamespaceLabel: old.Namespace, gatewayv1.GatewayNameLabelKey: old.Name}
}

func isReservedLabel(name string) bool {
	return strings.HasPrefix(name, "app.kubernetes.io/") || strings.HasPrefix(name, gatewayv1.GroupName+"/")
}

func (g *gateway) podSelectors(e effective, field string, owner, own labels.Set) podSelectors {
	old := labels.Set{"app.kubernetes.io/name": "envoy", "app.kubernetes.io/component": "proxy", "app.kubernetes.io/managed-by": "envoy-gateway"}
	for name, value := range g.object.Spec.Infrastructure.Labels {
		old[string(name)] = string(value)
	}
	maps.Copy(old, owner)
	maps.Copy(old, own)
	return podSelectors{proxy: e, field: field, old: old, gateway: g.object.Name}
}

// convert makes the rules that select Envoy Gateway's pods select those of the new Gateway.
func (s podSelectors) convert(pod *configv1.PodTemplate) {
	for i := range pod.TopologySpreadConstraints {
		spread := &pod.TopologySpreadConstraints[i]
		term := corev1.PodAffinityTerm{LabelSelector: spread.LabelSelector, MatchLabelKeys: spread.MatchLabelKeys}
		s.convertTerm(s.field+".topologySpreadConstraints", &term)
		spread.LabelSelector = term.LabelSelector
		spread.MatchLabelKeys = term.MatchLabelKeys
	}
	if pod.Affinity == nil {
		return
	}
	if a := pod.Affinity.PodAffinity; a != nil {
		s.convertTerms(s.field+".affinity.podAffinity", a.RequiredDuringSchedulingIgnoredDuringExecution, a.PreferredDuringSchedulingIgnoredDuringExecution)
	}
	if a := pod.Affinity.PodAntiAffinity; a != nil {
		s.convertTerms(s.field+".affinity.podAntiAffinity", a.RequiredDuringSchedulingIgnoredDuringExecution, a.PreferredDuringSchedulingIgnoredDuringExecution)
	}
}

func (s podSelectors) convertTerms(field string, required []corev1.PodAffinityTerm, preferred []corev1.WeightedPodAffinityTerm) {
	for i := range required {
		s.convertTerm(field, &required[i])
	}
	for i := range preferred {
		s.convertTerm(field, &preferred[i].PodAffinityTerm)
	}
}

func (s podSelectors) convertTerm(field string, term *corev1.PodAffinityTerm) {
	selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
	if err != nil {
		s.proxy.Unsupported(field, "the selector is invalid: %v", err)
		return
	}
	requirements, _ := selector.Requirements()
	excludesOwn := slices.ContainsFunc(term.MismatchLabelKeys, s.isLost)
	if !excludesOwn && !slices.ContainsFunc(requirements, s.namesProxies) && !slices.ContainsFunc(term.MatchLabelKeys, s.isLost) {
		return
	}
	if excludesOwn || !selector.Matches(s.old) {
		s.proxy.Differs(field, "the rule for %q uses Envoy Gateway's labels for other pods than this Gateway's, and is copied; select Aether's proxies by %s and their namespace", selector, gatewayv1.GatewayNameLabelKey)
		return
	}
	if !slices.ContainsFunc(requirements, namesOneOwner) && !slices.ContainsFunc(term.MatchLabelKeys, isOwnerLabel) {
		s.proxy.Differs(field, "the rule for %q selects only the proxies of its own Gateway, and no longer those of others", selector)
	}
	term.LabelSelector = &metav1.LabelSelector{MatchLabels: map[string]string{gatewayv1.GatewayNameLabelKey: infra.Label(s.gateway)}}
	term.MatchLabelKeys = slices.DeleteFunc(term.MatchLabelKeys, s.isLost)
	// The new pods run in the Gateway's namespace, which is the default of a term.
	term.Namespaces = nil
	term.NamespaceSelector = nil
}

// isLost reports whether Aether's pods lack a label of Envoy Gateway's pods, or have another value.
func (s podSelectors) isLost(name string) bool {
	return strings.HasPrefix(name, group+"/") || isReservedLabel(name) && s.old.Has(name)
}

// namesProxies reports whether a requirement refers to Envoy Gateway's pods. Other workloads have the same
// app.kubernetes.io labels, with other values.
func (s podSelectors) namesProxies(r labels.Requirement) bool {
	values := r.ValuesUnsorted()
	if !s.isLost(r.Key()) {
		return false
	}
	return !strings.HasPrefix(r.Key(), "app.kubernetes.io/") || len(values) == 0 || slices.Contains(values, s.old[r.Key()])
}

func isOwnerLabel(name string) bool {
	return name == ownerNameLabel || name == ownerClassLabel || name == gatewayv1.GatewayNameLabelKey
}

func namesOneOwner(r labels.Requirement) bool {
	return isOwnerLabel(r.Key()) && r.Operator() != selection.NotIn && len(r.ValuesUnsorted()) == 1
}
