package istio

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// protocols is the set of ways in which Services declare a port. Istio detects HTTP on a port without any.
type protocols uint8

const (
	declaredHTTP protocols = 1 << iota
	declaredTCP
	undeclared
)

// maxPorts is the length of the lists of ports in Aether's policies.
const maxPorts = 16

func protocolName(p *corev1.ServicePort) string {
	prefix, _, _ := strings.Cut(p.Name, "-")
	return strings.ToLower(ptr.Deref(p.AppProtocol, prefix))
}

func protocolOf(p *corev1.ServicePort) protocols {
	serverFirst := []int32{25, 53, 3306, 27017}
	switch {
	case mesh.DeclaresHTTP(p):
		return declaredHTTP
	case slices.Contains([]string{"tcp", "tls", "https", "mongo", "mysql", "redis"}, protocolName(p)), slices.Contains(serverFirst, p.Port):
		return declaredTCP
	}
	return undeclared
}

// targetPorts returns the ports of pods behind a TCP port of a Service.
func targetPorts(p *corev1.ServicePort, pods []*corev1.Pod) (ports []int32) {
	switch {
	case !mesh.IsTCP(p):
		return nil
	case p.TargetPort.StrVal == "":
		return []int32{cmp.Or(p.TargetPort.IntVal, p.Port)}
	}
	for _, pod := range pods {
		ports = append(ports, analyze.TargetPort(pod, p))
	}
	return slice.Where(distinct(ports), func(port int32) bool { return port > 0 })
}

// portSet maps the ports of pods to their protocols.
type portSet map[int32]protocols

func (s portSet) numbers() []int32 { return key.Sorted(s, cmp.Compare) }

func (s portSet) add(service *corev1.Service, pods []*corev1.Pod) {
	for _, p := range service.Spec.Ports {
		for _, port := range targetPorts(&p, pods) {
			s[port] |= protocolOf(&p)
		}
	}
}

// declaredPorts returns the ports that the Services and containers of a scope declare.
func (c *converter) declaredPorts(s scope) portSet {
	const sidecarMetrics = "http-envoy-prom"
	ports := portSet{}
	for _, service := range c.services[s.namespace] {
		behind := c.scope(s.namespace, service.Spec.Selector)
		shared := slice.Where(behind.pods, func(p *corev1.Pod) bool { return selects(s.labels, p.Labels) })
		if len(behind.labels) > 0 && (len(shared) > 0 || s.covers(behind) || behind.covers(s)) {
			ports.add(service, shared)
		}
	}
	for _, pod := range s.pods {
		for _, container := range pod.Spec.Containers {
			for _, p := range container.Ports {
				if cmp.Or(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP && p.Name != sidecarMetrics {
					ports[p.ContainerPort] = cmp.Or(ports[p.ContainerPort], undeclared)
				}
			}
		}
	}
	return ports
}

// parsePort returns 0 for a text that is not a port.
func parsePort(text string) int32 {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return int32(n)
}

func (cl clause) hasPort(port int32) bool {
	return cl.only(portAttribute).holds(func(_ condition, value string) truth { return truthOf(parsePort(value) == port) }) == yes
}

// listedPorts returns the ports to which a clause is limited, or nil.
func (cl clause) listedPorts() []int32 {
	return portsIn(slice.Where(cl.only(portAttribute).conditions, func(cond condition) bool { return !cond.negated }))
}

func portsIn(conditions []condition) (ports []int32) {
	for _, cond := range conditions {
		for _, value := range cond.values {
			ports = append(ports, parsePort(value))
		}
	}
	return distinct(ports)
}

// hasPort reports whether a clause applies to a port of the pods. A waypoint's rules name the ports of the Service.
func (b *binding) hasPort(cl clause, port int32) bool {
	if b.service == nil {
		return cl.hasPort(port)
	}
	return slices.ContainsFunc(b.service.Spec.Ports, func(p corev1.ServicePort) bool {
		return cl.hasPort(p.Port) && slices.Contains(targetPorts(&p, b.pods), port)
	})
}

// needsPorts reports whether a clause applies to unlisted ports, although its rule in an AccessPolicy must list them.
func (b *binding) needsPorts(cl clause) bool {
	parsed := (cl.readsRequests() || b.action == custom) && !b.ambient
	return b.service == nil && cl.listedPorts() == nil && (parsed || cl.has(portAttribute))
}

// closesOtherPorts reports whether the pods must deny undeclared ports, because a denial cannot be applied to them.
func (b *binding) closesOtherPorts() bool {
	return b.action != allow && slices.ContainsFunc(b.clauses, b.needsPorts)
}

// portsOf returns the ports of the rule for a clause, or true for all ports.
func (c *converter) portsOf(b *binding, cl clause) (ports []int32, all bool) {
	ports = b.ports.numbers()
	switch {
	case b.service != nil:
	case cl.listedPorts() != nil:
		ports = cl.listedPorts()
	case b.action != allow && b.needsPorts(cl):
		ports = c.reachablePorts(b.scope)
	case !b.needsPorts(cl) && (b.action != allow || !slices.ContainsFunc(c.overlapping(b.scope), (*binding).closesOtherPorts)):
		return nil, true
	}
	return slice.Where(ports, func(port int32) bool { return b.hasPort(cl, port) }), false
}

// reachablePorts returns every port that a converted rule may allow, for a scope that closes its other ports.
func (c *converter) reachablePorts(s scope) (ports []int32) {
	for _, b := range c.overlapping(s) {
		if b.closesOtherPorts() {
			ports = distinct(ports, b.ports.numbers())
		}
		if b.action != allow {
			continue
		}
		for _, cl := range b.clauses {
			allowed, _ := c.portsOf(b, cl)
			ports = distinct(ports, allowed)
		}
	}
	return ports
}

// closeOtherPorts isolates the pods that no ALLOW policy isolates, and allows their declared ports.
func (c *converter) closeOtherPorts(b *binding) {
	var isolated []scope
	for _, other := range slice.Where(c.bindings[b.namespace], (*binding).allows) {
		if other.covers(b.scope) {
			return
		}
		if other.overlaps(b.scope) || b.canExcludeLaterPods(other.scope) {
			isolated = append(isolated, other.scope)
		}
	}
	if len(isolated) > 0 || len(b.ports) == 0 {
		b.add("-isolate", configv1.AccessPolicySpec{PodSelector: b.selector()})
	}
	spec := configv1.AccessPolicySpec{PodSelector: b.without(isolated)}
	for ports := range slices.Chunk(b.ports.numbers(), maxPorts) {
		spec.Rules = append(spec.Rules, configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: everyone(), Ports: ports})
	}
	if len(spec.Rules) > 0 {
		o := b.add("-ports", spec)
		b.Differs("", "AccessPolicy %s allows all callers on the declared ports, to close the others; delete it if you add Allow rules for these pods", o.Name)
	}
}
