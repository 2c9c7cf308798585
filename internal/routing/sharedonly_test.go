package routing

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
)

func TestDisabledDedicatedGateways(t *testing.T) {
	shared, own := serviceOf(web, "coxswain", false, 10001, "192.0.2.1"), serviceOf(web, "coxswain", true, 10007, "192.0.2.2")
	for name, c := range map[string]struct {
		mode              configv1.GatewayMode
		services          []object.Change
		served, addresses []string
		message           string // empty if the Gateway can be programmed
	}{
		"a new Gateway":               {configv1.GatewayModeDedicated, nil, nil, nil, "is not served"},
		"an existing Gateway":         {configv1.GatewayModeDedicated, []object.Change{own}, nil, []string{"192.0.2.2"}, "receive no updates"},
		"a shared Gateway switches":   {configv1.GatewayModeDedicated, []object.Change{shared}, []string{"SharedPool"}, []string{"192.0.2.1"}, "stays on the shared proxies"},
		"a dedicated Gateway returns": {configv1.GatewayModeShared, []object.Change{own, shared}, []string{"SharedPool"}, []string{"192.0.2.1"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			config := testConfig()
			config.GatewayServices, config.SharedOnly = true, true
			r := newReplicaOf(t, config)
			backend := change(&corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "shop"}, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}}}, object.Service)
			d := r.apply(append(c.services, classOf("coxswain"), backend, routeTo(web),
				parametersOf("shop", "p", configv1.GatewayParametersSpec{Mode: &c.mode}), gatewayOf(web, "coxswain", "p", 1))...)
			if got := servingScopes(r); !slices.Equal(got, c.served) {
				t.Errorf("served in %v, want %v", got, c.served)
			}
			if got := r.resources[ownScope(t, web)]; len(got) > 0 { // the controller issues SVIDs only for scopes with resources
				t.Errorf("the dedicated scope has %d resources", len(got))
			}
			if got := published(r); !slices.Equal(got, c.addresses) {
				t.Errorf("addresses %v, want %v", got, c.addresses)
			}
			programmed := meta.FindStatusCondition(gatewayStatus(t, r, web.Object(object.Gateway)).Conditions, "Programmed")
			disabled := programmed.Reason == string(gateway.ReasonDedicatedDisabled)
			if disabled != (c.message != "") || d.Infrastructure[web].Keep != disabled {
				t.Errorf("condition %+v, infrastructure %+v", programmed, d.Infrastructure[web])
			}
			if disabled && (!strings.Contains(programmed.Message, c.message) || !strings.Contains(programmed.Message, "dedicatedGateways.enabled")) {
				t.Errorf("message %q, want %q and the Helm value", programmed.Message, c.message)
			}
		})
	}
}
