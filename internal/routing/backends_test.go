package routing

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
)

// sharedPoolClusters returns the encoded clusters of the shared proxies by name.
func (r *replica) sharedPoolClusters() map[string][]byte {
	out := map[string][]byte{}
	for n, res := range r.resources[scope.SharedPool()] {
		if strings.HasSuffix(n.TypeURL, ".Cluster") {
			out[n.Name] = res.Payload
		}
	}
	return out
}

// gatewayWithBackend returns a Gateway that refers to the parameters "p", and a route to an HTTP/1.1 Service.
func gatewayWithBackend() []object.Change {
	service := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "shop"}}
	service.Spec.Ports = []corev1.ServicePort{{Port: 80}}
	return []object.Change{classOf("coxswain"), gatewayOf(web, "coxswain", "p", 1), routeTo(web), change(service, object.Service)}
}

func TestOnlyDifferentBackendSettingsNeedOwnCluster(t *testing.T) {
	shared, own := "shop/shop/80", "shop/shop/80@"+web.String()
	for name, tc := range map[string]struct {
		backends configv1.BackendPolicy
		want     string
	}{
		"no settings":              {want: shared},
		"explicit defaults":        {configv1.BackendPolicy{IdleTimeoutSeconds: ptr.To[int32](1), TCPKeepalive: &configv1.TCPKeepalive{}}, shared},
		"settings only for HTTP/2": {configv1.BackendPolicy{HTTP2: &configv1.HTTP2Windows{StreamWindowKiB: ptr.To[int32](64)}}, shared},
		"a retry buffer":           {configv1.BackendPolicy{RetryBufferKiB: ptr.To[int32](64)}, shared},
		"no outlier detection":     {configv1.BackendPolicy{OutlierDetection: &configv1.OutlierDetection{Enabled: ptr.To(false)}}, own},
		"a receive buffer":         {configv1.BackendPolicy{ReceiveBufferKiB: ptr.To[int32](320)}, own},
		"no idle timeout":          {configv1.BackendPolicy{IdleTimeoutSeconds: ptr.To[int32](0)}, own},
		"a connect timeout":        {configv1.BackendPolicy{ConnectTimeoutMilliseconds: ptr.To[int32](100)}, own},
	} {
		t.Run(name, func(t *testing.T) {
			r := newStandalone(t)
			r.apply(append(gatewayWithBackend(), parametersOf("shop", "p", configv1.GatewayParametersSpec{Backends: &tc.backends}))...)
			if got := slices.Sorted(maps.Keys(r.sharedPoolClusters())); !slices.Equal(got, []string{tc.want}) {
				t.Errorf("clusters are %v, want %s", got, tc.want)
			}
		})
	}
}

func TestQuotaCountsEachGatewaysOwnCluster(t *testing.T) {
	c := testConfig()
	c.SharedWorkers = 64 // makes clusters much larger than routes
	c.SharedMemory = footprint.ClusterWith(c.SharedWorkers) * 3 / 2
	r := newReplicaOf(t, c)
	r.apply(fixture(1)...)

	gw := fixtureGateway()
	gw.Name, gw.Spec.Listeners = "tuned", gw.Spec.Listeners[:1]
	gw.Spec.Listeners[0].Port = 8000
	gw.Spec.Infrastructure = &gatewayv1.GatewayInfrastructure{ParametersRef: &gatewayv1.LocalParametersReference{
		Group: configv1.GroupName, Kind: configv1.KindGatewayParameters, Name: "p",
	}}
	second := fixtureRoute(0, 1) // to the same Service
	second.Name, second.Spec.ParentRefs[0].Name = "second", "tuned"
	defaults := parametersOf(gw.Namespace, "p", configv1.GatewayParametersSpec{})
	r.apply(defaults, change(gw, object.Gateway), change(second, object.HTTPRoute))
	requireOverQuota(t, r)

	r.apply(parametersOf(gw.Namespace, "p", configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{IdleTimeoutSeconds: ptr.To[int32](30)}}))
	requireOverQuota(t, r, second.Namespace+"/second")
	if n := len(r.sharedPoolClusters()); n != 1 {
		t.Errorf("%d clusters, want only the shared one", n)
	}

	r.apply(defaults)
	requireOverQuota(t, r)
}

func TestLastKnownGoodParametersIncludeBackends(t *testing.T) {
	p := parametersOf("shop", "p", configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{IdleTimeoutSeconds: ptr.To[int32](30)}})
	before, after := newStandalone(t), newStandalone(t)
	saved, err := infra.LastGoodChange(web, "coxswain", before.apply(append(gatewayWithBackend(), p)...).Infrastructure[web].Parameters)
	if err != nil {
		t.Fatal(err)
	}
	after.apply(append(gatewayWithBackend(), saved)...)
	if got, want := after.sharedPoolClusters(), before.sharedPoolClusters(); len(got) != 1 || !maps.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("clusters without the parameters are %q, want %q", got, want)
	}
}
