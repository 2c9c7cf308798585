package mesh

import (
	"fmt"
	"net/netip"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// SandboxIPs are the addresses of a new sandbox, as its agent reports them. The kubelet adds them to the
// pod's status only after it has started the containers (ADR 0102). The zero value has no address.
type SandboxIPs struct{ ipv4, ipv6 netip.Addr }

// NewSandboxIPs returns the first global unicast address of each IP family.
func NewSandboxIPs(ips ...netip.Addr) (s SandboxIPs) {
	for _, ip := range ips {
		switch ip = ip.Unmap(); {
		case !ip.IsGlobalUnicast() || ip.Zone() != "":
		case ip.Is4() && !s.ipv4.IsValid():
			s.ipv4 = ip
		case ip.Is6() && !s.ipv6.IsValid():
			s.ipv6 = ip
		}
	}
	return s
}

// ParseSandboxIPs accepts at most one global unicast address of each IP family. After an error, the result
// has no address.
func ParseSandboxIPs(texts []string) (SandboxIPs, error) {
	var s SandboxIPs
	for i, text := range texts {
		ip, _ := netip.ParseAddr(text) // NewSandboxIPs drops an invalid address
		s = NewSandboxIPs(s.ipv4, s.ipv6, ip)
		if len(s.List()) != i+1 {
			return SandboxIPs{}, fmt.Errorf("entry %d: must be a global unicast address, and the only one of its IP family", i)
		}
	}
	return s, nil
}

// List returns the addresses, IPv4 first.
func (s SandboxIPs) List() (ips []netip.Addr) {
	for _, ip := range []netip.Addr{s.ipv4, s.ipv6} {
		if ip.IsValid() {
			ips = append(ips, ip)
		}
	}
	return ips
}

// Strings returns the addresses as text, IPv4 first.
func (s SandboxIPs) Strings() (texts []string) {
	for _, ip := range s.List() {
		texts = append(texts, ip.String())
	}
	return texts
}

// Condition returns the pod condition that holds the addresses.
func (s SandboxIPs) Condition() corev1.PodCondition {
	return corev1.PodCondition{Type: SandboxIPsCondition, Status: corev1.ConditionTrue, Reason: ReasonAwaitingPodIP, Message: strings.Join(s.Strings(), ",")}
}

// SandboxIPsOf returns the addresses in the pod's SandboxIPsCondition. A malformed condition has none.
func SandboxIPsOf(pod *corev1.Pod) SandboxIPs {
	for _, c := range pod.Status.Conditions {
		if c.Type == SandboxIPsCondition {
			s, _ := ParseSandboxIPs(strings.Split(c.Message, ","))
			return s
		}
	}
	return SandboxIPs{}
}

// TrimmedSandboxIPs returns the smallest conditions that preserve the result of [SandboxIPsOf].
func TrimmedSandboxIPs(pod *corev1.Pod) []corev1.PodCondition {
	s := SandboxIPsOf(pod)
	if s == (SandboxIPs{}) {
		return nil
	}
	return []corev1.PodCondition{s.Condition()}
}
