package ingress

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// chartCertificate is the Secret that the Helm chart generates for its Gateway.
const chartCertificate = chartGateway + "-self-signed"

func (p *plan) gatewaySpec(name key.Name) gatewayv1.GatewaySpec {
	o, _ := p.objects[name.Object(object.Gateway)].(*gatewayv1.Gateway)
	return deref(o).Spec
}

// gatewayParameters returns the parameters that a Gateway has in the input, or nil.
func (p *plan) gatewayParameters(gateway key.Name) *configv1.GatewayParameters {
	ref := deref(deref(p.gatewaySpec(gateway).Infrastructure).ParametersRef)
	o, _ := p.objects[object.Key{Kind: object.GatewayParameters, Namespace: gateway.Namespace, Name: ref.Name}].(*configv1.GatewayParameters)
	return o
}

// defaultCertificates returns the Secrets of the listeners without a hostname that a Gateway has in the input.
func (p *plan) defaultCertificates(gateway key.Name) (list []key.Name) {
	for _, l := range p.gatewaySpec(gateway).Listeners {
		for _, ref := range deref(l.TLS).CertificateRefs {
			if l.Hostname == nil {
				list = append(list, key.Resolve(gateway.Namespace, ref.Namespace, ref.Name))
			}
		}
	}
	return list
}

// newGateway returns a Gateway for one controller.
func (p *plan) newGateway(x *class) object.Object {
	chart := key.Name{Namespace: x.gateway.Namespace, Name: chartGateway}
	secret := x.controller.DefaultCertificate
	if secret == (key.Name{}) {
		secret = key.Name{Namespace: chart.Namespace, Name: chartCertificate}
		if p.objects[secret.Object(object.Secret)] == nil {
			x.Note(migrate.Warning, "", "Gateway %s serves HTTPS only once it has a default certificate; let the chart create Secret %s with ingress.enabled, or name another one", x.gateway, secret)
		}
	}
	x.grant(object.Gateway, x.gateway.Namespace, secret.Object(object.Secret))
	listeners := analyze.IngressListeners(gatewayv1.SecretObjectReference{Name: gatewayv1.ObjectName(secret.Name), Namespace: x.namespaceOf(secret)})
	if x.controller.Exposes(80) || x.controller.Exposes(443) { // a Gateway needs a listener
		listeners = slices.DeleteFunc(listeners, func(l gatewayv1.Listener) bool { return !x.controller.Exposes(l.Port) })
	}
	return migrate.Identify(x.gateway.Object(object.Gateway), &gatewayv1.Gateway{Spec: gatewayv1.GatewaySpec{
		GatewayClassName: cmp.Or(p.gatewaySpec(chart).GatewayClassName, analyze.DefaultClass),
		Infrastructure: &gatewayv1.GatewayInfrastructure{
			ParametersRef: &gatewayv1.LocalParametersReference{Group: configv1.GroupName, Kind: gatewayv1.Kind(object.GatewayParameters), Name: x.name.Name},
		},
		AllowedListeners: &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{From: new(gatewayv1.NamespacesFromAll)}},
		Listeners:        listeners,
	}})
}

// addGateway adds the Gateway of a controller to its section, or else the changes that its Gateway needs.
func (m *migration) addGateway(x *class) {
	c := x.controller
	parameters := &configv1.GatewayParameters{Spec: *c.Settings.Gateway.DeepCopy()}
	forIngresses := m.noteExternalNames(x)
	if forIngresses || deref(m.gateways[x.gateway]).externalNames {
		parameters.Spec.Backends = cmp.Or(parameters.Spec.Backends, &configv1.BackendPolicy{})
		parameters.Spec.Backends.AllowExternalNames = new(true)
	}
	if x.newGateway && c.Service == (key.Name{}) {
		parameters.Spec.Service = &configv1.GatewayService{Type: new(configv1.ServiceTypeClusterIP)}
		x.Note(migrate.Warning, "", "Gateway %s gets only a cluster IP; set spec.service in its GatewayParameters", x.gateway)
	}
	if len(c.PrivateBy) > 0 && (x.newGateway || !x.served && !m.config.ParametersMerged) {
		parameters.Spec.Service = new(withoutLoadBalancer(deref(parameters.Spec.Service)))
		x.Note(migrate.Warning, "", "Gateway %s gets only a cluster IP, because Service %s may be private (%s); choose a suitable address or pool, and then copy "+
			"the type, loadBalancerClass and externalTrafficPolicy to spec.service of the GatewayParameters", x.gateway, c.Service, strings.Join(c.PrivateBy, ", "))
	}
	if len(c.HostValues) > 0 {
		x.Note(migrate.Warning, "", "for host ports, set the Helm values sharedProxy.hostPorts.enabled=true,sharedProxy.hostPorts.gateway=%s,sharedProxy.%s; "+
			"give sharedProxy the controller's nodeSelector, affinity and tolerations, and list the nodes' addresses in publishAddresses; "+
			"a proxy starts on a node only once ingress-nginx has freed the ports", x.gateway, strings.Join(c.HostValues, ",sharedProxy."))
	}
	switch existing, _ := m.parametersOf(x.gateway); {
	case x.newGateway:
		gateway := m.plan.newGateway(x)
		x.Objects = append(x.Objects, migrate.Identify(x.name.Object(object.GatewayParameters), parameters), gateway)
		return
	case reflect.ValueOf(parameters.Spec).IsZero():
	case m.translation.Documents[existing] != nil:
		x.Merge = append(x.Merge, migrate.Identify(existing, parameters))
	default:
		x.Objects = append(x.Objects, migrate.Identify(x.name.Object(object.GatewayParameters), parameters))
		x.Note(migrate.Warning, "", "name GatewayParameters %s in spec.infrastructure.parametersRef of Gateway %s, or merge them into its own", x.name.Name, x.gateway)
	}
	if secret := c.DefaultCertificate; secret != (key.Name{}) && !slices.Contains(m.plan.defaultCertificates(x.gateway), secret) {
		x.Note(migrate.Warning, "", "--default-ssl-certificate: give the HTTPS listener of Gateway %s the certificate of Secret %s; "+
			"for the chart's Gateway, copy the Secret to the release namespace, and name it in the Helm value ingress.defaultCertificate", x.gateway, secret)
	}
}
