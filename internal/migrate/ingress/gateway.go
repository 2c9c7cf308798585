package ingress

import (
	"reflect"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// needs holds the settings that the GatewayParameters must have for the routes of a Gateway.
type needs struct {
	unverifiedTLS, externalNames bool
	clients                      []configv1.HostClientCertificates
	headers                      []configv1.ClientCertificateHeader
}

// parametersOf returns the key of a Gateway's parameters, and their settings if the input has them.
func (m *migration) parametersOf(name key.Name) (object.Key, configv1.GatewayParametersSpec) {
	if o := m.plan.gatewayParameters(name); o != nil {
		return migrate.KeyOf(object.GatewayParameters, o), o.Spec
	}
	k := name.Object(object.GatewayParameters)
	if ref := deref(m.plan.gatewaySpec(name).Infrastructure).ParametersRef; ref != nil {
		k.Name = ref.Name
	}
	return k, configv1.GatewayParametersSpec{}
}

// gatewaySections returns the steps for the owner of each Gateway.
func (m *migration) gatewaySections() (list migrate.Result) {
	for _, name := range key.Sorted(m.gateways, key.Name.Compare) {
		s, n := migrate.Section{Subject: name.Object(object.Gateway).String()}, m.gateways[name]
		printed := slices.ContainsFunc(m.plan.classes, func(x *class) bool { return x.newGateway && x.gateway == name })
		if m.translation.Stubs[name.Object(object.Gateway)] && !printed {
			s.Note(migrate.Info, "", "is not in the input; the routes need its listeners http and https, and it must allow their namespaces in allowedRoutes and allowedListeners")
		}
		k, has := m.parametersOf(name)
		var spec configv1.GatewayParametersSpec
		spec.Backends = optional(configv1.BackendPolicy{
			AllowUnverifiedTLS: optional(n.unverifiedTLS && !deref(deref(has.Backends).AllowUnverifiedTLS)),
			AllowExternalNames: optional(n.externalNames && !deref(deref(has.Backends).AllowExternalNames)),
		})
		if len(n.clients) > 0 {
			spec.Clients = &configv1.ClientPolicy{TLS: &configv1.ClientTLS{ClientCertificates: n.clients, ClientCertificateHeaders: n.headers}}
		}
		if !reflect.ValueOf(spec).IsZero() {
			s.Note(migrate.Warning, "", "the routes need these settings; merge them into its GatewayParameters when you apply the routes:")
			s.Merge = []object.Object{migrate.Identify(k, &configv1.GatewayParameters{Spec: spec})}
		}
		list = append(list, s)
	}
	return list
}
