package routing

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/must"
)

func limitOnWeb(shared bool) object.Change {
	target := gatewayv1.LocalPolicyTargetReference{Group: gatewayv1.GroupName, Kind: "Gateway", Name: "web"}
	return change(&trafficv1.TrafficPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "limit", Generation: 1}, Spec: trafficv1.TrafficPolicySpec{
		TargetRefs: []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{LocalPolicyTargetReference: target}},
		RateLimits: []trafficv1.RateLimit{{Requests: 1, Unit: trafficv1.RateLimitSecond, Shared: shared}},
	}}, configv1.KindTrafficPolicy)
}

func TestSharedLimitWithoutAStoreChangesOnlyTheStatus(t *testing.T) {
	r := newReplica(t)
	r.apply(classOf("coxswain"), routeTo(web), gatewayOf(web, "coxswain", "", 1), limitOnWeb(false))
	shared := limitOnWeb(true)
	changed := r.apply(shared).Resources
	if status := fmt.Sprint(r.statuses[shared.Key].Value); len(changed) > 0 || !strings.Contains(status, "rateLimitStore.address") {
		t.Errorf("%v changed, and the status is %s", changed, status)
	}
}

// The Gateway is moving to dedicated proxies, so both scopes serve the same policy.
func TestProxiesGetTheStoreCredentialsOfTheirNamespace(t *testing.T) {
	config := testConfig()
	config.GatewayServices = true
	config.LimitStore = LimitStore{Address: "valkey.data:6379", Secret: "valkey"}
	r := newConfigured(t, config)
	secret := func(namespace, entry, value string) object.Change {
		return change(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "valkey"}, Data: map[string][]byte{entry: []byte(value)}}, object.Secret)
	}
	name := resource.Name{TypeURL: envoy.SecretType, Name: traffic.LimitStoreName}
	expect := func(s scope.Scope, want string) {
		t.Helper()
		settings := must.Get(traffic.DecodeLimitStore(r.resources[s][name]))(t)
		if got := settings.KeyPrefix + " " + string(settings.Password) + settings.Problem; got != want {
			t.Errorf("%s has %q, want %q", s, got, want)
		}
	}
	r.apply(classOf("coxswain"), routeTo(web), gatewayOf(web, "coxswain", "p", 1), limitOnWeb(true), secret("aether-system", "password", "admin\n"),
		change(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "aether-system", UID: "uid"}}, object.Namespace),
		parametersOf("shop", "p", configv1.GatewayParametersSpec{Mode: new(configv1.GatewayModeDedicated)}),
		serviceOf(web, "coxswain", false, 10001, "192.0.2.1"), serviceOf(web, "coxswain", true, 10007, ""))
	expect(ownScope(t, web), "aether:{shop}:uid: Secret shop/valkey: does not exist")
	r.apply(secret("shop", "pass", "tenant"))
	expect(ownScope(t, web), "aether:{shop}:uid: Secret shop/valkey: has no entry password")
	r.apply(secret("shop", "password", "tenant"))
	expect(ownScope(t, web), "aether:{shop}:uid: tenant")
	expect(scope.SharedPool(), "aether:{aether-system}:uid: admin")

	r.apply(limitOnWeb(false))
	if r.resources[scope.SharedPool()][name] != nil {
		t.Error("proxies without shared limits have the credentials")
	}
}

func TestSharedLimitReportsTheAnswersThatCountPerProxy(t *testing.T) {
	for name, c := range map[string]struct {
		redirect *gatewayv1.HTTPRequestRedirectFilter
		direct   *trafficv1.DirectResponse
		want     bool
	}{
		"a backend":           {},
		"a redirect to HTTPS": {redirect: &gatewayv1.HTTPRequestRedirectFilter{Scheme: new("https")}},
		"another redirect":    {redirect: &gatewayv1.HTTPRequestRedirectFilter{Hostname: new(gatewayv1.PreciseHostname("www.example.com"))}, want: true},
		"a direct response":   {direct: &trafficv1.DirectResponse{StatusCode: 200}, want: true},
	} {
		config := testConfig()
		config.LimitStore = LimitStore{Address: "valkey.data:6379"}
		r := newConfigured(t, config)
		route, limit := routeTo(web), limitOnWeb(true)
		limit.Object.(*trafficv1.TrafficPolicy).Spec.DirectResponse = c.direct
		if c.redirect != nil {
			filter := gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestRedirect, RequestRedirect: c.redirect}
			route.Object.(*gatewayv1.HTTPRoute).Spec.Rules = []gatewayv1.HTTPRouteRule{{Filters: []gatewayv1.HTTPRouteFilter{filter}}}
		}
		r.apply(classOf("coxswain"), route, gatewayOf(web, "coxswain", "", 1), limit)
		status := fmt.Sprint(r.statuses[limit.Key].Value)
		if strings.Contains(status, "each proxy counts redirects and direct responses separately") != c.want {
			t.Errorf("%s: the status is %s", name, status)
		}
	}
}
