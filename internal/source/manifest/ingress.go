package manifest

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	netutils "k8s.io/utils/net"

	"aether.io/aether/internal/model/object"
)

const (
	// formerIngressGroup served Ingresses until Kubernetes 1.22.
	formerIngressGroup = "extensions"
	classAnnotation    = "kubernetes.io/ingress.class"
	maxControllerBytes = 250
)

// removedIngressVersion explains an Ingress whose apiVersion is not the current one.
func removedIngressVersion(apiVersion string) string {
	return fmt.Sprintf("%q is not served since Kubernetes 1.22; use %s, which requires pathType, replaces serviceName and servicePort "+
		"with service.name and service.port, and renames spec.backend to spec.defaultBackend", apiVersion, networkingv1.SchemeGroupVersion)
}

func admitIngress(o object.Object) []Finding {
	var c check
	spec := &o.(*networkingv1.Ingress).Spec
	if len(spec.Rules) == 0 && spec.DefaultBackend == nil {
		c.reject("spec", "Required value: set rules or defaultBackend")
	}
	if spec.DefaultBackend != nil {
		c.ingressBackend("spec.defaultBackend", spec.DefaultBackend)
	}
	for i := range spec.Rules {
		c.ingressRule(fmt.Sprintf("spec.rules[%d]", i), &spec.Rules[i])
	}
	for i, entry := range spec.TLS {
		for j, host := range entry.Hosts {
			c.ingressHost(fmt.Sprintf("spec.tls[%d].hosts[%d]", i, j), host)
		}
		if entry.SecretName != "" {
			c.valid(fmt.Sprintf("spec.tls[%d].secretName", i), entry.SecretName, validation.IsDNS1123Subdomain(entry.SecretName))
		}
	}
	if class := spec.IngressClassName; class != nil {
		c.valid("spec.ingressClassName", *class, validation.IsDNS1123Subdomain(*class))
		// An API server rejects this only on creation, so an Ingress that was saved from a cluster can have it.
		if other, set := o.GetAnnotations()[classAnnotation]; set && other != *class {
			c = append(c, Finding{
				Severity: Warning, Path: "metadata.annotations[" + classAnnotation + "]",
				Message: fmt.Sprintf("has no effect because spec.ingressClassName is %q; an API server does not create such an Ingress", *class),
			})
		}
	}
	return c
}

func (c *check) ingressHost(at, host string) {
	if strings.Contains(host, "*") {
		c.valid(at, host, validation.IsWildcardDNS1123Subdomain(host))
	} else {
		c.valid(at, host, validation.IsDNS1123Subdomain(host))
	}
}

func (c *check) ingressRule(at string, rule *networkingv1.IngressRule) {
	if netutils.ParseIPSloppy(rule.Host) != nil {
		c.reject(at+".host", "Invalid value: %q: must be a DNS name, not an IP address", rule.Host)
	} else if rule.Host != "" {
		c.ingressHost(at+".host", rule.Host)
	}
	if rule.HTTP == nil {
		return
	}
	if len(rule.HTTP.Paths) == 0 {
		c.reject(at+".http.paths", "Required value")
	}
	for i := range rule.HTTP.Paths {
		at, p := fmt.Sprintf("%s.http.paths[%d]", at, i), &rule.HTTP.Paths[i]
		c.ingressPath(at, p)
		c.ingressBackend(at+".backend", &p.Backend)
	}
}

func (c *check) ingressPath(at string, p *networkingv1.HTTPIngressPath) {
	if p.PathType == nil {
		c.reject(at+".pathType", "Required value: set it to Exact, Prefix or ImplementationSpecific")
		return
	}
	c.oneOf(at+".pathType", string(*p.PathType),
		string(networkingv1.PathTypeExact), string(networkingv1.PathTypePrefix), string(networkingv1.PathTypeImplementationSpecific))
	literal := *p.PathType == networkingv1.PathTypeExact || *p.PathType == networkingv1.PathTypePrefix
	if (literal || p.Path != "") && !strings.HasPrefix(p.Path, "/") {
		c.reject(at+".path", "Invalid value: %q: must start with /", p.Path)
	}
	if !literal {
		return
	}
	for _, part := range []string{"//", "/./", "/../", "%2f", "%2F"} {
		if strings.Contains(p.Path, part) {
			c.reject(at+".path", "Invalid value: %q: must not contain %s", p.Path, part)
		}
	}
	for _, end := range []string{"/.", "/.."} {
		if strings.HasSuffix(p.Path, end) {
			c.reject(at+".path", "Invalid value: %q: must not end with %s", p.Path, end)
		}
	}
}

func (c *check) ingressBackend(at string, b *networkingv1.IngressBackend) {
	switch {
	case b.Service != nil && b.Resource != nil:
		c.reject(at, "Invalid value: set service or resource, not both")
	case b.Resource != nil:
		c.typedReference(at+".resource", *b.Resource)
	case b.Service != nil:
		c.serviceBackend(at+".service", b.Service)
	default:
		c.reject(at, "Required value: set service or resource")
	}
}

func (c *check) serviceBackend(at string, s *networkingv1.IngressServiceBackend) {
	if s.Name == "" {
		c.reject(at+".name", "Required value")
	} else {
		c.valid(at+".name", s.Name, validation.IsDNS1123Label(s.Name))
	}
	switch port := s.Port; {
	case port.Name != "" && port.Number != 0:
		c.reject(at+".port", "Invalid value: set name or number, not both")
	case port.Name != "":
		c.valid(at+".port.name", port.Name, validation.IsValidPortName(port.Name))
	case port.Number != 0:
		c.port(at+".port.number", port.Number)
	default:
		c.reject(at+".port", "Required value: set name or number")
	}
}

func (c *check) typedReference(at string, r corev1.TypedLocalObjectReference) {
	if r.APIGroup != nil {
		c.valid(at+".apiGroup", *r.APIGroup, validation.IsDNS1123Subdomain(*r.APIGroup))
	}
	for _, f := range [][2]string{{".kind", r.Kind}, {".name", r.Name}} {
		if f[1] == "" {
			c.reject(at+f[0], "Required value")
		}
		c.valid(at+f[0], f[1], content.IsPathSegmentName(f[1]))
	}
}

func admitIngressClass(o object.Object) []Finding {
	var c check
	spec := &o.(*networkingv1.IngressClass).Spec
	if len(spec.Controller) > maxControllerBytes {
		c.reject("spec.controller", "Too long: must have at most %d bytes", maxControllerBytes)
	}
	for _, e := range validation.IsDomainPrefixedPath(field.NewPath("spec", "controller"), spec.Controller) {
		c.reject(e.Field, "%s", e.ErrorBody())
	}
	p := spec.Parameters
	if p == nil {
		return c
	}
	const (
		cluster    = networkingv1.IngressClassParametersReferenceScopeCluster
		namespaced = networkingv1.IngressClassParametersReferenceScopeNamespace
	)
	if p.Scope == nil {
		p.Scope = new(cluster)
	}
	c.typedReference("spec.parameters", corev1.TypedLocalObjectReference{APIGroup: p.APIGroup, Kind: p.Kind, Name: p.Name})
	c.oneOf("spec.parameters.scope", *p.Scope, cluster, namespaced)
	switch {
	case *p.Scope == cluster && p.Namespace != nil:
		c.reject("spec.parameters.namespace", "Forbidden: requires scope: Namespace")
	case *p.Scope == namespaced && p.Namespace == nil:
		c.reject("spec.parameters.namespace", "Required value: the scope is Namespace")
	case p.Namespace != nil:
		c.valid("spec.parameters.namespace", *p.Namespace, validation.IsDNS1123Label(*p.Namespace))
	}
	return c
}
