package ingress

import (
	"cmp"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
)

// keepsRestrictions reports whether a Gateway has the settings that can keep clients from a controller's Service.
// Providers have their own annotations for a private load balancer, so every annotation counts.
func (p *plan) keepsRestrictions(gateway key.Name, c *ingressnginx.Controller) bool {
	want, has := deref(c.Settings.Gateway.Service), configv1.GatewayService{}
	if o := p.gatewayParameters(gateway); o != nil {
		has = deref(o.Spec.Service)
	}
	if len(c.PrivateBy) > 0 {
		want = withoutLoadBalancer(want)
	}
	for name, value := range want.Annotations {
		if own, exists := has.Annotations[name]; !exists || own != value {
			return false
		}
	}
	listeners := p.gatewaySpec(gateway).Listeners
	for _, port := range []int32{80, 443} {
		if !c.Exposes(port) && (len(listeners) == 0 || slices.ContainsFunc(listeners, func(l gatewayv1.Listener) bool { return l.Port == port })) {
			return false
		}
	}
	wider := len(has.LoadBalancerSourceRanges) == 0 || slices.ContainsFunc(has.LoadBalancerSourceRanges, func(r configv1.CIDR) bool {
		return !slices.Contains(want.LoadBalancerSourceRanges, r)
	})
	return (want.Type == nil || *want.Type == deref(has.Type)) &&
		(want.LoadBalancerClass == nil || *want.LoadBalancerClass == deref(has.LoadBalancerClass)) &&
		(len(want.LoadBalancerSourceRanges) == 0 || !wider)
}

// withoutLoadBalancer returns the settings of a Service with only a cluster IP.
func withoutLoadBalancer(s configv1.GatewayService) configv1.GatewayService {
	return configv1.GatewayService{Type: new(configv1.ServiceTypeClusterIP), Annotations: s.Annotations, IPFamilies: s.IPFamilies, IPFamilyPolicy: s.IPFamilyPolicy}
}

// limitNames sets the class names that the result can serve without widening access.
func (p *plan) limitNames(x *class) {
	c := x.controller
	switch {
	case len(c.Classes) == 0:
		x.Note(migrate.Error, "", "no class is printed; add the controller's workload and IngressClass to the input, or name its classes with --configmap and --class")
	case !x.newGateway && !x.served && !p.config.ParametersMerged && !p.keepsRestrictions(x.gateway, c):
		x.closed = true
		x.Note(migrate.Error, "", "no class is printed, because Gateway %s lacks the restrictions of the controller's Service; give it the same ports and the printed spec.service, "+
			"and repeat the command, with --parameters-merged if the input does not show them", x.gateway)
	case c.SettingsUnknown:
		x.Note(migrate.Warning, "", "no class is printed, because the unknown settings could restrict access")
	default:
		x.names = slices.Clone(c.Classes)
	}
	for _, o := range p.ingresses {
		if c.Owns(ingress.ClassName(o)) {
			p.checkIngress(x, o)
		}
	}
}

// checkIngress withholds an Ingress that Aether would serve more widely than its controller, and its class name.
func (p *plan) checkIngress(x *class, o *networkingv1.Ingress) {
	for _, f := range x.controller.Check(o) {
		if f.Effect != ingressnginx.Exposes || x.serves(ingress.ClassName(o)) {
			x.addFinding(migrate.Warning, f)
			continue
		}
		f.Message += "; until then it is not converted, and the result serves no Ingresses " + ingressnginx.DescribeClass(ingress.ClassName(o))
		x.addFinding(migrate.Error, f)
		x.names = slices.DeleteFunc(x.names, func(name string) bool { return name == ingress.ClassName(o) })
		p.withheld = append(p.withheld, f.Object)
		p.documents = slices.DeleteFunc(p.documents, func(d analyze.Document) bool { return d.Key == f.Object })
	}
}

func (m *migration) isAssumed(x route.Expansion) bool {
	return m.translation.Stubs[object.Key{Kind: object.IngressClass, Name: x.Class.Name}]
}

// closeMixedClasses closes the routes of unknown controllers if they would share a Gateway that the user has not named.
func (m *migration) closeMixedClasses() {
	if len(m.plan.controllers) > 0 || m.config.Gateway != (key.Name{}) {
		return
	}
	assumed := slices.DeleteFunc(slices.Clone(m.sources), func(in *source) bool {
		return !m.isAssumed(m.expansions[in.key()]) || ingress.ClassName(in.object) == ""
	})
	names := m.plan.namesOn(m.plan.gateway)
	for _, in := range assumed {
		names = slice.AppendNew(names, ingress.ClassName(in.object))
	}
	if len(names) < 2 {
		return
	}
	for _, in := range assumed {
		in.closed = true
		in.Note(migrate.Error, "", "all rules answer 503, because the classes %s may belong to different controllers; add the controllers to the input, or name the Gateway with --gateway", strings.Join(names, ", "))
	}
}

// unplanned returns the section for an Ingress that neither Aether nor a converted controller serves.
func (m *migration) unplanned(o *networkingv1.Ingress) migrate.Section {
	s, name := migrate.Section{Subject: migrate.KeyOf(object.Ingress, o).String()}, ingress.ClassName(o)
	var named migrate.Severity
	if len(m.config.Ingresses) > 0 {
		named = migrate.Error
	}
	if c := ingressnginx.Owner(m.plan.controllers, name); c != nil {
		s.Note(cmp.Or(named, migrate.Info), "", "is not converted, because it belongs to %s; select that controller with --configmap %s", c.Key(), c.ConfigMap)
	} else {
		s.Note(cmp.Or(named, migrate.Warning), "", "is not converted, because no single controller in the input serves the Ingresses %s; add that controller, assign a class with --class, or use --ingress with --gateway", ingressnginx.DescribeClass(name))
	}
	return s
}
