package istio

import (
	"cmp"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type streamRoute struct {
	Match []struct {
		Port     int32    `json:"port"`
		Gateways []string `json:"gateways"`
		SNIHosts []string `json:"sniHosts"`
	} `json:"match"`
	Route []struct {
		Destination destination `json:"destination"`
		Weight      int32       `json:"weight"`
	} `json:"route"`
}

// convertStreams adds the routes of a TCP or TLS listener. The first rule for each host wins.
func (c *converter) convertStreams(g *gateway, l *listener, all []*virtualService) {
	checks := (&splitter{converter: c, gateway: g, port: g.targetPort(l.Port), opaque: true}).decide(region{Match: anyRequest()})
	var taken []string
	for _, v := range all {
		at, rules := v.siteOn(g, l), v.TCP
		if l.TLS != nil && len(l.TLS.CertificateRefs) == 0 {
			rules = v.TLS
		}
		for _, r := range rules {
			hosts := slice.Where(r.hosts(v, at, l), func(host string) bool { return !slices.Contains(taken, host) })
			taken = append(taken, hosts...)
			switch {
			case len(hosts) == 0, v.broken:
			case !checks.isOpen():
				v.Unsupported("", "port %d gets no route, because the gateway's policies restrict it and an AuthPolicy covers only HTTP", l.Port)
			default:
				c.addStream(v, r, at, l, hosts)
			}
		}
	}
}

func (r streamRoute) hosts(v *virtualService, at site, l *listener) (hosts []string) {
	if len(at.hosts) == 0 {
		return nil
	}
	for _, m := range orZero(r.Match) {
		switch {
		case cmp.Or(m.Port, at.port) != at.port || !v.lists(m.Gateways, at.names...):
		case len(m.SNIHosts) == 0:
			hosts = append(hosts, l.host)
		default:
			hosts = append(hosts, intersectHosts(m.SNIHosts, l.host)...)
		}
	}
	return distinct(hosts)
}

func (c *converter) addStream(v *virtualService, r streamRoute, at site, l *listener, hosts []string) {
	v.used = true
	kind := object.Kind(l.Protocol + "Route")
	var backends []gatewayv1.BackendRef
	for _, w := range r.Route {
		ref, err := c.backend(v, kind, w.Destination, at)
		if err != nil {
			v.Unsupported("", "%v, so port %d gets no route", err, l.Port)
			return
		}
		backends = append(backends, gatewayv1.BackendRef{BackendObjectReference: ref, Weight: &w.Weight})
	}
	if len(backends) == 1 {
		backends[0].Weight = nil
	}
	common := gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{l.parent}}
	var o object.Object = &gatewayv1.TCPRoute{Spec: gatewayv1.TCPRouteSpec{CommonRouteSpec: common, Rules: []gatewayv1.TCPRouteRule{{BackendRefs: backends}}}}
	if l.TLS != nil {
		o = &gatewayv1.TLSRoute{Spec: gatewayv1.TLSRouteSpec{
			CommonRouteSpec: common, Hostnames: mesh.Strings[gatewayv1.Hostname](hosts), Rules: []gatewayv1.TLSRouteRule{{BackendRefs: backends}},
		}}
	}
	v.Add(kind, key.NameOf(v.Key), o)
}
