package workload

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
)

func TestWorkloadPorts(t *testing.T) {
	type facts struct {
		meshView
		service    *corev1.Service
		pod        *corev1.Pod
		config     inspect.Config
		records    []inspect.Resource
		unreadable bool // the controller
	}
	type edits = []func(*facts)
	telemetry := func(namespace, field string) func(*facts) {
		return func(f *facts) {
			f.config.MeshConfigs = []inspect.MeshConfig{{Namespace: namespace, Spec: fmt.Appendf(nil, `{"proxy":{%q:true}}`, field)}}
		}
	}
	route := func(port string) func(*facts) {
		return func(f *facts) {
			f.records = append(f.records, inspect.Resource{Scope: "Mesh", Type: "RoutedPort", Name: port})
		}
	}
	onDemand := func(f *facts) { f.settings.MeshHTTP = mesh.HTTPOnDemand }
	namespaceOnDemand := func(f *facts) { f.labels["shop"][mesh.HTTPLabel] = "on-demand" }
	serviceDeclared := func(f *facts) { f.service.Labels = map[string]string{mesh.HTTPLabel: "declared"} }
	undeclared := func(f *facts) { f.service.Spec.Ports[0].Name = "db" }
	collector := func(f *facts) { f.config.System.OTelEndpoint = "collector:4317" }
	noController := func(f *facts) { f.unreadable = true }
	sharedWith := func(name string) func(*facts) {
		return func(f *facts) {
			f.pod.Spec.Containers = []corev1.Container{{Ports: []corev1.ContainerPort{{Name: "own", ContainerPort: 80}}}}
			f.service.Spec.Ports = append(f.service.Spec.Ports, corev1.ServicePort{Name: name, Port: 81, TargetPort: intstr.FromString("own")})
		}
	}
	for name, c := range map[string]struct {
		edits edits
		want  string // the start of the description; empty if the pod has no port
	}{
		"the default":             {nil, "HTTP Declared: the port declares HTTP, and the Helm value"},
		"the Helm value":          {edits{onDemand}, "TCP OnDemand: the Helm value"},
		"the namespace's label":   {edits{namespaceOnDemand}, "TCP OnDemand: the namespace's label"},
		"the Service's label":     {edits{namespaceOnDemand, serviceDeclared}, "HTTP Declared: the port declares HTTP, and the Service's label"},
		"undeclared":              {edits{undeclared}, "TCP NotDeclared"},
		"routed":                  {edits{undeclared, route("shop/web/80")}, "HTTP Route"},
		"another port is routed":  {edits{onDemand, route("shop/web/81")}, "TCP OnDemand"},
		"access logs":             {edits{onDemand, telemetry("shop", "accessLogsEnabled")}, "HTTP Telemetry: access logs"},
		"inherited pod metrics":   {edits{onDemand, telemetry("aether-system", "emitStatsPod")}, "HTTP Telemetry: pod metrics"},
		"tracing":                 {edits{onDemand, telemetry("shop", "tracingEnabled"), collector}, "HTTP Telemetry: tracing"},
		"tracing, no collector":   {edits{onDemand, telemetry("shop", "tracingEnabled")}, "TCP OnDemand"},
		"headless":                {edits{func(f *facts) { f.service.Spec.ClusterIP = corev1.ClusterIPNone }}, "TCP Headless"},
		"no controller, declared": {edits{noController}, "HTTP Declared"},
		"no controller, demand":   {edits{noController, onDemand}, "unknown Unknown: TCP unless a route or telemetry"},
		"no controller, other":    {edits{noController, undeclared}, "unknown Unknown: TCP unless a route names"},
		"no namespace labels":     {edits{func(f *facts) { f.labels = nil }}, "unknown Unknown: the port declares HTTP, but the namespace's label"},
		"no settings":             {edits{func(f *facts) { f.settings = nil }}, "unknown Unknown: the port declares HTTP, but the Helm value"},
		"a shared target":         {edits{undeclared, sharedWith("http")}, "TCP NotDeclared: the server's node still parses HTTP, because Service web"},
		"a shared target as TCP":  {edits{func(f *facts) { f.service.Spec.Ports[0].Name = "tcp" }, sharedWith("http")}, "TCP NotDeclared: neither"},
		"UDP":                     {edits{func(f *facts) { f.service.Spec.Ports[0].Protocol = corev1.ProtocolUDP }}, ""},
		"not selected":            {edits{func(f *facts) { f.pod.Labels = nil }}, ""},
		"not meshed":              {edits{func(f *facts) { f.pod.Status.Conditions = nil }}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			app := map[string]string{"app": "web"}
			f := facts{
				meshView: meshView{
					settings: &remote.Settings{MeshEnabled: true, MeshHTTP: mesh.HTTPDeclared}, labels: map[string]map[string]string{"shop": {mesh.ManagedLabel: "true"}},
				},
				service: &corev1.Service{
					ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"},
					Spec:       corev1.ServiceSpec{Selector: app, Ports: []corev1.ServicePort{{Name: "http", Port: 80}}},
				},
				pod: &corev1.Pod{
					ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Labels: app},
					Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}},
				},
				config: inspect.Config{ReleaseNamespace: "aether-system"}, records: []inspect.Resource{{Scope: "Mesh", Type: "Telemetry", Name: "shop"}},
			}
			for _, edit := range c.edits {
				edit(&f)
			}
			live, err := instance.ParseMeshConfig(f.config, f.records)
			if err != nil {
				t.Fatal(err)
			}
			if f.services = map[string][]*corev1.Service{"shop": {f.service}}; !f.unreadable {
				f.live = live
			}
			var got string
			for _, p := range f.describe(f.pod).Ports {
				got += p.CarriedAs + " " + p.Reason + ": " + p.Message
			}
			if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
