package envoygateway

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	k8sdiscoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type backendSpec struct {
	Type         string     `json:"type"`
	Endpoints    []endpoint `json:"endpoints"`
	AppProtocols []string   `json:"appProtocols"`
	Fallback     bool       `json:"fallback"`
	TLS          struct {
		InsecureSkipVerify      bool                                   `json:"insecureSkipVerify"`
		SNI                     *gatewayv1.PreciseHostname             `json:"sni"`
		CACertificateRefs       []gatewayv1.LocalObjectReference       `json:"caCertificateRefs"`
		WellKnownCACertificates *gatewayv1.WellKnownCACertificatesType `json:"wellKnownCACertificates"`
		ALPNProtocols           raw                                    `json:"alpnProtocols" differs:"the appProtocol of the Service's port selects the protocol"`
	} `json:"tls"`
}

type endpoint struct {
	Hostname string  `json:"hostname"`
	Zone     *string `json:"zone"`
	FQDN     struct {
		Hostname string `json:"hostname"`
		Port     int32  `json:"port"`
	} `json:"fqdn"`
	IP struct {
		Address netip.Addr `json:"address"`
		Port    int32      `json:"port"`
	} `json:"ip"`
}

// service is the Service that replaces a Backend.
type service struct {
	name          key.Name
	port          *gatewayv1.PortNumber
	external      bool
	hostname      string // It is empty unless all endpoints have the same.
	unverifiedTLS *trafficv1.BackendTLS
}

func (s *service) ref(from string) gatewayv1.BackendObjectReference {
	ref := gatewayv1.BackendObjectReference{Name: gatewayv1.ObjectName(s.name.Name), Port: s.port}
	if s.name.Namespace != from {
		ref.Namespace = new(gatewayv1.Namespace(s.name.Namespace))
	}
	return ref
}

// service converts a Backend once. It returns nil if the Backend is missing or cannot be converted.
func (c *converter) service(k object.Key) *service {
	name := key.NameOf(k)
	s := c.backends[name]
	if s == nil || k.Kind != s.Key.Kind {
		return nil
	}
	if !s.used && s.valid {
		c.services[name] = c.convertBackend(s)
	}
	s.used = true
	return c.services[name]
}

func (c *converter) convertBackend(s *source) *service {
	in := specOf[backendSpec](effective{source: s})
	lacksIP := slices.ContainsFunc(in.Endpoints, func(e endpoint) bool { return !e.IP.Address.IsValid() })
	switch {
	case in.Fallback:
		s.Unsupported("spec.fallback", "Aether has no fallback backends")
		return nil
	case len(in.Endpoints) == 0, lacksIP && len(in.Endpoints) > 1:
		s.Unsupported("spec.endpoints", "a Service needs either one DNS name or a list of IP addresses")
		return nil
	}
	first := in.Endpoints[0]
	port := corev1.ServicePort{Port: cmp.Or(first.FQDN.Port, first.IP.Port)}
	port.TargetPort = intstr.FromInt32(port.Port)
	out := &service{port: &port.Port, external: lacksIP, hostname: cmp.Or(first.Hostname, first.FQDN.Hostname)}
	if slices.ContainsFunc(in.Endpoints, func(e endpoint) bool { return e.Hostname != first.Hostname }) {
		out.hostname = ""
	}
	validation := c.backendValidation(s, in)
	if in.TLS.InsecureSkipVerify {
		out.unverifiedTLS = &trafficv1.BackendTLS{InsecureSkipVerify: true, ServerName: in.TLS.SNI}
	} else if validation != nil && validation.Hostname == "" {
		s.Unsupported("spec.tls", "Aether also verifies the name in the certificate; set sni")
		return nil
	}
	secure := validation != nil || in.TLS.InsecureSkipVerify
	http2 := slices.Contains(in.AppProtocols, group+"/h2c") && !slices.ContainsFunc(in.AppProtocols, isWebSocket)
	// An appProtocol that requires TLS prevents plaintext if a policy is lost.
	switch {
	case secure && http2:
		port.AppProtocol = new("h2")
	case secure:
		port.AppProtocol = new("https")
		s.Differs("spec.tls", "the backend gets HTTP/1.1 and a fixed server name; for HTTP/2, set the appProtocol h2")
	case http2:
		port.AppProtocol = new("kubernetes.io/h2c")
	}

	created := &corev1.Service{Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{port}}}
	s.Add(object.Service, key.Name{Namespace: s.Key.Namespace, Name: strings.ReplaceAll(s.Key.Name, ".", "-") + suffix}, created)
	out.name = key.Name{Namespace: created.Namespace, Name: created.Name}
	if out.external {
		created.Spec.Type = corev1.ServiceTypeExternalName
		created.Spec.ExternalName = s.qualified(first.FQDN.Hostname)
	} else {
		s.addEndpointSlices(out.name, in.Endpoints)
	}
	if validation != nil {
		ref := target{Key: out.name.Object(object.Service)}.ref()
		ref.Group = ""
		s.Add(object.BackendTLSPolicy, out.name, &gatewayv1.BackendTLSPolicy{Spec: gatewayv1.BackendTLSPolicySpec{TargetRefs: []targetRef{ref}, Validation: *validation}})
	}
	return out
}

// qualified completes the name of a Service, because Aether uses no search domains.
func (s *source) qualified(host string) string {
	if strings.HasSuffix(host, ".svc") {
		host += ".cluster.local"
	}
	s.Differs("spec.endpoints", "%s is resolved without search domains", host)
	return host
}

// backendValidation returns the verification of a Backend, from its own fields and from its BackendTLSPolicy.
func (c *converter) backendValidation(s *source, in backendSpec) *gatewayv1.BackendTLSPolicyValidation {
	if in.TLS.InsecureSkipVerify {
		return nil
	}
	isTarget := func(ref targetRef) bool { return ref.Group == group && string(ref.Name) == s.Key.Name }
	for _, p := range migrate.All[*gatewayv1.BackendTLSPolicy](c.Conversion) {
		if p.Namespace == s.Key.Namespace && slices.ContainsFunc(p.Spec.TargetRefs, isTarget) {
			return p.Spec.Validation.DeepCopy()
		}
	}
	out := unlessZero(gatewayv1.BackendTLSPolicyValidation{CACertificateRefs: in.TLS.CACertificateRefs, WellKnownCACertificates: in.TLS.WellKnownCACertificates})
	if out != nil {
		out.Hostname = ptr.Deref(in.TLS.SNI, gatewayv1.PreciseHostname(in.Endpoints[0].FQDN.Hostname))
	}
	return out
}

// addEndpointSlices adds one slice for each port and IP family.
func (s *source) addEndpointSlices(name key.Name, endpoints []endpoint) {
	type shape struct {
		family k8sdiscoveryv1.AddressType
		port   int32
	}
	created := map[shape]*k8sdiscoveryv1.EndpointSlice{}
	for _, e := range endpoints {
		k := shape{k8sdiscoveryv1.AddressTypeIPv4, e.IP.Port}
		if e.IP.Address.Is6() {
			k.family = k8sdiscoveryv1.AddressTypeIPv6
		}
		if created[k] == nil {
			created[k] = &k8sdiscoveryv1.EndpointSlice{
				ObjectMeta:  metav1.ObjectMeta{Labels: map[string]string{k8sdiscoveryv1.LabelServiceName: name.Name}},
				AddressType: k.family,
				Ports:       []k8sdiscoveryv1.EndpointPort{{Name: new(""), Port: &k.port}},
			}
			s.Add(object.EndpointSlice, name, created[k])
		}
		created[k].Endpoints = append(created[k].Endpoints, k8sdiscoveryv1.Endpoint{Addresses: []string{e.IP.Address.String()}, Zone: e.Zone})
	}
}
