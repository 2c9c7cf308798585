package envoygateway

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
)

type clientTLS struct {
	MinVersion       string            `json:"minVersion"`
	MaxVersion       string            `json:"maxVersion"`
	Ciphers          []string          `json:"ciphers"`
	Curves           []string          `json:"ecdhCurves"`
	ALPNProtocols    []string          `json:"alpnProtocols"`
	ClientValidation *clientValidation `json:"clientValidation"`
	Session          raw               `json:"session" differs:"Aether has no setting for session resumption"`
}

type clientValidation struct {
	Optional          bool        `json:"optional"`
	Mode              string      `json:"mode"`
	CACertificateRefs []reference `json:"caCertificateRefs"`
}

func (s *source) tlsSettings(in clientTLS) *configv1.ClientTLS {
	if in.ALPNProtocols != nil && !slices.Equal(in.ALPNProtocols, []string{"h2", "http/1.1"}) {
		s.Differs("spec.tls.alpnProtocols", "HTTPS listeners always offer h2 and http/1.1")
	}
	return unlessZero(configv1.ClientTLS{
		MinVersion:   s.tlsVersion("spec.tls.minVersion", in.MinVersion, configv1.TLS12),
		MaxVersion:   s.tlsVersion("spec.tls.maxVersion", in.MaxVersion, configv1.TLS13),
		CipherSuites: algorithms(s, "spec.tls.ciphers", in.Ciphers, configv1.CipherSuites()),
		Curves:       algorithms(s, "spec.tls.ecdhCurves", in.Curves, configv1.Curves()),
	})
}

func (s *source) tlsVersion(field, version string, standard configv1.TLSVersion) *configv1.TLSVersion {
	switch v := configv1.TLSVersion(version); v {
	case "", "Auto", standard:
	case configv1.TLS12, configv1.TLS13:
		return &v
	default:
		s.Unsupported(field, "Aether supports only TLS 1.2 and 1.3")
	}
	return nil
}

// algorithms returns the supported names. It splits groups of equal preference, such as [A|B].
func algorithms[T ~string](s *source, field string, entries []string, supported []T) (out []T) {
	for _, entry := range entries {
		for name := range strings.SplitSeq(strings.Trim(entry, "[]"), "|") {
			if slices.Contains(supported, T(name)) {
				out = slice.AppendNew(out, T(name))
			} else {
				s.Unsupported(field, "%s cannot be selected in Aether", name)
			}
		}
	}
	return out
}

// convertClientValidation verifies clients on a whole port if its listeners agree, and otherwise by hostname.
func (c *converter) convertClientValidation(l listenerClients, all []listenerClients) {
	const field = "spec.tls.clientValidation"
	e, g := l.policy, l.parent.gateway
	in := specOf[clientSpec](e).TLS.ClientValidation
	if in == nil || !l.terminatesTLS() {
		return
	}
	optional := in.Mode == "VerifyIfGiven" || in.Mode == "" && in.Optional
	sharesPort := slices.ContainsFunc(all, func(other listenerClients) bool {
		return other.Port == l.Port && other.terminatesTLS() && other.policy != e
	})
	old, _ := c.Objects[g.Key].(*gatewayv1.Gateway)
	refs, err := c.caReferences(e, g, in.CACertificateRefs)
	// Only the setting for a hostname reads Secrets.
	isSecret := func(ref configv1.CACertificateRef) bool { return ref.Kind == string(object.Secret) }
	switch {
	case !e.understood():
		l.close(e, field, "the policy has a field that cannot be converted")
	case !slices.Contains([]string{"", "VerifyIfGiven", "RequireAndVerify"}, in.Mode):
		l.close(e, field+".mode", "Aether verifies every certificate that it requests")
	case err != nil:
		l.close(e, field+".caCertificateRefs", err.Error())
	case old.Spec.TLS != nil && old.Spec.TLS.Frontend != nil:
		l.close(e, field, "the Gateway also has spec.tls.frontend")
	case !sharesPort && !optional && !slices.ContainsFunc(refs, isSecret):
		g.verifyPort(l.Port, refs)
		e.share(g.object)
	case l.Hostname == nil || !l.isHTTP():
		l.close(e, field, "optional certificates, a CA in a Secret, and a port with several policies need an HTTPS listener with a hostname")
	default:
		l.verifyHost(refs, optional)
	}
}

func (c *converter) caReferences(e effective, g *gateway, in []reference) (out []configv1.CACertificateRef, err error) {
	for _, ref := range in {
		k := ref.name().Object(cmp.Or(ref.Kind, object.Secret))
		if k.Kind != object.Secret && k.Kind != object.ConfigMap {
			return nil, fmt.Errorf("%s is no Secret or ConfigMap", k)
		}
		if !c.granted(e.Key, k) {
			return nil, fmt.Errorf("the input has no ReferenceGrant for %s", k)
		}
		e.Grant(object.Gateway, g.object.Namespace, k)
		out = append(out, configv1.CACertificateRef{Kind: string(k.Kind), Namespace: k.Namespace, Name: k.Name})
	}
	if len(out) == 0 {
		return nil, errors.New("no CA is listed")
	}
	return out, nil
}

func (g *gateway) verifyPort(port gatewayv1.PortNumber, refs []configv1.CACertificateRef) {
	validation := &gatewayv1.FrontendTLSValidation{}
	for _, ref := range refs {
		validation.CACertificateRefs = append(validation.CACertificateRefs, gatewayv1.ObjectReference{
			Kind: gatewayv1.Kind(ref.Kind), Namespace: new(gatewayv1.Namespace(ref.Namespace)), Name: gatewayv1.ObjectName(ref.Name),
		})
	}
	spec := &g.object.Spec
	spec.TLS = cmp.Or(spec.TLS, &gatewayv1.GatewayTLSConfig{})
	spec.TLS.Frontend = cmp.Or(spec.TLS.Frontend, &gatewayv1.FrontendTLSConfig{})
	frontend := spec.TLS.Frontend
	if !slices.ContainsFunc(frontend.PerPort, func(p gatewayv1.TLSPortConfig) bool { return p.Port == port }) {
		frontend.PerPort = append(frontend.PerPort, gatewayv1.TLSPortConfig{Port: port, TLS: gatewayv1.TLSConfig{Validation: validation}})
	}
}

func (l listenerClients) verifyHost(refs []configv1.CACertificateRef, optional bool) {
	const field = "spec.tls.clientValidation"
	entry := configv1.HostClientCertificates{Hostname: string(*l.Hostname), CACertificateRefs: refs}
	if optional {
		entry.Mode = new(configv1.ClientCertificateOptional)
	}
	g := l.parent.gateway
	for _, other := range g.listeners() {
		_, overlaps := hostname.Intersect(entry.Hostname, string(ptr.Deref(other.Hostname, hostname.Any)))
		if overlaps && other.terminatesTLS() && other.Port != l.Port {
			l.close(l.policy, field, "the setting would also replace that of another port for this hostname")
			return
		}
	}
	clients := g.parameters.Spec.Clients
	clients.TLS = cmp.Or(clients.TLS, &configv1.ClientTLS{})
	clients.TLS.ClientCertificates = append(clients.TLS.ClientCertificates, entry)
	l.policy.Differs(field, "applies to %s on every listener; if certificates are required, plain HTTP is redirected", entry.Hostname)
}

// keepDefaultCurves sets Envoy's default curves, because Aether has others where it verifies client certificates.
func (g *gateway) keepDefaultCurves() {
	clients := g.parameters.Spec.Clients
	settings := cmp.Or(clients.TLS, &configv1.ClientTLS{})
	verifiesPort := g.object.Spec.TLS != nil && g.object.Spec.TLS.Frontend != nil
	if settings.Curves == nil && (verifiesPort || settings.ClientCertificates != nil) {
		settings.Curves = []configv1.Curve{"X25519MLKEM768", "X25519", "P-256"}
		clients.TLS = settings
	}
}
