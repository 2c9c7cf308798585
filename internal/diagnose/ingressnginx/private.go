package ingressnginx

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// publicAnnotation matches the exclusive annotations that only a public load balancer can have.
var publicAnnotation = regexp.MustCompile(`(?:eip-allocations|pip-name|dns-label-name)$`)

// maySelectPool reports whether the owner of a Service may have added a label to choose its address pool.
func maySelectPool(label string) bool {
	return !MarksOwner(label) && !strings.HasPrefix(label, "app.kubernetes.io/")
}

// arePublic reports whether a text lists only public IP addresses.
func arePublic(text string) bool {
	shared := netip.MustParsePrefix("100.64.0.0/10") // RFC 6598
	return !slices.ContainsFunc(strings.Split(text, ","), func(item string) bool {
		ip, err := netip.ParseAddr(strings.TrimSpace(item))
		return err != nil || !ip.IsGlobalUnicast() || ip.IsPrivate() || shared.Contains(ip)
	})
}

// privateBy returns the value of [Controller.PrivateBy]. Source ranges are copied, and restrict any address.
func (c *Controller) privateBy(s *corev1.Service) (fields []string) {
	ranges := s.Spec.LoadBalancerSourceRanges
	admitsAll := len(ranges) == 0 || slices.ContainsFunc(ranges, func(r string) bool { return strings.HasSuffix(strings.TrimSpace(r), "/0") })
	if s.Spec.Type != corev1.ServiceTypeLoadBalancer || !admitsAll {
		return nil
	}
	if ip := s.Spec.LoadBalancerIP; ip != "" && !arePublic(ip) {
		fields = append(fields, "spec.loadBalancerIP")
	}
	for _, name := range key.Sorted(s.Annotations, strings.Compare) {
		if exclusiveAnnotation.MatchString(name) && !publicAnnotation.MatchString(name) && !arePublic(s.Annotations[name]) {
			fields = append(fields, expansion.AnnotationField(name))
		}
	}
	for _, name := range key.Sorted(s.Labels, strings.Compare) {
		if maySelectPool(name) {
			fields = append(fields, "metadata.labels["+name+"]")
		}
	}
	// A pool can also select the Service by its namespace or by the chart's labels.
	copied := c.Settings.Gateway.Service
	unexplained := len(fields) == 0 && (copied == nil || len(copied.Annotations) == 0 && copied.LoadBalancerClass == nil)
	if unexplained && slices.ContainsFunc(s.Status.LoadBalancer.Ingress, func(at corev1.LoadBalancerIngress) bool { return at.IP != "" && !arePublic(at.IP) }) {
		fields = append(fields, "status.loadBalancer")
	}
	return fields
}
