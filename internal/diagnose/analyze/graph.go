package analyze

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// systemTrust is the default path of the system CA bundle on proxies.
const systemTrust = "/etc/ssl/certs/ca-certificates.crt"

// standInDomain is the trust domain of the analysis. No finding shows it.
const standInDomain = meshcheck.TrustDomain

// runGraph runs the routing graph and converts its statuses to findings.
func (a *analysis) runGraph() error {
	var asked []string
	for _, o := range a.objects {
		if gw, is := o.(*gatewayv1.Gateway); is {
			for _, at := range gw.Spec.Addresses {
				asked = append(asked, at.Value) // assume that the installation publishes it
			}
		}
	}
	slices.Sort(asked)
	limits := ptr.Deref(a.c.Limits, DefaultLimits())
	graph, err := routing.New(routing.Config{
		ControllerName: a.c.ControllerName, ReleaseNamespace: a.c.ReleaseNamespace, Address: "0.0.0.0",
		PublishAddresses: append([]string{stubAddress}, asked...), PortOffset: a.c.PortOffset,
		GatewayServices: !a.c.Standalone, Standalone: a.c.Standalone, Offline: !a.c.Live, WithoutPods: true, TrustFile: systemTrust, System: a.c.System,
		SharedOnly: limits.SharedOnly, SharedMemory: limits.SharedMemory, SharedListeners: limits.SharedListeners, SharedCertificates: limits.SharedCertificates,
		Mesh: a.c.Mesh != MeshDisabled, MeshHTTP: a.c.MeshHTTP, MeshMemory: limits.MeshMemory, TrustDomain: standInDomain,
		LimitStore: routing.LimitStore{Address: ptr.Deref(a.c.LimitStore, "")},
	})
	if err != nil {
		return fmt.Errorf("create routing graph: %w", err)
	}
	a.graph, a.statuses, a.tables = graph, map[object.Key]routing.Status{}, map[scopedName]*resource.Resource{}
	changes := make([]object.Change, 0, len(a.objects))
	for _, k := range slices.SortedFunc(maps.Keys(a.objects), object.Key.Compare) {
		changes = append(changes, object.Change{Key: k, Object: a.objects[k]})
	}
	wanted := a.apply(changes).Infrastructure
	if a.c.Live && a.c.Lists(object.Service, a.c.ReleaseNamespace) { // the other Gateways have real Services
		wanted = maps.Clone(wanted)
		maps.DeleteFunc(wanted, func(gw key.Name, _ *infra.Spec) bool {
			k := gw.Object(object.Gateway)
			return !a.stubs[k] && !slices.Contains(a.assumedGateways, k)
		})
	}
	if !a.c.Standalone {
		a.apply(a.gatewayServices(wanted))
	}
	for _, k := range slices.SortedFunc(maps.Keys(a.statuses), object.Key.Compare) {
		a.translate(a.statuses[k])
	}
	return nil
}

// apply applies changes to the graph and stores the resulting route scopes and statuses.
func (a *analysis) apply(changes []object.Change) routing.Delta {
	d := a.graph.Apply(changes)
	for in, w := range d.Resources {
		for _, r := range w.Changed {
			if r.TypeURL == envoy.ScopedRouteType {
				a.tables[scopedName{in, r.Name}] = r
			}
		}
		for _, n := range w.Removed {
			delete(a.tables, scopedName{in, n})
		}
	}
	for _, s := range d.Statuses {
		if s.Value == nil {
			delete(a.statuses, s.Key)
		} else {
			a.statuses[s.Key] = s
		}
	}
	return d
}

// gatewayServices simulates the Services that the controller would create for Gateways, with the requested
// addresses. It skips names that existing Services use.
func (a *analysis) gatewayServices(wanted map[key.Name]*infra.Spec) []object.Change {
	var out []object.Change
	next := a.firstFreePort()
	for _, gw := range slices.SortedFunc(maps.Keys(wanted), key.Name.Compare) {
		f := wanted[gw]
		if f == nil || f.Keep {
			continue
		}
		at := object.Key{Kind: object.Service, Namespace: a.c.ReleaseNamespace, Name: infra.SharedName(gw, f.Class)}
		if f.Dedicated {
			at.Namespace, at.Name = gw.Namespace, infra.DedicatedName(gw, f.Class)
		}
		if _, taken := a.objects[at]; taken {
			continue
		}
		s := &corev1.Service{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: at.Namespace, Name: at.Name,
				Labels:      map[string]string{infra.ManagedByLabel: infra.FieldManager},
				Annotations: map[string]string{infra.GatewayAnnotation: gw.String(), infra.ParametersAnnotation: f.Parameters},
			},
			Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeClusterIP, ClusterIPs: []string{stubAddress}},
		}
		if f.Address != "" {
			s.Spec.ClusterIPs = []string{f.Address}
		}
		for _, port := range f.ServicePorts() {
			port.TargetPort = intstr.FromInt32(next)
			s.Spec.Ports = append(s.Spec.Ports, port)
			next++
		}
		out = append(out, object.Change{Key: at, Object: s})
	}
	return out
}

// firstFreePort returns a port of the shared proxies above those that the Services of a cluster's Gateways target.
func (a *analysis) firstFreePort() int32 {
	next := int32(infra.FirstPort)
	for _, o := range a.objects {
		if s, is := o.(*corev1.Service); is && a.c.Live && s.Labels[infra.ManagedByLabel] == infra.FieldManager {
			for _, port := range s.Spec.Ports {
				next = max(next, port.TargetPort.IntVal+1)
			}
		}
	}
	return next
}
