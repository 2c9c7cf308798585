package routing

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

func (g *generator) inspectionPolicy(m metav1.ObjectMeta) *configv1.InspectionPolicy {
	auth := g.authPolicy(m).Spec
	spec := configv1.InspectionPolicySpec{TargetRefs: auth.TargetRefs, Binding: auth.Binding}
	spec.Firewall = maybe(g, configv1.Firewall{Mode: pick(g, configv1.FirewallEnforce, configv1.FirewallAudit, configv1.FirewallDisabled, "garbage")})
	if auth.External != nil {
		spec.Processor = &configv1.Processor{BackendRef: auth.External.BackendRef, Request: pick(g, "", configv1.ProcessBufferedBody, configv1.ProcessStreamedBody), FailOpen: g.IntN(2) == 0}
	}
	return &configv1.InspectionPolicy{ObjectMeta: m, Spec: spec}
}

func TestStreamedProcessingNeedsTheGatewaysPermission(t *testing.T) {
	target := gatewayv1.LocalPolicyTargetReference{Group: gatewayv1.GroupName, Kind: "Gateway", Name: "web"}
	meta := metav1.ObjectMeta{Namespace: "shop", Name: "processor", Generation: 1}
	policy := change(&configv1.InspectionPolicy{ObjectMeta: meta, Spec: configv1.InspectionPolicySpec{
		TargetRefs: []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{LocalPolicyTargetReference: target}},
		Processor: &configv1.Processor{
			BackendRef: gatewayv1.BackendObjectReference{Name: "processor", Port: new(gatewayv1.PortNumber(80))},
			Response:   configv1.ProcessStreamedBody, FailOpen: true,
		},
	}}, object.InspectionPolicy)
	r := newReplica(t)
	r.apply(classOf("coxswain"), routeTo(web), gatewayOf(web, "coxswain", "p", 1), policy,
		change(&corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}}}, object.Service))
	for _, allowed := range []*bool{nil, new(true), new(false)} {
		r.apply(parametersOf("shop", "p", configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{AllowStreamedProcessing: allowed}}))
		status := fmt.Sprint(r.statuses[policy.Key].Value)
		rejected := strings.Contains(status, "spec.processor.response: StreamedBody is not allowed")
		if rejected == (allowed != nil && *allowed) {
			t.Errorf("with the permission %v, the status is %s", allowed, status)
		}
	}
}
