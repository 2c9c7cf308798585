package istio

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// originateTLS adds the BackendTLSPolicy for a Service. If it turns out invalid, one that no server satisfies takes
// its place, because Gateways would otherwise send plaintext.
func (c *converter) originateTLS(r *destinationRule, service key.Name, host string) {
	t := r.Policy.TLS
	check := gatewayv1.BackendTLSPolicyValidation{Hostname: cmp.Or(t.SNI, gatewayv1.PreciseHostname(host))}
	for _, name := range distinct(t.SubjectAltNames) {
		check.SubjectAltNames = append(check.SubjectAltNames, subjectAltName(name))
	}
	if t.SNI == "" {
		r.Differs(tlsField, "the server name is %s instead of the request's host; set sni if the certificate has another name", host)
	}
	system := new(gatewayv1.WellKnownCACertificatesSystem)
	if slices.Contains([]string{"", "system", "/etc/ssl/certs/ca-certificates.crt"}, t.CAFile) {
		check.WellKnownCACertificates = system
		r.Differs(tlsField, "the server needs a certificate of a public CA, even if Istio's pods trust others or verify none")
	} else {
		check.CACertificateRefs = []gatewayv1.LocalObjectReference{c.configMapForCAs(r, service.Namespace)}
	}
	r.Add(object.BackendTLSPolicy, service, backendTLSPolicy(service, check))
	r.Fallback(backendTLSPolicy(service, gatewayv1.BackendTLSPolicyValidation{Hostname: "denied.invalid", WellKnownCACertificates: system}))
}

func backendTLSPolicy(service key.Name, check gatewayv1.BackendTLSPolicyValidation) *gatewayv1.BackendTLSPolicy {
	return &gatewayv1.BackendTLSPolicy{
		TypeMeta: metav1.TypeMeta{Kind: string(object.BackendTLSPolicy)}, ObjectMeta: metav1.ObjectMeta{Namespace: service.Namespace},
		Spec: gatewayv1.BackendTLSPolicySpec{TargetRefs: []policyTarget{target(object.Service, service.Name, "")}, Validation: check},
	}
}

func subjectAltName(name string) gatewayv1.SubjectAltName {
	if strings.Contains(name, "://") {
		return gatewayv1.SubjectAltName{Type: gatewayv1.URISubjectAltNameType, URI: gatewayv1.AbsoluteURI(name)}
	}
	return gatewayv1.SubjectAltName{Type: gatewayv1.HostnameSubjectAltNameType, Hostname: gatewayv1.Hostname(name)}
}

var nameSeparators = regexp.MustCompile(`[^a-z0-9]+`)

// configMapForCAs returns the ConfigMap that replaces a file of Istio's pods. The rules of a namespace share it.
func (c *converter) configMapForCAs(r *destinationRule, namespace string) gatewayv1.LocalObjectReference {
	file := r.Policy.TLS.CAFile
	name := key.Name{Namespace: namespace, Name: strings.Trim(nameSeparators.ReplaceAllString(strings.ToLower(file), "-"), "-")}
	if c.Objects[name.Object(object.ConfigMap)] == nil {
		r.Unsupported(tlsField+".caCertificates", "the file is in Istio's pods; copy it to ca.crt of the ConfigMap %s, and convert again", name)
	} else {
		r.Differs(tlsField+".caCertificates", "the ConfigMap %s takes the place of the file", name)
	}
	return gatewayv1.LocalObjectReference{Kind: gatewayv1.Kind(object.ConfigMap), Name: gatewayv1.ObjectName(name.Name)}
}
