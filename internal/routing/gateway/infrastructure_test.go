package gateway

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
)

func TestServiceParameters(t *testing.T) {
	for text, set := range map[string]func(*infra.Spec){
		"{}":                                   func(*infra.Spec) {},
		"type: NodePort":                       func(s *infra.Spec) { s.Type = corev1.ServiceTypeNodePort },
		"allocateLoadBalancerNodePorts: false": func(s *infra.Spec) { s.SkipNodePorts = true },
		"nodePorts: [{port: 80, nodePort: 30080}]": func(s *infra.Spec) { s.NodePorts = map[uint32]int32{80: 30080} },
		"loadBalancerSourceRanges: [10.0.0.0/8]":   func(s *infra.Spec) { s.SourceRanges = []string{"10.0.0.0/8"} },
		"ipFamilyPolicy: PreferDualStack":          func(s *infra.Spec) { s.IPFamilyPolicy = corev1.IPFamilyPolicyPreferDualStack },
		"ipFamilies: [IPv6, IPv4]": func(s *infra.Spec) {
			s.IPFamilyPolicy, s.IPFamilies = corev1.IPFamilyPolicyRequireDualStack, []corev1.IPFamily{"IPv6", "IPv4"}
		},
	} {
		var spec configv1.GatewayParametersSpec
		if err := yaml.UnmarshalStrict([]byte(text), &spec.Service); err != nil {
			t.Fatal(err)
		}
		got, want := infra.Spec{}, infra.Spec{Type: corev1.ServiceTypeLoadBalancer, ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyCluster}
		set(&want)
		setService(&got, configv1.EffectiveGatewayParameters(nil, &spec).Service)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", text, diff)
		}
	}
}

func TestRequestedIPv6AddressMatchesInAnySpelling(t *testing.T) {
	for requested, usable := range map[string]bool{"2001:DB8:0::01": true, "2001:db8::2": false} {
		g := Gateway{Addresses: []string{"2001:db8::1"}, DesiredScope: scope.SharedPool()}
		g.checkAddresses(&gatewayv1.Gateway{Spec: gatewayv1.GatewaySpec{Addresses: []gatewayv1.GatewaySpecAddress{{Value: requested}}}}, Exposure{Mapped: true})
		if g.Unusable.IsZero() != usable {
			t.Errorf("%s: problem %+v, want usable = %t", requested, g.Unusable, usable)
		}
	}
}
