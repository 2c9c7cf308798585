package proxypod

import (
	"net/netip"

	corev1 "k8s.io/api/core/v1"
)

// Addresses returns the namespace of each watched pod by its IP addresses. It includes pending pods, because a
// proxy requests its SVID before its pod is running. It does not check who owns a pod.
func (w *Watch) Addresses() map[netip.Addr]string {
	namespaces := map[netip.Addr]string{}
	add := func(pods []any) {
		for _, o := range pods {
			p, is := o.(*corev1.Pod)
			if !is || p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed {
				continue // another pod may have the address by now
			}
			for _, entry := range p.Status.PodIPs {
				if ip, err := netip.ParseAddr(entry.IP); err == nil {
					namespaces[ip] = p.Namespace
				}
			}
		}
	}
	for _, from := range w.dedicated {
		add(from.GetStore().List())
	}
	for _, from := range w.pools { // last, so that a tenant's pod cannot claim the address of the release's
		add(from.GetStore().List())
	}
	return namespaces
}
