package protection

import (
	"fmt"
	"path"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// virtualService holds the hosts that one of Istio's own Gateways serves.
type virtualService struct {
	gateway object.Key
	hosts   []string
}

func (f *finder) readVirtualService(o *foreign.Object) {
	var spec struct{ Hosts, Gateways []string }
	_ = o.Spec(&spec) // The well-formed fields still count.
	for _, name := range spec.Gateways {
		n, qualified := key.ParseName(name)
		if !qualified {
			n = key.Name{Namespace: o.Key.Namespace, Name: name}
		}
		f.istioHosts = append(f.istioHosts, virtualService{n.Object(object.Gateway), spec.Hosts})
	}
}

// readIstioGateway adds a listener for each host of each server.
func (f *finder) readIstioGateway(o *foreign.Object) {
	var spec struct {
		Selector labels.Set
		Servers  []struct {
			Hosts []string
			TLS   istioMode
			Port  struct {
				Number   int32
				Protocol string
			}
		}
	}
	_ = o.Spec(&spec) // The well-formed fields still count.
	pods := slice.Where(f.Pods, func(p Pod) bool { return len(spec.Selector) > 0 && hasLabels(p.Labels, spec.Selector) })
	if len(pods) == 0 {
		pods = []Pod{assumedPod("", spec.Selector)}
	}
	if len(spec.Selector) > 0 {
		f.gatewaySelectors = append(f.gatewaySelectors, spec.Selector)
	}
	for i, server := range spec.Servers {
		l := listener{pods: pods, Listener: gatewayv1.Listener{Port: server.Port.Number, Protocol: gatewayv1.ProtocolType(strings.ToUpper(server.Port.Protocol))}}
		if mode := server.TLS.Mode; strings.HasSuffix(mode, "MUTUAL") {
			l.checks = []routeCheck{f.needsCertificate(checkOf(o, fmt.Sprintf("spec.servers[%d].tls", i), certificateCheck), mode == "OPTIONAL_MUTUAL")}
		}
		for _, host := range server.Hosts {
			l.Hostname = new(gatewayv1.Hostname(strings.ToLower(path.Base(host))))
			f.istioGateways[o.Key] = append(f.istioGateways[o.Key], l)
		}
	}
}

// istioListeners returns the servers of Istio's own Gateways that serve one of the hosts.
func (f *finder) istioListeners(hosts []string) (list []listener) {
	for k, servers := range f.istioGateways {
		routed := slices.ContainsFunc(f.istioHosts, func(v virtualService) bool {
			return v.gateway == k && slices.ContainsFunc(v.hosts, func(host string) bool { return overlaps(hosts, host) })
		})
		list = append(list, slice.Where(servers, func(l listener) bool { return routed && overlaps(hosts, l.host()) || slices.Contains(hosts, l.host()) })...)
	}
	return list
}

// generatedPod returns the pod that Istio deploys for a Gateway of the Gateway API.
func (f *finder) generatedPod(k object.Key) Pod {
	gw, exists := f.Objects[k].(*gatewayv1.Gateway)
	if !exists {
		gw = &gatewayv1.Gateway{ObjectMeta: metav1.ObjectMeta{Name: k.Name}}
	}
	return assumedPod(k.Namespace, foreign.IstioGatewayLabels(gw))
}

// istioRouteChecks returns the checks of the proxies behind a listener.
func (f *finder) istioRouteChecks(s site, old listener) (list []routeCheck) {
	// If an Istio Gateway has several deployments, each has its own successor in its namespace.
	pods := prefer(old.pods, func(p Pod) bool { return p.Namespace == s.gateway.Namespace })
	generated, ofIstio := f.generatedPod(old.gateway), f.Classes[old.class] == foreign.Istio
	applies := func(p istioPolicy) bool {
		named := p.targets(old.gateway) || p.targets(object.Key{Kind: object.GatewayClass, Name: old.class})
		selected := old.gateway.Name != "" && (ofIstio || len(p.labels) > 0) && f.selectsPod(p, generated)
		return p.atGateways && (named || selected || slices.ContainsFunc(pods, func(pod Pod) bool { return f.selectsPod(p, pod) }))
	}
	for _, p := range restricting(slice.Where(f.istioPolicies, applies)) {
		list = append(list, routeCheck{p.Check, func(s site) string {
			if f.isConvertedPerRule(p.Check, s) {
				return ""
			}
			return f.needsReview(p.Check).missing(s)
		}})
	}
	return list
}

// isConvertedPerRule reports whether the Gateway's AuthPolicy replaces a check, and the same conversion has decided
// which checks a rule needs in its place. Istio's policies can depend on the host and the path.
func (f *finder) isConvertedPerRule(c Check, s site) bool {
	converted := func(o object.Object) bool {
		return o != nil && slices.ContainsFunc(foreign.Origins(o), func(origin foreign.Origin) bool {
			return origin.Key.Kind == virtualServiceKind || origin.Key.Kind == object.Gateway
		})
	}
	atGateway := slices.ContainsFunc(f.authPolicies[target{Object: s.gateway}], func(k object.Key) bool { return c.Origin.ReplacedBy(f.Objects[k]) && !f.Unusable[k] })
	atRule := slices.ContainsFunc(f.enforced(s), func(p *configv1.AuthPolicy) bool { return converted(p) })
	return atGateway && converted(f.Objects[s.route]) && (atRule || !isHTTP(s.route.Kind))
}
