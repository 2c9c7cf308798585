package routing

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
)

// listenersOn returns one listener for each element of certificates: HTTP for 0, otherwise HTTPS with that
// many references. Listener i has the name l<i> and the port first+i.
func listenersOn(first int, certificates ...int) (list []gatewayv1.Listener) {
	for i, n := range certificates {
		l := gatewayv1.Listener{Name: gatewayv1.SectionName(fmt.Sprintf("l%d", i)), Port: gatewayv1.PortNumber(first + i), Protocol: gatewayv1.HTTPProtocolType}
		if n > 0 {
			l.Protocol = gatewayv1.HTTPSProtocolType
			l.TLS = &gatewayv1.ListenerTLSConfig{CertificateRefs: slices.Repeat([]gatewayv1.SecretObjectReference{{Name: "cert"}}, n)}
		}
		list = append(list, l)
	}
	return list
}

// openGateway returns a Gateway that allows ListenerSets from all namespaces.
func openGateway(n key.Name, created int64, listeners []gatewayv1.Listener) object.Change {
	c := gatewayOf(n, "coxswain", "", created)
	spec := &c.Object.(*gatewayv1.Gateway).Spec
	spec.Listeners = listeners
	spec.AllowedListeners = &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{From: new(gatewayv1.NamespacesFromAll)}}
	return c
}

func listenerSetOn(parent, n key.Name, created int64, listeners []gatewayv1.Listener) object.Change {
	set := &gatewayv1.ListenerSet{ObjectMeta: metav1.ObjectMeta{Namespace: n.Namespace, Name: n.Name, Generation: 1, CreationTimestamp: metav1.Unix(created, 0)}}
	set.Spec.ParentRef = gatewayv1.ParentGatewayReference{Name: gatewayv1.ObjectName(parent.Name), Namespace: new(gatewayv1.Namespace(parent.Namespace))}
	for _, l := range listeners {
		set.Spec.Listeners = append(set.Spec.Listeners, gatewayv1.ListenerEntry(l))
	}
	return change(set, object.ListenerSet)
}

// requireListenersOverQuota checks which listeners are rejected, and that their message names the Helm value.
func requireListenersOverQuota(t *testing.T, r *replica, value string, want ...string) {
	t.Helper()
	var got []string
	for k, s := range r.statuses {
		var listeners []gatewayv1.ListenerStatus
		switch v := s.Value.(type) {
		case *gatewayv1.GatewayStatus:
			listeners = v.Listeners
		case *gatewayv1.ListenerSetStatus:
			for _, l := range v.Listeners {
				listeners = append(listeners, gatewayv1.ListenerStatus(l))
			}
		}
		for _, l := range listeners {
			c := meta.FindStatusCondition(l.Conditions, "Accepted")
			if c.Reason != string(route.ReasonQuotaExceeded) {
				continue
			}
			got = append(got, fmt.Sprintf("%s/%s/%s", k.Namespace, k.Name, l.Name))
			if c.Status != metav1.ConditionFalse || !strings.Contains(c.Message, value) || !strings.Contains(c.Message, "namespace "+k.Namespace) {
				t.Errorf("%s, listener %s: %+v", k, l.Name, c)
			}
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("over quota: %v, want %v", got, want)
	}
}

func inRed(name string) key.Name { return key.Name{Namespace: "red", Name: name} }

func TestListenerQuotaRejectsNewestListeners(t *testing.T) {
	const value = "sharedProxy.listenersPerNamespace"
	c := testConfig()
	c.SharedListeners = 3
	r := newReplicaOf(t, c)
	blue := key.Name{Namespace: "blue", Name: "web"}
	r.apply(classOf("coxswain"), openGateway(inRed("new"), 30, listenersOn(300, 0)))
	r.apply(listenerSetOn(blue, inRed("set"), 20, listenersOn(200, 0, 0)), openGateway(blue, 40, listenersOn(400, 0, 0, 0)))
	requireListenersOverQuota(t, r, value) // the ListenerSet counts in its own namespace
	old := openGateway(inRed("old"), 10, listenersOn(100, 0, 0))
	r.apply(old)
	requireListenersOverQuota(t, r, value, "red/new/l0", "red/set/l1")
	var bound []string
	for n := range r.resources[scope.SharedPool()] {
		if strings.HasSuffix(n.TypeURL, ".Listener") {
			bound = append(bound, n.Name)
		}
	}
	if all := strings.Join(bound, " "); len(bound) != 6 || strings.Contains(all, "201") || strings.Contains(all, "300") {
		t.Errorf("Envoy listeners: %s, want six, without ports 201 and 300", all)
	}
	if status := gatewayStatus(t, r, inRed("new").Object(object.Gateway)); !meta.IsStatusConditionFalse(status.Conditions, "Accepted") {
		t.Errorf("a Gateway without a listener in the quota has the conditions %v", status.Conditions)
	}
	r.apply(object.Change{Key: old.Key})
	requireListenersOverQuota(t, r, value)
}

func TestCertificateQuotaSparesHTTPListeners(t *testing.T) {
	c := testConfig()
	c.SharedCertificates = 3
	r := newReplicaOf(t, c)
	r.apply(classOf("coxswain"), openGateway(inRed("web"), 10, listenersOn(100, 4, 2)), // the first exceeds the quota by itself
		listenerSetOn(inRed("web"), inRed("set"), 20, listenersOn(200, 1, 1, 0)),
		listenerSetOn(inRed("web"), key.Name{Namespace: "blue", Name: "set"}, 30, listenersOn(300, 3)))
	requireListenersOverQuota(t, r, "sharedProxy.certificatesPerNamespace", "red/set/l1", "red/web/l0")
}

func TestListenersOverQuotaGetNoServicePort(t *testing.T) {
	c := testConfig()
	c.GatewayServices, c.SharedListeners = true, 2
	r := newReplicaOf(t, c)
	d := r.apply(classOf("coxswain"), openGateway(inRed("old"), 10, listenersOn(100, 0, 0, 0)), openGateway(inRed("new"), 20, listenersOn(200, 0)))
	if got := d.Infrastructure[inRed("old")].Ports; !slices.Equal(got, []uint32{100, 101}) {
		t.Errorf("Service ports %v, want 100 and 101", got)
	}
	if got := d.Infrastructure[inRed("new")]; !got.Keep {
		t.Errorf("a Gateway without a listener in the quota gets a Service: %+v", got)
	}
}

// The advice in the condition must work for a Gateway that still has its shared Service.
func TestGatewayOverQuotaCanMoveToDedicatedProxies(t *testing.T) {
	const value = "sharedProxy.listenersPerNamespace"
	c := testConfig()
	c.GatewayServices, c.SharedListeners = true, 1
	r := newReplicaOf(t, c)
	r.apply(classOf("coxswain"), gatewayOf(key.Name{Namespace: "shop", Name: "old"}, "coxswain", "", 1),
		parametersOf("shop", "p", configv1.GatewayParametersSpec{}), gatewayOf(web, "coxswain", "p", 2), serviceOf(web, "coxswain", false, 10001, "192.0.2.1"))
	requireListenersOverQuota(t, r, value, "shop/web/web")
	d := r.apply(parametersOf("shop", "p", configv1.GatewayParametersSpec{Mode: new(configv1.GatewayModeDedicated)}))
	requireListenersOverQuota(t, r, value)
	if got := d.Infrastructure[web]; got.Keep || !got.Dedicated || !slices.Equal(got.Ports, []uint32{80}) {
		t.Errorf("infrastructure %+v, want dedicated proxies with port 80", got)
	}
	for n := range r.resources[scope.SharedPool()] {
		if strings.HasSuffix(n.TypeURL, ".Listener") {
			t.Errorf("the shared proxies have listener %s", n.Name)
		}
	}
}

func TestListenerQuotaCountsClientSettings(t *testing.T) {
	for name, spec := range map[string]configv1.GatewayParametersSpec{
		"trusted proxies":     {Clients: &configv1.ClientPolicy{TrustedProxies: &configv1.TrustedProxies{CIDRs: []configv1.CIDR{"10.0.0.0/8"}}}},
		"a verified hostname": {Clients: &configv1.ClientPolicy{TLS: &configv1.ClientTLS{ClientCertificates: []configv1.HostClientCertificates{{Hostname: "a.example"}}}}},
		"six logged headers":  {AccessLogs: &configv1.GatewayAccessLogs{RequestHeaders: []configv1.LoggedHeaderName{"a", "b", "c", "d", "e", "f"}}},
	} {
		t.Run(name, func(t *testing.T) {
			c := testConfig()
			c.SharedListeners = 3
			r, gw := newReplicaOf(t, c), gatewayOf(inRed("web"), "coxswain", "own", 10)
			gw.Object.(*gatewayv1.Gateway).Spec.Listeners = listenersOn(100, 1, 1)
			r.apply(classOf("coxswain"), parametersOf("red", "own", spec), gw)
			requireListenersOverQuota(t, r, "sharedProxy.listenersPerNamespace", "red/web/l1")
		})
	}
}
