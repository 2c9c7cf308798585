package check

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// dialFailure is in the error of a failed TCP connection. It comes from Go, so all versions of the proxy share it.
const dialFailure = "dial tcp"

// connectionFailures names the checks whose failure means that a client cannot connect to a ready controller.
func connectionFailures() []string {
	return []string{trustBundle, tokenAudience, trustDomain, discoveryEndpoint, wireVersion, deniedIdentities}
}

func checkEndpoint(f *facts, v *verdict) {
	s := checkService(f, v, discoveryService, f.controllers, controllerFailures(), "stream", "bootstrap")
	broken := len(v.findings) > 0
	f.clientsKnown(v)
	for _, p := range f.clients.value {
		if why := endpointFault(p, s); why != "" {
			v.fail("%s", why).about(p.String()).fix("%s", f.restoreSpec())
			continue
		}
		why := p.reports(dialFailure, "DeadlineExceeded")
		if broken || why == "" || why == p.failed(registryCheck) {
			continue
		}
		fix := "allow TCP from the pod to the controller's discovery ports in NetworkPolicies (Helm value networkPolicy.discoveryFrom) and firewalls, and check kube-proxy on its node"
		if strings.Contains(why, "lookup ") {
			fix = "check the cluster's DNS, and allow the pod to reach it in NetworkPolicies"
		}
		v.fail("%s", why).about(p.String()).fix("%s", fix).causedBy(controllerFailures()...)
	}
	if s != nil {
		v.ok("the pods' flags match %s, which has ready endpoints", f.qualified("Service", s.Name))
	}
}

// checkService checks that one of the chart's Services selects the pods and has a ready endpoint on each
// named port. The causes explain a lack of ready pods. It returns nil if the Service is unavailable.
func checkService(f *facts, v *verdict, name string, pods []*pod, causes []string, ports ...string) *service {
	found, object := f.services[name], f.qualified("Service", name)
	s := found.value
	switch {
	case !v.known(found.err):
		return nil
	case s == nil:
		v.fail("%s does not exist", object).fix("%s", f.reapply())
		return nil
	case s.Spec.Type == corev1.ServiceTypeExternalName: // has no endpoints
		return s
	}
	selector := labels.SelectorFromSet(s.Spec.Selector)
	if len(pods) > 0 && !slices.ContainsFunc(pods, func(p *pod) bool { return selector.Matches(labels.Set(p.Labels)) }) {
		v.fail("the selector %s of %s does not match %s", selector, object, pods[0]).fix("%s", f.reapply())
		return s
	}
	for _, port := range ports {
		if s.port(port) == 0 {
			v.fail("%s has no port named %s", object, port).fix("%s", f.reapply())
		} else if v.known(s.slices.err) && !s.hasEndpoint(port, pods) {
			v.fail("%s has no ready endpoint for the pods' port %s", object, port).
				fix("wait for a ready pod, or %s to restore the Service's targetPort", f.reapply()).causedBy(causes...)
		}
	}
	return s
}

// port returns the number of a named Service port, or 0.
func (s *service) port(name string) int32 {
	if n := slices.IndexFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return p.Name == name }); n >= 0 {
		return s.Spec.Ports[n].Port
	}
	return 0
}

// hasEndpoint reports whether a Service port leads to the container port of the same name in a ready pod.
func (s *service) hasEndpoint(name string, pods []*pod) bool {
	targets := map[int32]bool{}
	for _, p := range pods {
		for _, c := range p.Spec.Containers {
			for _, port := range c.Ports {
				targets[port.ContainerPort] = targets[port.ContainerPort] || port.Name == name
			}
		}
	}
	for _, slice := range s.slices.value {
		for _, port := range slice.Ports {
			for _, e := range slice.Endpoints {
				if port.Name != nil && *port.Name == name && port.Port != nil && targets[*port.Port] && (e.Conditions.Ready == nil || *e.Conditions.Ready) {
					return true
				}
			}
		}
	}
	return false
}

// endpointFault returns why a pod's flags do not lead to the discovery Service, or "". The Service may be nil.
func endpointFault(p *pod, s *service) string {
	if s == nil {
		return ""
	}
	for _, e := range []struct{ flag, port string }{{"--discovery-bootstrap-endpoint", "bootstrap"}, {"--discovery-endpoint", "stream"}} {
		value, port := p.flag(e.flag), s.port(e.port)
		if port == 0 || value == "" && p.role() == registrarRole { // older registrars open no stream
			continue
		}
		u, err := url.Parse(value)
		if err != nil || u.Port() != strconv.Itoa(int(port)) || !s.hasHost(u.Hostname(), p.Namespace) {
			return fmt.Sprintf("%s is %q, but the controller's Service is at https://%s.%s.svc:%d", e.flag, value, s.Name, s.Namespace, port)
		}
	}
	return ""
}

// hasHost reports whether a host name or address, used in a namespace, refers to the Service.
func (s *service) hasHost(host, namespace string) bool {
	short := s.Name + "." + s.Namespace
	return host == s.Name && namespace == s.Namespace || host == short || strings.HasPrefix(host+".", short+".svc.") || slices.Contains(s.Spec.ClusterIPs, host)
}
