//go:build component

package reference_test

import (
	"fmt"
	"math/rand/v2"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/component/reference"
)

// generateLayer4 returns a route set in which TLS and HTTPS listeners share a port, next to a TCP listener.
// The TLS listeners terminate, so that the HTTP backends can identify themselves.
func generateLayer4(seed uint64, at placement) ([]object.Object, []reference.Request) {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 4)), placement: at}
	gateway, other := g.gateway(0, 6, 2), g.gateway(1, 1, 3)
	for i := range gateway.Spec.Listeners {
		l := &gateway.Spec.Listeners[i]
		l.Protocol = pick(g, gatewayv1.TLSProtocolType, gatewayv1.TLSProtocolType, gatewayv1.HTTPSProtocolType)
		l.TLS = &gatewayv1.ListenerTLSConfig{Mode: new(gatewayv1.TLSModeTerminate), CertificateRefs: []gatewayv1.SecretObjectReference{{
			Name: pick[gatewayv1.ObjectName](g, "cert", "cert", "cert", "cert", "missing"), Namespace: new(gatewayv1.Namespace(pool)),
		}}}
	}
	gateway.Spec.Listeners = append(uniqueHostnames(gateway.Spec.Listeners), gatewayv1.Listener{
		Name: "tcp", Port: at.port, Protocol: gatewayv1.TCPProtocolType,
		AllowedRoutes: &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{From: new(gatewayv1.NamespacesFromAll)}},
	})
	allowed := grant(at, true)
	for _, ns := range at.namespaces() {
		for _, k := range []gatewayv1.Kind{"TLSRoute", "TCPRoute"} {
			allowed.Spec.From = append(allowed.Spec.From, gatewayv1.ReferenceGrantFrom{Group: gatewayv1.GroupName, Kind: k, Namespace: gatewayv1.Namespace(ns)})
		}
	}
	objects := []object.Object{gateway, other, allowed, g.route(0), g.route(1)}
	for i := range 6 {
		objects = append(objects, g.layer4Route(i))
	}
	var requests []reference.Request
	for _, host := range []string{"", "a.test", "b.a.test", "x.a.test", "x.b.a.test", "c.test", "z.test", "example.org"} {
		requests = append(requests, reference.Request{Port: at.port + 2, TLS: true, SNI: host, Method: "GET", Target: "/a", Host: pick(g, "a.test", "x.a.test", "c.test")})
	}
	return objects, append(requests, reference.Request{Port: at.port, Method: "GET", Target: "/", Host: "a.test"})
}

func uniqueHostnames(all []gatewayv1.Listener) (list []gatewayv1.Listener) {
	seen := map[gatewayv1.Hostname]bool{}
	for _, l := range all {
		var host gatewayv1.Hostname
		if l.Hostname != nil {
			host = *l.Hostname
		}
		if !seen[host] {
			list, seen[host] = append(list, l), true
		}
	}
	return list
}

func (g *generator) layer4Route(i int) object.Object {
	metadata := meta(g.namespace(), fmt.Sprint("r", i))
	metadata.CreationTimestamp = metav1.Unix(1700000000+int64(g.IntN(2)), 0)
	common := gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{g.parent(0)}}
	var refs []gatewayv1.BackendRef
	for len(refs) == 0 {
		for _, b := range g.rule().BackendRefs {
			refs = append(refs, b.BackendRef)
		}
	}
	if g.chance(30) {
		return &gatewayv1.TCPRoute{TypeMeta: kind(gatewayAPI, "TCPRoute"), ObjectMeta: metadata, Spec: gatewayv1.TCPRouteSpec{
			CommonRouteSpec: common, Rules: []gatewayv1.TCPRouteRule{{BackendRefs: refs}},
		}}
	}
	return &gatewayv1.TLSRoute{TypeMeta: kind(gatewayAPI, "TLSRoute"), ObjectMeta: metadata, Spec: gatewayv1.TLSRouteSpec{
		CommonRouteSpec: common, Rules: []gatewayv1.TLSRouteRule{{BackendRefs: refs}},
		Hostnames: []gatewayv1.Hostname{pick[gatewayv1.Hostname](g, "a.test", "*.test", "*.a.test", "b.a.test", "c.test")},
	}}
}
