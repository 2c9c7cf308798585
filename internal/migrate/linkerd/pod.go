package linkerd

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	utilnet "k8s.io/apimachinery/pkg/util/net"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/podlabel"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

const (
	annotationPrefix = "config.linkerd.io/"
	skipInbound      = annotationPrefix + "skip-inbound-ports"
)

// pod is a pod or a pod template. Its subject is its workload.
type pod struct {
	*migrate.Subject
	labels      map[string]string
	annotations map[string]string // They include those of the namespace.
	level       level
	ports       []int32 // These are the TCP ports that its containers and Services declare.
	probePorts  []int32
	namedPorts  map[string][]int32
	hasPolicy   bool // The policy of a workload already selects it.
}

func (c *converter) readPods() {
	services := migrate.All[*corev1.Service](c.Conversion)
	for _, s := range services {
		noteAnnotations(c.native(object.Service, s), s.Annotations, nil)
	}
	for _, w := range c.Workloads {
		if mesh.IsFinished(w.Pod) || !c.Config.Analysis.MayJoinMesh(w.Owner.Namespace) {
			continue
		}
		inherited := c.namespace(w.Owner.Namespace).Annotations
		p := &pod{Subject: c.Native(w.Owner), labels: w.Pod.Labels, annotations: labels.Merge(inherited, w.Pod.Annotations), namedPorts: map[string][]int32{}}
		_, p.level = c.namespaceDefault(w.Owner.Namespace)
		if own := w.Pod.Annotations[foreign.LinkerdPolicyAnnotation]; own != "" && own != inherited[foreign.LinkerdPolicyAnnotation] {
			p.level = readLevel(p.Subject, foreign.LinkerdPolicyAnnotation, own)
		}
		p.readPorts(w.Pod, services)
		noteAnnotations(p.Subject, w.Pod.Annotations, inherited)
		c.pods = append(c.pods, p)
	}
}

func (p *pod) readPorts(o *corev1.Pod, services []*corev1.Service) {
	add := func(name string, port int32, protocol corev1.Protocol) {
		if port == 0 || cmp.Or(protocol, corev1.ProtocolTCP) != corev1.ProtocolTCP || foreign.IsLinkerdPort(intstr.FromInt32(port)) {
			return
		}
		p.ports = append(p.ports, port)
		if name != "" {
			p.namedPorts[name] = append(p.namedPorts[name], port)
		}
	}
	for _, port := range mesh.ProbePorts(o) {
		p.probePorts = append(p.probePorts, int32(port))
	}
	for _, container := range slices.Concat(o.Spec.Containers, o.Spec.InitContainers) {
		for _, port := range container.Ports {
			add(port.Name, port.ContainerPort, port.Protocol)
		}
	}
	for _, s := range services {
		if len(s.Spec.Selector) > 0 && (analyze.PodQuery{Namespace: s.Namespace, Labels: s.Spec.Selector}).Matches(o) {
			for _, port := range s.Spec.Ports {
				add("", analyze.TargetPort(o, &port), port.Protocol)
			}
		}
	}
}

// noteProbes reports a restricted port that the kubelet probes. Linkerd opens the probe's path, and Aether the port.
func (p *pod) noteProbes(s *migrate.Subject, field string, port int32) {
	if slices.Contains(p.probePorts, port) {
		s.Differs(field, widens+"the pod's node can send any request to the probe port %d; other callers need a rule even for the probe's path", port)
	}
}

// noteAnnotations reports the annotations for Linkerd that need no policy, except the inherited ones.
func noteAnnotations(s *migrate.Subject, annotations, inherited map[string]string) {
	for _, name := range key.Sorted(annotations, strings.Compare) {
		domain, setting, _ := strings.Cut(name, "/")
		switch {
		case inherited[name] == annotations[name], name == foreign.LinkerdPolicyAnnotation, name == foreign.LinkerdIdentityAnnotation:
		case name == foreign.LinkerdInjectAnnotation && annotations[name] == "disabled":
			s.Info(name, "to keep pods out of Aether's mesh too, label them %s=false", mesh.ManagedLabel)
		case name == foreign.LinkerdInjectAnnotation:
			s.Info(name, "remove it when the namespace joins Aether's mesh")
		case !strings.HasSuffix(domain, ".linkerd.io"):
		case setting == "opaque-ports":
			s.Info(name, "Aether detects no protocols; it carries a port as TCP unless the Service's port or the label %s declares HTTP", mesh.HTTPLabel)
		case strings.HasPrefix(setting, "skip-"):
			s.Differs(name, "Aether's mesh also carries this traffic, and policies apply to it")
		case proxySetting.MatchString(setting):
			s.Info(name, "configures Linkerd's sidecar, and needs no replacement")
		default:
			s.Differs(name, "is not converted")
		}
	}
}

var proxySetting = regexp.MustCompile(`^(proxy-(cpu|memory|ephemeral|image|version|log|uid|gid|await|wait|enable-native|admin)|init-|debug-|image-|shutdown-)`)

// levelOf returns the default policy for a port. A malformed entry skips no port, and requires an identity on all.
func (p *pod) levelOf(port int32) level {
	switch {
	case p.lists(skipInbound, port, false):
		return allClients
	case p.lists(foreign.LinkerdIdentityAnnotation, port, true):
		return min(p.level, meshedClients)
	}
	return p.level
}

// lists reports whether an annotation such as 80,8000-8100 has a port.
func (p *pod) lists(annotation string, port int32, ifMalformed bool) bool {
	for entry := range strings.SplitSeq(p.annotations[annotation], ",") {
		ports, err := utilnet.ParsePortRange(entry)
		if err != nil {
			p.Unsupported(annotation, "%q is no port or range of ports", entry)
			return ifMalformed
		}
		if ports.Contains(int(port)) {
			return true
		}
	}
	return false
}

// releaseLabel matches the labels that a pod template can have, and that change with a release or the removal of Linkerd.
var releaseLabel = regexp.MustCompile(`linkerd\.io/|hash$|(^|/)(version|chart)$`)

func (p *pod) selector() configv1.PodSelector {
	selector := configv1.PodSelector{MatchLabels: map[string]configv1.LabelValue{}}
	for name, value := range p.labels {
		if !podlabel.IsGenerated(name) && !releaseLabel.MatchString(name) {
			selector.MatchLabels[name] = configv1.LabelValue(value)
		}
	}
	return selector
}

func (c *converter) selectPods(namespace string, selector configv1.PodSelector) []*pod {
	compiled := podpolicy.Compile(migrate.DenyEgress(namespace, selector), "", "")
	return slices.DeleteFunc(slices.Clone(c.pods), func(p *pod) bool { return p.Key.Namespace != namespace || !compiled.Selects(p.labels) })
}
