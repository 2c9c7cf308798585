// Package gateway interprets one Gateway: its parameters, listeners, listener conflicts and route
// attachment. The caller supplies all objects, and handles certificates and conflicts between
// Gateways.
package gateway

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// Gateway is an interpreted Gateway. The zero value represents a Gateway that is missing or belongs to
// another controller.
type Gateway struct {
	Managed        bool
	Generation     int64
	Created        int64                // Unix seconds
	Rejected       condition.Problem    // why Accepted is False
	Unusable       condition.Problem    // why the Gateway cannot be programmed
	UsesLastGood   bool                 // rejected, but served with its last known good parameters
	DesiredScope   scope.Scope          // zero if the Gateway cannot have the scope it asks for
	ServiceAccount key.Name             // ServiceAccount of the dedicated proxies, if any
	Placements     []Placement          // the active scope is first
	RouteScopes    configv1.RouteScopes // empty means Auto
	Clients        Clients
	Backends       Backends
	RetryBuffer    uint64            // bytes per request; not in Backends, because it configures routes instead of clusters
	Sections       []Section         // the Gateway's listeners, then those of its ListenerSets
	Sets           map[key.Name]bool // the allowed ListenerSets
	// Certificates is keyed by section ID. It is separate from Sections so that routes do not depend
	// on it.
	Certificates   map[string][]gatewayv1.SecretObjectReference
	Frontend       *gatewayv1.FrontendTLSConfig // nil if client certificates are not requested
	Warnings       []string                     // messages about parameters that have no effect
	Ineffective    condition.Problem            // for Effective=False
	BadSetSelector string                       // why the selector in allowedListeners is invalid
	OwnParameters  bool                         // problems with parameters concern the Gateway's parametersRef, not its class
	Addresses      []string                     // for status.addresses
	Unreachable    condition.Problem            // set while waiting for an address; the Gateway is still served
	Infrastructure infra.Spec                   // desired Service and dedicated proxies
}

// Read interprets a managed Gateway, given its allowed ListenerSets in order of precedence and its
// merged parameters. A non-empty invalid explains why the parameters are unusable. The Gateway then
// uses its last known good parameters, if any, and is never served with defaults.
func Read(gw *gatewayv1.Gateway, sets []*gatewayv1.ListenerSet, p Parameters, invalid string, exposure Exposure) Gateway {
	g := Gateway{
		Managed: true, Generation: gw.Generation, Created: gw.CreationTimestamp.Unix(),
		Sections:     sections(gw, sets, exposure),
		Sets:         make(map[key.Name]bool, len(sets)),
		Certificates: make(map[string][]gatewayv1.SecretObjectReference, len(sets)),
	}
	if invalid != "" {
		p, g.UsesLastGood = p.orLastGood(exposure)
	}
	g.place(gw, p, exposure)
	if from, selector := allowedSets(gw); from == gatewayv1.NamespacesFromSelector {
		if _, err := metav1.LabelSelectorAsSelector(selector); err != nil {
			g.BadSetSelector = fmt.Sprintf("allowedListeners.namespaces.selector is invalid and selects no namespace: %v", err)
		}
	}
	if gw.Spec.TLS != nil {
		g.Frontend = gw.Spec.TLS.Frontend
	}
	for _, l := range gw.Spec.Listeners {
		g.addCertificates(Section{Name: string(l.Name)}, l.TLS)
	}
	for _, set := range sets {
		n := key.Name{Namespace: set.Namespace, Name: set.Name}
		g.Sets[n] = true
		for _, l := range set.Spec.Listeners {
			g.addCertificates(Section{Name: string(l.Name), Set: n}, l.TLS)
		}
	}
	g.Infrastructure = p.infrastructure(gw, g)
	g.Warnings = append(g.Warnings, g.Infrastructure.Proxies.Dropped...)
	if exposure.Mapped && len(g.Addresses) == 0 {
		g.Unreachable = unreachable(g.Infrastructure.Address)
	}
	g.checkAddresses(gw, exposure)
	switch {
	case invalid != "":
		g.Rejected = condition.Problemf(gatewayv1.GatewayReasonInvalidParameters, "%s", invalid)
	case g.Rejected.IsZero() && !slices.ContainsFunc(g.Sections, Section.Accepted):
		g.Rejected = noValidListener()
	}
	return g
}

func noValidListener() condition.Problem {
	return condition.Problemf(gatewayv1.GatewayReasonListenersNotValid, "no listener is valid").At("spec.listeners")
}

// place applies the parameters, and selects the proxies that serve the Gateway.
func (g *Gateway) place(gw *gatewayv1.Gateway, p Parameters, exposure Exposure) {
	own, why := dedicatedScope(gw)
	g.DesiredScope = scope.SharedPool()
	dedicated := p.set(g)
	switch {
	case exposure.SharedOnly && dedicated:
		own, why = scope.Scope{}, exposure.dedicatedDisabled()
	case exposure.SharedOnly: // the controller cannot update a remaining dedicated Service, so it must not wait for that
		exposure.Dedicated = infra.State{}
	case exposure.Standalone && dedicated:
		g.Warnings = append(g.Warnings, "GatewayParameters mode Dedicated has no effect in standalone mode, where one proxy serves all Gateways")
	}
	if dedicated && !exposure.Standalone {
		g.DesiredScope, g.Unusable = own, why
	} else if p.drains {
		g.Warnings = append(g.Warnings, "GatewayParameters drainSeconds has no effect on shared proxies, which use the installation's drain time")
	}
	g.assignScopes(g.DesiredScope, own, exposure)
	if slices.ContainsFunc(g.Placements, func(p Placement) bool { return p.Scope == own }) {
		g.ServiceAccount = key.Name{Namespace: gw.Namespace, Name: infra.ServiceAccountName(key.Name{Namespace: gw.Namespace, Name: gw.Name}, string(gw.Spec.GatewayClassName))}
	}
}

// Ports returns the ports that accepted listeners bind in a scope, each with the Unix time of its
// oldest claim. A ListenerSet's claim is never older than the ListenerSet. Otherwise, attaching one to
// an old Gateway could steal another Gateway's port.
func (g Gateway) Ports(at Placement) map[BoundPort]int64 {
	ports := map[BoundPort]int64{}
	for _, s := range g.Sections {
		bound, age := BoundPort{at.Bound[s.Table.Port], s.Table.UDP}, max(g.Created, s.Created)
		if first, exists := ports[bound]; s.Accepted() && bound.Number > 0 && (!exists || age < first) {
			ports[bound] = age
		}
	}
	for udp, port := range g.HTTP3Ports() {
		if bound := at.Bound[udp]; bound > 0 && port.Blocked == "" {
			ports[BoundPort{bound, true}] = port.Age
		}
	}
	return ports
}

func (g *Gateway) addCertificates(s Section, config *gatewayv1.ListenerTLSConfig) {
	if config != nil && !passesThrough(config) {
		g.Certificates[s.ID()] = config.CertificateRefs
	}
}

// maxAccountName is the maximum length of a ServiceAccount name.
const maxAccountName = 253

// dedicatedScope returns the scope of a Gateway's dedicated proxies, or a problem if their ServiceAccount
// name, {gateway}-{class}, is too long.
func dedicatedScope(gw *gatewayv1.Gateway) (scope.Scope, condition.Problem) {
	account := infra.ServiceAccountName(key.Name{Namespace: gw.Namespace, Name: gw.Name}, string(gw.Spec.GatewayClassName))
	own, err := scope.Gateway(gw.Namespace, gw.Name)
	if err != nil || len(account) > maxAccountName {
		return scope.Scope{}, condition.Problemf(gatewayv1.GatewayReasonInvalid, "the proxy ServiceAccount name %s has %d characters, but the limit is %d; shorten the Gateway's name", account, len(account), maxAccountName).At("metadata.name")
	}
	return own, condition.Problem{}
}

// unreachable returns the problem of a Gateway without an address. A requested address is reported as
// unusable right away, because a slow assignment looks the same as a failed one.
func unreachable(asked string) condition.Problem {
	if asked != "" {
		return condition.Problemf(gatewayv1.GatewayReasonAddressNotUsable, "the requested address %s has not been assigned; check that it is available in this cluster and not already in use", asked).At("spec.addresses")
	}
	return condition.Problemf(gatewayv1.GatewayReasonAddressNotAssigned, "the Gateway's Service has not been assigned an address yet")
}

// RoutabilityAddress is the type with which a source marks an address that sets the routability of Gateway API
// v1.7, which the Go type cannot hold. Ignoring that field would publish a private Gateway.
const RoutabilityAddress gatewayv1.AddressType = "internal.aether.io/routability"

// checkAddresses checks spec.addresses against the addresses that the installation publishes or that
// the Gateway's Service was assigned.
func (g *Gateway) checkAddresses(gw *gatewayv1.Gateway, exposure Exposure) {
	for i, a := range gw.Spec.Addresses {
		switch {
		case a.Type != nil && *a.Type == RoutabilityAddress:
			g.Rejected = condition.Problemf(gatewayv1.GatewayReasonUnsupportedAddress, "routability is not supported; set service.type in the GatewayParameters").At("spec.addresses[%d].routability", i)
		case a.Type != nil && *a.Type != gatewayv1.IPAddressType:
			g.Rejected = condition.Problemf(gatewayv1.GatewayReasonUnsupportedAddress, "addresses of type %s are not supported", *a.Type).At("spec.addresses[%d].type", i)
		case exposure.Mapped && len(g.Addresses) == 0: // the address may still be assigned
		case g.DesiredScope.IsZero(): // Unusable already has the cause, and the Service is not updated
		case a.Value == "" || containsIP(g.published(exposure), a.Value):
		case exposure.Mapped:
			g.Unusable = condition.Problemf(gatewayv1.GatewayReasonAddressNotUsable, "address %s was requested, but the Gateway's Service was assigned %s", a.Value, strings.Join(g.Addresses, ", ")).At("spec.addresses[%d]", i)
		default:
			g.Unusable = condition.Problemf(gatewayv1.GatewayReasonAddressNotUsable, "address %s is not published by this installation; correct or remove spec.addresses", a.Value).At("spec.addresses[%d]", i)
		}
	}
}

// published returns the addresses that are valid in spec.addresses.
func (g *Gateway) published(exposure Exposure) []string {
	if exposure.Mapped {
		return g.Addresses
	}
	return exposure.PublishAddresses
}
