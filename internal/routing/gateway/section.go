package gateway

import (
	"math"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// Section is one listener of a Gateway or ListenerSet. It is named after sectionName, to distinguish
// it from an Envoy listener. It omits certificates so that routes do not depend on them.
type Section struct {
	Name                  string
	Set                   key.Name  // the owning ListenerSet; zero for the Gateway's own listeners
	Created               int64     // creation time of the owner, in Unix seconds
	Table                 key.Table // also identifies the Gateway and port
	Protocol              gatewayv1.ProtocolType
	Secure                bool              // the protocol is HTTPS
	Passthrough           bool              // the protocol is TLS, and the backends terminate it
	Host                  string            // lower case; hostname.Any if unset
	Rejected              condition.Problem // why the listener is not accepted
	Conflict              bool              // rejected because of another listener
	Overlap               []string          // accepted HTTPS listeners on the port with overlapping hostnames
	OverMisdirectionLimit bool              // the port has more than [MisdirectionLimit] HTTPS listeners
	Kinds                 []gatewayv1.RouteGroupKind
	BadKinds              condition.Problem // unsupported entries in allowedRoutes.kinds
	From                  gatewayv1.FromNamespaces
	Selector              *metav1.LabelSelector
}

// ID returns an identifier that is unique among the listeners of a Gateway and its ListenerSets.
func (s Section) ID() string {
	if s.Set == (key.Name{}) {
		return s.Name
	}
	return s.Set.String() + "/" + s.Name
}

// Parent returns the Gateway or ListenerSet that declares the listener.
func (s Section) Parent() key.Parent {
	if s.Set == (key.Name{}) {
		return key.Parent{Kind: object.Gateway, Name: s.Table.Gateway}
	}
	return key.Parent{Kind: object.ListenerSet, Name: s.Set}
}

// Accepted reports whether the listener is valid and has no conflict within its Gateway.
func (s Section) Accepted() bool { return s.Rejected.IsZero() }

// Layer4 reports whether the listener forwards connections or datagrams instead of requests.
func (s Section) Layer4() bool {
	return s.Protocol == gatewayv1.TLSProtocolType || s.Protocol == gatewayv1.TCPProtocolType || s.Protocol == gatewayv1.UDPProtocolType
}

// UsesSNI reports whether the server name of a TLS connection selects the listener.
func (s Section) UsesSNI() bool { return s.Secure || s.Protocol == gatewayv1.TLSProtocolType }

// Terminates reports whether the listener terminates TLS.
func (s Section) Terminates() bool { return s.UsesSNI() && !s.Passthrough }

// sections returns the listeners of a Gateway and its ListenerSets in order of precedence, with
// conflicts marked.
func sections(gw *gatewayv1.Gateway, sets []*gatewayv1.ListenerSet, exposure Exposure) []Section {
	n := key.Name{Namespace: gw.Namespace, Name: gw.Name}
	list := make([]Section, 0, len(gw.Spec.Listeners)+len(sets))
	for i := range gw.Spec.Listeners {
		s := readSection(n, key.Name{}, &gw.Spec.Listeners[i], exposure)
		s.Created = gw.CreationTimestamp.Unix()
		list = append(list, s)
	}
	for _, set := range sets {
		for _, l := range set.Spec.Listeners {
			as := gatewayv1.Listener(l)
			s := readSection(n, key.Name{Namespace: set.Namespace, Name: set.Name}, &as, exposure)
			s.Created = set.CreationTimestamp.Unix()
			list = append(list, s)
		}
	}
	markConflicts(list)
	return list
}

func readSection(gw, set key.Name, l *gatewayv1.Listener, exposure Exposure) Section {
	port := key.Port{Gateway: gw, Port: uint32(l.Port), UDP: l.Protocol == gatewayv1.UDPProtocolType}
	s := Section{
		Name:        string(l.Name),
		Set:         set,
		Protocol:    l.Protocol,
		Passthrough: l.Protocol == gatewayv1.TLSProtocolType && passesThrough(l.TLS),
		Secure:      l.Protocol == gatewayv1.HTTPSProtocolType,
		Host:        strings.ToLower(string(ptr.Deref(l.Hostname, ""))),
		From:        gatewayv1.NamespacesFromSame,
	}
	s.Table = key.NewTable(port, set, s.Name, s.UsesSNI())
	if s.Host == "" {
		s.Host = hostname.Any
	}
	s.Rejected = s.reject(l, exposure)
	if a := l.AllowedRoutes; a != nil && a.Namespaces != nil && a.Namespaces.From != nil {
		s.From, s.Selector = *a.Namespaces.From, a.Namespaces.Selector
	}
	s.Kinds, s.BadKinds = exposure.RouteKinds.supported(l)
	return s
}

func passesThrough(config *gatewayv1.ListenerTLSConfig) bool {
	return config != nil && ptr.Deref(config.Mode, "") == gatewayv1.TLSModePassthrough
}

// FrontendValidationOption is the TLS option with which a source marks a listener that sets
// tls.frontendValidation. Gateway API v1.4 removed that field, so the Go type cannot hold it.
const FrontendValidationOption gatewayv1.AnnotationKey = "internal.aether.io/frontend-validation"

// FiltersOption is like [FrontendValidationOption] for the listener filters of Gateway API v1.7.
const FiltersOption gatewayv1.AnnotationKey = "internal.aether.io/filters"

// reject returns a problem if a listener cannot be served. That includes unsupported settings that
// would weaken security if they were ignored.
func (s Section) reject(l *gatewayv1.Listener, exposure Exposure) condition.Problem {
	switch {
	case l.Protocol != gatewayv1.HTTPProtocolType && !s.Secure && !s.Layer4():
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedProtocol, "protocol %s is not supported", l.Protocol).At("protocol")
	case !exposure.Mapped && (exposure.offsetPort(s.Table.Port.Port) == 0 || exposure.offsetPort(s.Table.Port.Port) > math.MaxUint16):
		return condition.Problemf(gatewayv1.ListenerReasonPortUnavailable, "port %d plus the port offset is %d, which is outside the range 1-65535", l.Port, exposure.offsetPort(s.Table.Port.Port)).At("port")
	case !hostname.Valid(s.Host):
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "%q is not a valid hostname", s.Host).At("hostname")
	case badSelector(l) != nil:
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "allowedRoutes.namespaces.selector: %v", badSelector(l)).At("allowedRoutes.namespaces.selector")
	case s.Layer4() && !s.UsesSNI() && s.Host != hostname.Any:
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "a listener of protocol %s cannot have a hostname", l.Protocol).At("hostname")
	case l.TLS != nil && l.TLS.Options[FiltersOption] != "":
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "listener filters are not supported; use an AuthPolicy").At("filters")
	case !s.UsesSNI():
		return condition.Problem{}
	case l.TLS != nil && !s.Passthrough && ptr.Deref(l.TLS.Mode, gatewayv1.TLSModeTerminate) != gatewayv1.TLSModeTerminate:
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "TLS mode %s is not supported for %s", *l.TLS.Mode, l.Protocol).At("tls.mode")
	case l.TLS != nil && l.TLS.Options[FrontendValidationOption] != "":
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "tls.frontendValidation is not supported; use spec.tls.frontend of Gateway API v1.5 or newer")
	case l.TLS != nil && len(l.TLS.Options) > 0:
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "TLS options are not supported").At("tls.options")
	}
	return condition.Problem{}
}

// badSelector validates the namespace selector, which the CRD does not check.
func badSelector(l *gatewayv1.Listener) error {
	if l.AllowedRoutes == nil || l.AllowedRoutes.Namespaces == nil || ptr.Deref(l.AllowedRoutes.Namespaces.From, "") != gatewayv1.NamespacesFromSelector {
		return nil
	}
	_, err := metav1.LabelSelectorAsSelector(l.AllowedRoutes.Namespaces.Selector)
	return err
}
