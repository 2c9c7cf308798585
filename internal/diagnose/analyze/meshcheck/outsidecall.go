package meshcheck

import (
	"cmp"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// The annotations that ask a Prometheus to scrape a pod or a Service.
const (
	ScrapeAnnotation     = "prometheus.io/scrape"
	ScrapePortAnnotation = "prometheus.io/port"
)

// Caller is a target of an object that makes the API server or a Prometheus call pods.
type Caller struct {
	Object      object.Key
	Namespaces  []string        // empty means all
	Service     string          // the target of the API server
	Selector    labels.Selector // the targets of a monitor; nil for the API server
	SelectsPods bool            // Selector matches pods instead of Services
	// At most one port is set. Without one, all declared ports are called.
	ServicePort, PodPort intstr.IntOrString
}

// outsideCall is a call to a pod from a client that usually has no identity.
type outsideCall struct {
	code   code.ID
	client string // such as "the API server"
	cause  object.Key
	pod    *corev1.Pod
	port   intstr.IntOrString // a name if the input lacks the pod
}

// outsideCalls returns the calls to the pods of the namespace.
func (n *meshNamespace) outsideCalls(callers []Caller) (calls []outsideCall) {
	callers = slices.DeleteFunc(slices.Clone(callers), func(c Caller) bool { return len(c.Namespaces) > 0 && !slices.Contains(c.Namespaces, n.name) })
	for _, w := range n.pods {
		if port, scraped := annotatedPort(w.Pod.Annotations); scraped {
			calls = append(calls, scrapeFor(w.Owner).toPod(w.Pod, port)...)
		}
		for _, c := range callers {
			if c.SelectsPods && c.Selector.Matches(labels.Set(w.Pod.Labels)) {
				calls = append(calls, scrapeFor(c.Object).toPod(w.Pod, c.PodPort)...)
			}
		}
	}
	for _, s := range n.services {
		calls = append(calls, n.serviceCalls(s, callers)...)
	}
	return calls
}

func (n *meshNamespace) serviceCalls(s *corev1.Service, callers []Caller) (calls []outsideCall) {
	add := func(call outsideCall, c Caller) {
		for _, pod := range n.podsOf(s) {
			for _, port := range c.targetPorts(s) {
				calls = append(calls, call.toPod(pod, port)...)
			}
		}
	}
	k := object.Key{Kind: object.Service, Namespace: n.name, Name: s.Name}
	if s.Spec.Type == corev1.ServiceTypeLoadBalancer || s.Spec.Type == corev1.ServiceTypeNodePort || len(s.Spec.ExternalIPs) > 0 {
		add(outsideCall{code: code.CutsOffService, client: "clients outside the cluster", cause: k}, Caller{})
	}
	if port, scraped := annotatedPort(s.Annotations); scraped {
		add(scrapeFor(k), Caller{PodPort: port})
	}
	for _, c := range callers {
		if c.Service == s.Name {
			add(outsideCall{code: code.CutsOffAPIServer, client: "the API server", cause: c.Object}, c)
		} else if c.Selector != nil && !c.SelectsPods && c.Selector.Matches(labels.Set(s.Labels)) {
			add(scrapeFor(c.Object), c)
		}
	}
	return calls
}

func scrapeFor(cause object.Key) outsideCall {
	return outsideCall{code: code.CutsOffScraper, client: "a Prometheus outside the mesh", cause: cause}
}

func annotatedPort(annotations map[string]string) (port intstr.IntOrString, scraped bool) {
	return intstr.Parse(cmp.Or(annotations[ScrapePortAnnotation], "0")), annotations[ScrapeAnnotation] == "true"
}

func isUnset(port intstr.IntOrString) bool { return port.IntVal == 0 && port.StrVal == "" }

// targetPorts returns the ports of a Service's pods that are called.
func (c Caller) targetPorts(s *corev1.Service) (ports []intstr.IntOrString) {
	if !isUnset(c.PodPort) {
		return []intstr.IntOrString{c.PodPort}
	}
	for i := range s.Spec.Ports {
		p := &s.Spec.Ports[i]
		if mesh.IsTCP(p) && (isUnset(c.ServicePort) || c.ServicePort == intstr.FromInt32(p.Port) || c.ServicePort == intstr.FromString(p.Name)) {
			ports = append(ports, cmp.Or(p.TargetPort, intstr.FromInt32(p.Port)))
		}
	}
	return ports
}

// toPod returns the call for a port of a pod, or for each declared port if it is unset.
func (c outsideCall) toPod(pod *corev1.Pod, port intstr.IntOrString) (calls []outsideCall) {
	c.pod, c.port = pod, port
	if port.IntVal != 0 || len(pod.Spec.Containers) == 0 {
		return []outsideCall{c}
	}
	for _, container := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, p := range container.Ports {
			if cmp.Or(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP && (isUnset(port) || p.Name == port.StrVal) {
				c.port = intstr.FromInt32(p.ContainerPort)
				calls = append(calls, c)
			}
		}
	}
	return calls
}

// meshedScrapers returns the identities of the pods that run a known scraper. It is empty if one is outside the mesh.
func (x *checker) meshedScrapers(namespaces []*meshNamespace) (identities []string) {
	for _, w := range slices.Concat(x.Templates, x.Pods) {
		if !slices.ContainsFunc(w.Pod.Spec.Containers, isScraper) {
			continue
		}
		if !x.JoinsMesh(w.Pod) || !slices.ContainsFunc(namespaces, func(n *meshNamespace) bool { return n.name == w.Owner.Namespace }) {
			return nil
		}
		identities = append(identities, mesh.Identity(TrustDomain, w.Pod))
	}
	return identities
}

func isScraper(c corev1.Container) bool {
	name, _, _ := strings.Cut(path.Base(c.Image), "@")
	name, _, _ = strings.Cut(name, ":")
	return name == "prometheus" || name == "vmagent"
}
