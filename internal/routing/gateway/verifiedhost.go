package gateway

import (
	"cmp"
	"slices"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
)

// VerifiedHost is a hostname with its own client certificate settings.
type VerifiedHost struct {
	Host     string
	Optional bool
	CAs      []object.Key
}

// VerifiedHosts is sorted with the most specific hostname first.
type VerifiedHosts []VerifiedHost

// clientCertificates returns a slice of the spec, not a copy.
func clientCertificates(spec *configv1.GatewayParametersSpec) []configv1.HostClientCertificates {
	if spec.Clients == nil || spec.Clients.TLS == nil {
		return nil
	}
	return spec.Clients.TLS.ClientCertificates
}

// qualified returns a copy of o's spec in which every reference has a namespace, so that it can be merged and stored.
func qualified(o *configv1.GatewayParameters) configv1.GatewayParametersSpec {
	spec := o.Spec.DeepCopy()
	for _, h := range clientCertificates(spec) {
		for i, ref := range h.CACertificateRefs {
			h.CACertificateRefs[i].Namespace = cmp.Or(ref.Namespace, o.Namespace)
		}
	}
	return *spec
}

func readVerifiedHosts(entries []configv1.HostClientCertificates) (list VerifiedHosts) {
	for _, e := range entries {
		h := VerifiedHost{Host: e.Hostname, Optional: ptr.Deref(e.Mode, "") == configv1.ClientCertificateOptional}
		for _, ref := range e.CACertificateRefs {
			h.CAs = append(h.CAs, object.Key{Kind: object.Kind(ref.Kind), Namespace: ref.Namespace, Name: ref.Name})
		}
		list = append(list, h)
	}
	slices.SortFunc(list, func(a, b VerifiedHost) int {
		return cmp.Or(hostname.CompareSpecificity(a.Host, b.Host), cmp.Compare(a.Host, b.Host))
	})
	return list
}

// ParameterCredentials implements [object.Descriptor.Credentials] for GatewayParameters.
func ParameterCredentials(o object.Object) (list []object.Key) {
	spec := qualified(o.(*configv1.GatewayParameters))
	for _, h := range readVerifiedHosts(clientCertificates(&spec)) {
		list = append(list, h.CAs...)
	}
	return list
}

// For returns the entry that applies to a hostname or wildcard, or the zero value.
func (v VerifiedHosts) For(host string) VerifiedHost {
	for _, h := range v {
		if hostname.Covers(h.Host, host) {
			return h
		}
	}
	return VerifiedHost{}
}

// HostsWithin returns the verified hostnames that are only a part of the listener's, and that no more specific
// listener serves. Each needs its own filter chain.
func (g Gateway) HostsWithin(s Section) (list []string) {
	for _, h := range g.Clients.Verified {
		takes := func(o Section) bool {
			return o.Accepted() && o.Table.Port == s.Table.Port && hostname.Covers(o.Host, h.Host) && hostname.CompareSpecificity(o.Host, s.Host) < 0
		}
		if s.Terminates() && h.Host != s.Host && hostname.Covers(s.Host, h.Host) && !slices.ContainsFunc(g.Sections, takes) {
			list = append(list, h.Host)
		}
	}
	return list
}

// GuardedHosts returns the verified hostnames for which a listener's route table can have routes, most specific first.
func (g Gateway) GuardedHosts(s Section) (list []hcm.VerifiedHost) {
	for _, h := range g.Clients.Verified {
		switch {
		case s.Secure && s.overlaps(h.Host):
			list = append(list, hcm.VerifiedHost{Host: h.Host})
		case !s.Secure && !s.Layer4(): // the HTTP listeners of a port share a table
			list = append(list, hcm.VerifiedHost{Host: h.Host, Optional: h.Optional, Port: g.httpsPort(h.Host)})
		}
	}
	return list
}

// httpsPort returns the port of an HTTPS listener for a hostname, or 0. It prefers 443, then the first listener.
func (g Gateway) httpsPort(host string) (port uint32) {
	for _, s := range g.Sections {
		if s.Secure && s.Accepted() && s.overlaps(host) && (port == 0 || s.Table.Port.Port == 443) {
			port = s.Table.Port.Port
		}
	}
	return port
}

func (s Section) overlaps(host string) bool {
	_, common := hostname.Intersect(s.Host, host)
	return common
}

// ReasonClientCertificatesUnused is the reason of a Gateway's Effective condition if the proxies cannot verify the
// clients of a hostname, because they do not terminate its TLS.
const ReasonClientCertificatesUnused = "ClientCertificatesUnused"

// UnverifiedHost returns a problem for the first verified hostname that no listener terminates, or that has a
// passthrough listener.
func (p Parameters) UnverifiedHost(sections []Section) condition.Problem {
	for _, h := range clientCertificates(&p.spec) {
		const format = "GatewayParameters clients.tls.clientCertificates: hostname %s: %s; correct the hostname or the listeners"
		if slices.ContainsFunc(sections, func(s Section) bool { return s.Passthrough && hostname.Covers(h.Hostname, s.Host) }) {
			return condition.Problemf(ReasonClientCertificatesUnused, format, h.Hostname, "a listener passes its TLS through without verifying clients")
		}
		if !slices.ContainsFunc(sections, func(s Section) bool { return s.Terminates() && s.overlaps(h.Hostname) }) {
			return condition.Problemf(ReasonClientCertificatesUnused, format, h.Hostname, "no listener terminates TLS for it")
		}
	}
	return condition.Problem{}
}
