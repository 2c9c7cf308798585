package routing

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

// fixtureListenerSet returns a ListenerSet with one listener, an attached route and a policy for the route's
// Service.
func fixtureListenerSet(i int) []object.Change {
	name := fmt.Sprintf("set%d", i)
	set := &gatewayv1.ListenerSet{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Generation: 1}}
	set.Spec.ParentRef = gatewayv1.ParentGatewayReference{Name: "web", Namespace: ptr.To[gatewayv1.Namespace]("infra")}
	set.Spec.Listeners = []gatewayv1.ListenerEntry{{Name: "http", Port: 80, Protocol: gatewayv1.HTTPProtocolType, Hostname: ptr.To(gatewayv1.Hostname(name + ".example.net"))}}
	r := fixtureRoute(i, 1)
	r.Name, r.Spec.Hostnames = name, nil
	r.Spec.ParentRefs = []gatewayv1.ParentReference{{Kind: ptr.To[gatewayv1.Kind]("ListenerSet"), Name: gatewayv1.ObjectName(name)}}
	p := fixturePolicy(i)
	p.Name = name
	return []object.Change{change(set, object.ListenerSet), change(r, object.HTTPRoute), change(p, object.BackendTLSPolicy)}
}

// Adding a ListenerSet recomputes no node of the other ListenerSets on the port, or of their routes.
func TestListenerSetDoesNotRecomputeOtherRoutes(t *testing.T) {
	cost := func(n int) (set, route int) {
		r := newReplica(t)
		changes := fixture(1)
		changes[1].Object.(*gatewayv1.Gateway).Spec.AllowedListeners = &gatewayv1.AllowedListeners{
			Namespaces: &gatewayv1.ListenerNamespaces{From: ptr.To(gatewayv1.NamespacesFromAll)},
		}
		for i := range n {
			changes = append(changes, fixtureListenerSet(i)...)
		}
		r.apply(changes...)
		measure := func(c object.Change) int {
			before := r.graph.translator.Runs()
			if d := r.apply(c); len(d.Resources) == 0 {
				t.Errorf("%s: nothing was published", c.Key)
			}
			return r.graph.translator.Runs() - before
		}
		next := fixtureListenerSet(n)
		return measure(next[0]), measure(next[1])
	}
	fewSet, fewRoute := cost(10)
	manySet, manyRoute := cost(60)
	if each := float64(manySet-fewSet) / 50; each > 0 {
		t.Errorf("a ListenerSet computes %d nodes beside 10 others and %d beside 60: %.1f for each other", fewSet, manySet, each)
	}
	if fewRoute != manyRoute {
		t.Errorf("a route computes %d nodes beside 10 ListenerSets and %d beside 60", fewRoute, manyRoute)
	}
}

// crowdedChange is like change, but concentrates on two Gateways that allow all ListenerSets.
func (g *generator) crowdedChange() object.Change {
	kind := pick(g, object.ListenerSet, object.ListenerSet, object.ListenerSet, object.Gateway, object.Secret, object.Secret,
		object.GatewayParameters, object.ConfigMap, object.HTTPRoute, "TLSRoute")
	c := object.Change{Key: object.Key{Kind: kind, Namespace: pick(g, "a", "a", "b"), Name: pick(g, "one", "two")}}
	if kind == object.ListenerSet {
		c.Key.Name = pick(g, "one", "two", "three", "four")
	}
	if g.IntN(8) == 0 {
		return c
	}
	c.Object = g.object(c.Key)
	switch o := c.Object.(type) {
	case *gatewayv1.Gateway:
		o.Spec.GatewayClassName = "coxswain"
		o.Spec.AllowedListeners = &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{From: new(gatewayv1.NamespacesFromAll)}}
		for i := range o.Spec.Listeners {
			o.Spec.Listeners[i].Port = usualPort(o.Spec.Listeners[i].TLS)
		}
	case *gatewayv1.ListenerSet:
		name := pick[gatewayv1.ObjectName](g, "one", "one", "two")
		o.Spec.ParentRef = gatewayv1.ParentGatewayReference{Namespace: new(gatewayv1.Namespace("a")), Name: name}
		for i := range o.Spec.Listeners {
			o.Spec.Listeners[i].Port = usualPort(o.Spec.Listeners[i].TLS)
		}
	case *corev1.Secret:
		o.Type, o.Data = corev1.SecretTypeTLS, fixtureSecret(g.IntN(2)).Data
	}
	return c
}

func usualPort(tls *gatewayv1.ListenerTLSConfig) gatewayv1.PortNumber {
	if tls != nil {
		return 443
	}
	return 80
}

// The objects that share a port are computed separately, and may hand hostnames and route tables to each other.
func TestSharedPortsEqualFreshGraph(t *testing.T) {
	for seed := range *seeds / 4 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
			r, class := newReplica(t), fixture(0)[0]
			r.apply(class)
			all := map[object.Key]object.Object{class.Key: class.Object}
			for step := range 60 {
				batch := []object.Change{g.crowdedChange(), g.crowdedChange()}
				for _, c := range batch {
					all[c.Key] = c.Object
				}
				maps.DeleteFunc(all, func(_ object.Key, o object.Object) bool { return o == nil })
				r.apply(batch...)
				if step%10 == 9 {
					requireFresh(t, g, newReplica(t), r, all, nil, nil)
				}
			}
		})
	}
}
