package envoygateway

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/routing/infra"
)

var (
	// portAnnotation matches the annotations whose values list ports of their Service.
	portAnnotation = regexp.MustCompile(`(?i)[/._-](ports?|app-protocols|backend-config)$`)
	// generatedPort matches the names that Envoy Gateway gives the ports of a Service.
	generatedPort = regexp.MustCompile(`^(https?|tls|tcp|udp)-\d+(-h3)?$`)
	// annotationWord matches an item of a list, or a string in JSON.
	annotationWord = regexp.MustCompile(`[\w./-]+`)
)

// oldPorts describes the ports of Envoy Gateway's Service and pods.
type oldPorts struct {
	names     map[string]string // The values are the names in Aether's Service.
	container []string          // These numbers exist only in the pods.
}

// renamePorts points the annotations of the new Service at its own ports. It needs the listeners of all ListenerSets.
func (g *gateway) renamePorts() {
	ports := g.oldPorts()
	renamePortsIn(g.Subject, "spec.infrastructure.annotations", g.object.Spec.Infrastructure.Annotations, ports)
	if g.proxy.exists() {
		renamePortsIn(g.proxy.Subject, kubernetesField+"envoyService.annotations", g.parameters.Spec.Service.Annotations, ports)
	}
}

func (g *gateway) oldPorts() oldPorts {
	const privilegedPorts, shift = 1024, 10000
	out := oldPorts{names: map[string]string{}, container: []string{"19001", "19002", "19003"}} // metrics, shutdown and readiness
	for _, l := range g.listeners() {
		old := strings.ToLower(fmt.Sprintf("%s-%d", l.Protocol, l.Port))
		out.names[old] = servicePortName(l.Port, l.isTCP())
		if l.Protocol == gatewayv1.HTTPSProtocolType {
			out.names[old+"-h3"] = servicePortName(l.Port, false)
		}
		if l.Port < privilegedPorts {
			out.container = append(out.container, strconv.Itoa(int(l.Port)+shift))
		}
		for _, p := range g.patchedPorts {
			if p.Port == l.Port && (p.Protocol != corev1.ProtocolUDP) == l.isTCP() {
				out.names[p.Name] = out.names[old]
			}
		}
	}
	for _, l := range g.listeners() {
		out.container = slices.DeleteFunc(out.container, func(number string) bool { return number == strconv.Itoa(int(l.Port)) })
	}
	return out
}

func servicePortName(port gatewayv1.PortNumber, tcp bool) string {
	spec := infra.Spec{UDPPorts: []uint32{uint32(port)}}
	if tcp {
		spec = infra.Spec{Ports: spec.UDPPorts}
	}
	return spec.ServicePorts()[0].Name
}

func renamePortsIn[K, V ~string](s *migrate.Subject, field string, annotations map[K]V, ports oldPorts) {
	for _, name := range slices.Sorted(maps.Keys(annotations)) {
		old, listsPorts := string(annotations[name]), portAnnotation.MatchString(string(name))
		for _, word := range annotationWord.FindAllString(old, -1) {
			renamed := ports.names[word]
			switch {
			case listsPorts && renamed != "":
				s.Info(field, "%s names the port %s instead of %s", name, renamed, word)
			case listsPorts && slices.Contains(ports.container, word):
				s.Differs(field, "%s names port %s of Envoy Gateway's pods, and Aether's pods have other ports; name a port of the Service, such as p80", name, word)
			case generatedPort.MatchString(word):
				s.Differs(field, "%s is copied with %s; if that is a port of the Service, use Aether's name, such as p80 or p53-udp", name, word)
			}
		}
		if listsPorts {
			annotations[name] = V(annotationWord.ReplaceAllStringFunc(old, ports.rename))
		}
	}
}

func (p oldPorts) rename(word string) string {
	if p.names[word] == "" {
		return word
	}
	return p.names[word]
}
