package ingress

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// addStreams adds the listeners and routes for the TCP and UDP services of a controller. A ListenerSet leaves the
// Gateway to its owner, which may be the Helm chart.
func (m *migration) addStreams(x *class) {
	streams := x.controller.Streams
	if len(streams) == 0 {
		return
	}
	if x.closed {
		x.Note(migrate.Warning, "", "the TCP and UDP services are converted once the errors are resolved")
		return
	}
	m.checkAllowedListeners(&x.source, x.gateway, "")
	x.Note(migrate.Warning, "", "idle TCP connections and UDP sessions end after clients.idleTimeoutSeconds and clients.udpIdleTimeoutSeconds of Gateway %s, and not after proxy-stream-timeout", x.gateway)
	for i, part := range slices.Collect(slices.Chunk(streams, maxListeners)) {
		name := key.Name{Namespace: x.name.Namespace, Name: migrate.Numbered(x.name.Name+"-ports", i+1)}
		set := &gatewayv1.ListenerSet{Spec: gatewayv1.ListenerSetSpec{ParentRef: gatewayv1.ParentGatewayReference{Name: gatewayv1.ObjectName(x.gateway.Name)}}}
		x.Objects = append(x.Objects, migrate.Identify(name.Object(object.ListenerSet), set))
		for _, s := range part {
			section := gatewayv1.SectionName(fmt.Sprintf("%s-%d", strings.ToLower(string(s.Protocol)), s.Port))
			set.Spec.Listeners = append(set.Spec.Listeners, gatewayv1.ListenerEntry{Name: section, Port: s.Port, Protocol: gatewayv1.ProtocolType(s.Protocol)})
			x.addStreamRoute(s, x.parentRef(object.ListenerSet, name, section))
		}
	}
}

func (x *class) addStreamRoute(s ingressnginx.Stream, parent gatewayv1.ParentReference) {
	k := object.Key{Kind: object.Kind(s.Protocol + "Route"), Namespace: x.name.Namespace, Name: x.name.Name + "-" + string(*parent.SectionName)}
	common := gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{parent}}
	backends := []gatewayv1.BackendRef{{BackendObjectReference: x.serviceRef(k.Kind, expansion.Backend{Service: s.Backend, Port: s.BackendPort})}}
	var o object.Object = &gatewayv1.TCPRoute{Spec: gatewayv1.TCPRouteSpec{CommonRouteSpec: common, Rules: []gatewayv1.TCPRouteRule{{BackendRefs: backends}}}}
	if s.Protocol == corev1.ProtocolUDP {
		o = &gatewayv1.UDPRoute{Spec: gatewayv1.UDPRouteSpec{CommonRouteSpec: common, Rules: []gatewayv1.UDPRouteRule{{BackendRefs: backends}}}}
	}
	x.Objects = append(x.Objects, migrate.Identify(k, o))
}
