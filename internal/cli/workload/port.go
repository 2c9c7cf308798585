package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/scope"
)

// Port is a TCP port of a Service that selects a meshed pod.
type Port struct {
	Service   string `json:"service"`
	Port      int32  `json:"port"`
	CarriedAs string `json:"carriedAs"` // HTTP, TCP or unknown
	Reason    string `json:"reason"`    // a mesh.Carriage, Headless or Unknown
	Message   string `json:"message"`
}

// readServices adds the Services that select pods to the view.
func (v *meshView) readServices(ctx context.Context, cluster *remote.Installation, namespace string) (warnings []string, err error) {
	services, err := cluster.Services(ctx, namespace)
	if denied, is := errors.AsType[*remote.PermissionError](err); is {
		return []string{"Service ports are not shown: " + denied.Error()}, nil
	}
	v.services = map[string][]*corev1.Service{}
	for n := range services {
		if s := &services[n]; len(s.Spec.Selector) > 0 && s.Spec.Type != corev1.ServiceTypeExternalName {
			v.services[s.Namespace] = append(v.services[s.Namespace], s)
		}
	}
	return nil, err
}

// readController adds the routed ports and the MeshConfigs in effect to the view, if there may be a port to
// describe. Only the controller knows them: routes of any namespace count, and so do last known good versions.
func (v *meshView) readController(ctx context.Context, i *instance.Instance) (warnings []string) {
	if len(v.services) == 0 || v.settings != nil && !v.settings.MeshEnabled {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, instance.OptionalTimeout)
	defer cancel()
	var err error
	if v.live, err = i.MeshConfigIn(ctx, scope.Mesh().String()); err != nil {
		return []string{"the routes and telemetry settings that make a port HTTP are unknown: " + i.Explain(err).Error()}
	}
	return nil
}

// ports returns the ports of the Services that select a pod.
func (v meshView) ports(p *corev1.Pod) (out []Port) {
	var targets []int32
	opaque := map[int32]bool{}
	parsedBy := map[int32]string{} // the Service that makes a target port HTTP for all callers
	for _, s := range v.services[p.Namespace] {
		if !labels.ValidatedSetSelector(s.Spec.Selector).Matches(labels.Set(p.Labels)) {
			continue
		}
		for n := range s.Spec.Ports {
			if port := &s.Spec.Ports[n]; mesh.IsTCP(port) {
				described, target := v.describePort(s, port), analyze.TargetPort(p, port)
				if out, targets = append(out, described), append(targets, target); described.CarriedAs == "HTTP" && mesh.DeclaresHTTP(port) {
					parsedBy[target] = cmp.Or(parsedBy[target], s.Name)
				}
				if mesh.DeclaresOpaque(port) && s.Spec.ClusterIP != corev1.ClusterIPNone {
					opaque[target] = true
				}
			}
		}
	}
	access, _ := v.access(p)
	ruled := (&mesh.Access{Rules: access.Rules, Audit: access.Audit}).RequestPorts()
	for n, target := range targets {
		switch by := parsedBy[target]; {
		case out[n].CarriedAs == "HTTP":
		case slices.Contains(ruled, uint32(target)):
			out[n].Message = "the server's node still parses HTTP, because an AccessPolicy has http or grpc for the target port; " + out[n].Message
		case by != "" && target != 0 && !opaque[target] && out[n].CarriedAs == "TCP":
			out[n].Message = "the server's node still parses HTTP, because Service " + by + " has the same target port; " + out[n].Message
		}
	}
	return out
}

// describePort decides as the agents do. It takes each unknown fact to favor TCP, so a result of HTTP is certain.
func (v meshView) describePort(s *corev1.Service, port *corev1.ServicePort) Port {
	result := func(carriedAs, reason, message string) Port {
		return Port{Service: s.Name, Port: port.Port, CarriedAs: carriedAs, Reason: reason, Message: message}
	}
	if s.Spec.ClusterIP == corev1.ClusterIPNone {
		return result("TCP", "Headless", "callers connect to pod IPs")
	}
	mode, source := v.httpMode(s)
	use := mesh.PortUse{Declared: mesh.DeclaresHTTP(port), OnDemand: mode != mesh.HTTPDeclared}
	var telemetry string
	if v.live != nil {
		telemetry = telemetryOf(v.live, s.Namespace)
		use.Routed, use.Observed = v.live.Routed[fmt.Sprintf("%s/%s/%d", s.Namespace, s.Name, port.Port)], telemetry != ""
	}
	carriage := use.Carriage()
	message := map[mesh.Carriage]string{
		mesh.HTTPForRoute:      "a route is attached to the port",
		mesh.HTTPByDeclaration: "the port declares HTTP, and " + source + " selects the mode declared",
		mesh.HTTPForTelemetry:  telemetry,
		mesh.TCPOnDemand:       source + " selects on-demand; HTTP only for callers whose namespace has logs, traces or pod metrics",
		mesh.TCPUndeclared:     "neither the port's name nor its appProtocol declares HTTP",
	}[carriage]
	switch {
	case carriage.IsHTTP():
		return result("HTTP", string(carriage), message)
	case use.Declared && mode == "":
		return result("unknown", "Unknown", "the port declares HTTP, but "+source+" cannot be read")
	case v.live == nil && use.Declared:
		return result("unknown", "Unknown", "TCP unless a route or telemetry needs HTTP; the controller cannot be read")
	case v.live == nil:
		return result("unknown", "Unknown", "TCP unless a route names the port; the controller cannot be read")
	}
	return result("TCP", string(carriage), message)
}

// httpMode returns the mode of a Service and the setting that selects it. The mode is "" if that setting
// cannot be read.
func (v meshView) httpMode(s *corev1.Service) (mode mesh.HTTPMode, source string) {
	if mode = mesh.HTTPModeOf(s.Labels); mode != "" {
		return mode, "the Service's label " + mesh.HTTPLabel
	}
	namespace, known := v.labels[s.Namespace]
	if mode = mesh.HTTPModeOf(namespace); mode != "" || !known {
		return mode, "the namespace's label " + mesh.HTTPLabel
	}
	if v.settings != nil {
		mode = v.settings.MeshHTTP
	}
	return mode, "the Helm value mesh.http"
}

// telemetryOf describes a setting that makes the agents observe the requests of a namespace, or returns "".
func telemetryOf(l *instance.MeshConfig, namespace string) string {
	if !slices.Contains(l.Served[namespace], scope.Mesh().String()) { // it has no Telemetry record
		return ""
	}
	switch e := l.Effective(namespace); {
	case e.AccessLogs.Value:
		return "access logs are enabled in the namespace"
	case e.Tracing.Value && l.System.OTelEndpoint != "":
		return "tracing is enabled in the namespace"
	case e.EmitStatsPod.Value:
		return "pod metrics are enabled in the namespace"
	}
	return ""
}
