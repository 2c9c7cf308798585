package envoygateway

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
)

const dnsTarget = "external-dns.alpha.kubernetes.io/target"

// copyMetadata returns the labels and annotations for an object that stands beside its original. It omits those
// that would make a deployment tool prune the object.
func copyMetadata(old object.Object) metav1.ObjectMeta {
	meta := metav1.ObjectMeta{Labels: maps.Clone(old.GetLabels()), Annotations: maps.Clone(old.GetAnnotations())}
	marksOwner := func(name, _ string) bool { return ingressnginx.MarksOwner(name) }
	maps.DeleteFunc(meta.Labels, marksOwner)
	maps.DeleteFunc(meta.Annotations, marksOwner)
	return meta
}

// parentMetadata is like copyMetadata for a Gateway or ListenerSet. Other controllers act on their annotations, so
// only those of external-dns stay.
func parentMetadata(s *migrate.Subject, old object.Object) metav1.ObjectMeta {
	meta := copyMetadata(old)
	dropped := drop(meta.Annotations, func(name string) bool { return !ingressnginx.IsExternalDNS(name) })
	if dropped != "" {
		s.Differs("metadata.annotations", "the result lacks %s, so that no controller acts twice; add them when you delete the original", dropped)
	}
	return meta
}

// keepDNSTarget stops external-dns from publishing the new address as soon as a route has both parents.
func (g *gateway) keepDNSTarget(old *gatewayv1.Gateway) {
	var addresses []string
	for _, a := range old.Status.Addresses {
		addresses = append(addresses, a.Value)
	}
	switch {
	case old.Annotations[dnsTarget] != "":
	case len(addresses) == 0:
		g.Differs("", "if you run external-dns, set %s on the new Gateway to the old address, or it publishes both", dnsTarget)
	default:
		metav1.SetMetaDataAnnotation(&g.object.ObjectMeta, dnsTarget, strings.Join(addresses, ","))
		g.Info("", "the annotation %s keeps DNS records at the old address; remove it to move traffic", dnsTarget)
	}
}

// addressClaim matches the annotations that give a Service an address, a load balancer or a DNS name of its own.
var addressClaim = regexp.MustCompile(`(?i)[/-](ips?|ipv[46]|loadBalancerIPs|(ip|ipv[46])-addresses|eip-allocations|(pip|dns-label)-name|load-?balancer-(name|id)|hostname)$|^load-balancer\..*/name$`)

func dropAddressClaims[K, V ~string](s *migrate.Subject, field string, annotations map[K]V) {
	dropped := drop(annotations, func(name string) bool { return addressClaim.MatchString(name) && !strings.Contains(name, "/use-") })
	if dropped != "" {
		s.Differs(field, "the result lacks %s, which two Services cannot share; add them when you delete the old Gateway", dropped)
	}
}

// drop deletes the selected entries, and lists their names.
func drop[K, V ~string](entries map[K]V, selected func(name string) bool) string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		if selected(string(name)) {
			names = append(names, string(name))
			delete(entries, name)
		}
	}
	return strings.Join(names, ", ")
}
