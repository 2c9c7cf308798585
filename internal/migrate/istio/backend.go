package istio

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type destination struct {
	Host   string `json:"host"`
	Subset string `json:"subset"`
	Port   struct {
		Number int32 `json:"number"`
	} `json:"port"`
}

// backend converts a destination for a route of some kind.
func (c *converter) backend(v *virtualService, kind object.Kind, d destination, at site) (ref gatewayv1.BackendObjectReference, err error) {
	name, isService := serviceOf(d.Host, v.Key.Namespace)
	service, rule, port := c.service(name), c.destinationRule(name), d.Port.Number
	switch {
	case !isService:
		return ref, fmt.Errorf("the destination %s is not a Service", d.Host)
	case service == nil && (port == 0 || d.Subset != ""):
		return ref, fmt.Errorf("the input lacks Service %s", name)
	case rule != nil && (rule.broken || kind != object.HTTPRoute && rule.Policy.TLS.originates()):
		return ref, fmt.Errorf("the settings of %s are not converted", rule.Key)
	case port == 0 && len(service.Spec.Ports) == 1:
		port = service.Spec.Ports[0].Port
	case port == 0:
		port = at.port
	}
	if d.Subset != "" {
		name, err = c.subsetService(rule, service, d.Subset)
		if err != nil {
			return ref, err
		}
	}
	if service != nil && at.gateway != nil && kind == object.HTTPRoute {
		at.gateway.prepareFor(v, service, port)
	}
	ref = serviceRef(name, port)
	if name.Namespace == v.Key.Namespace {
		ref.Namespace = nil
	}
	grant(v.Subject, kind, v.Key.Namespace, ref)
	return ref, nil
}

func (g *gateway) prepareFor(v *virtualService, service *corev1.Service, port int32) {
	if service.Spec.Type == corev1.ServiceTypeExternalName {
		g.backends().AllowExternalNames = new(true)
	}
	for _, p := range service.Spec.Ports {
		if p.Port == port && p.AppProtocol == nil && slices.Contains([]string{"grpc", "http2"}, protocolName(&p)) {
			v.Unsupported("", "a Gateway does not select HTTP/2 by the name of a port; set appProtocol: kubernetes.io/h2c on port %d of Service %s", port, nameOf(service))
		}
	}
}

// subsetService returns a Service for the pods of a subset, and adds it on its first use. The rule may be nil.
func (c *converter) subsetService(rule *destinationRule, whole *corev1.Service, name string) (key.Name, error) {
	found := slice.Where(cmp.Or(rule, &destinationRule{}).Subsets, func(s subset) bool { return s.Name == name })
	if len(found) == 0 || len(whole.Spec.Selector) == 0 || labels.Conflicts(whole.Spec.Selector, found[0].Labels) {
		return key.Name{}, fmt.Errorf("no DestinationRule selects pods of %s as the subset %s", nameOf(whole), name)
	}
	wanted := key.Name{Namespace: whole.Namespace, Name: whole.Name + "-" + name}
	if rule.services[wanted] == nil {
		o := &corev1.Service{Spec: corev1.ServiceSpec{Selector: labels.Merge(whole.Spec.Selector, found[0].Labels), Ports: slices.Clone(whole.Spec.Ports)}}
		for i := range o.Spec.Ports {
			o.Spec.Ports[i].NodePort = 0
		}
		rule.services[wanted] = o
		rule.Add(object.Service, wanted, o)
		c.applyRule(rule, nameOf(o), hostOf(nameOf(whole)))
	}
	return nameOf(rule.services[wanted]), nil
}

// gatewayTraffic returns the settings of a destination for a route, because a Service's policy covers only the mesh.
func (c *converter) gatewayTraffic(v *virtualService, d destination, g *gateway) (spec trafficv1.TrafficPolicySpec) {
	name, _ := serviceOf(d.Host, v.Key.Namespace)
	rule := c.destinationRule(name)
	if rule == nil {
		return spec
	}
	spec = rule.traffic
	if t := rule.Policy.TLS; t.originates() && t.InsecureSkipVerify {
		spec.BackendTLS = &trafficv1.BackendTLS{InsecureSkipVerify: true, ServerName: optional(t.SNI)}
		g.backends().AllowUnverifiedTLS = new(true)
	}
	return spec
}
