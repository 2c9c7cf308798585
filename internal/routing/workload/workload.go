// Package workload computes the records that tell agents which pods belong in the mesh: Settings and
// Telemetry in the Mesh scope, and one Workload per pod in the scope of its node. A Workload includes
// the sum of the policies that select the pod. A change to a pod recomputes only that pod's record, and
// Settings if it is the first or last pod of its namespace that has yet to join or leave.
package workload

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/rtds"
	"aether.io/aether/internal/routing/store"
)

// Config holds the inputs of the records. All fields but HTTP, DefaultAccess and NoPlaintextPorts are required.
type Config struct {
	Routed      func(*incremental.Node, key.Service) bool                        // a route is attached to the port
	TargetPorts func(c *incremental.Node, service key.Name, port string) []int32 // by the name of a Service port

	Namespaces    *Namespaces
	Layers        *rtds.Layers // supplies the MeshConfig in effect, and the collector
	TrustDomain   string
	HTTP          mesh.HTTPMode                                            // the mode of namespaces without the label; empty means declared
	DefaultAccess mesh.DefaultAccess                                       // the same for that label; empty means allow
	Put           func(*incremental.Node, scope.Scope, *resource.Resource) // publishes a resource

	NoPlaintextPorts bool // ignore the plaintextPorts of AccessPolicies
}

type none = struct{}

const (
	telemetryType = resource.OwnTypePrefix + "mesh.v1.Telemetry"
	workloadType  = resource.OwnTypePrefix + "mesh.v1.Workload"
)

// Records publishes the records.
type Records struct {
	config   Config
	managed  incremental.Group[none, string, mesh.HTTPMode] // the managed namespaces
	settings *incremental.Collection[none, []resource.Name]

	changingPods incremental.Group[string, string, none] // the pods that have yet to join or leave, by namespace and name
	changing     incremental.Group[none, string, none]   // their namespaces

	policy      *incremental.Collection[object.Key, podpolicy.Policy]
	policies    incremental.Group[string, object.Key, podpolicy.Policy]   // by namespace
	selected    incremental.Group[object.Key, string, report.SelectedPod] // by policy and pod name
	unavailable *incremental.Collection[object.Kind, bool]
	clusterPods clusterPods

	services incremental.Group[string, string, *corev1.Service] // those with a selector, by managed namespace and name
}

// New adds the collections to a graph. They publish nothing if the mesh is disabled.
func New(s *incremental.Graph, c Config) *Records {
	r := &Records{config: c}
	r.policy = incremental.NewCollection(s, r.indexPolicy)
	for _, kind := range PolicyKinds() {
		c.Namespaces.entries.RootByKey(kind, r.policy)
	}
	if !c.Namespaces.enabled {
		return r
	}
	r.unavailable = incremental.NewCollection(s, r.isUnavailable)
	r.clusterPods.wanted = incremental.NewCollection(s, r.clusterPods.isWanted)
	c.Namespaces.entries.Root(object.Namespace, incremental.NewCollection(s, r.publishTelemetry))
	c.Namespaces.entries.Root(object.Pod, incremental.NewCollection(s, r.publishWorkload))
	r.clusterPods.claims.PinKeys(incremental.NewCollection(s, r.publishClusterPod))
	c.Namespaces.entries.Root(object.Service, incremental.NewCollection(s, r.indexService))
	r.changingPods.PinKeys(incremental.NewCollection(s, r.listChanging))
	r.settings = incremental.NewCollection(s, r.publishSettings)
	r.settings.Pin(none{})
	return r
}

// AffectedBy returns resources of the Mesh scope if the MeshConfig of a namespace affects the agents,
// and otherwise nil. The list is the same for every namespace, because the status engine summarizes a
// scope once for all MeshConfigs. It therefore includes the Telemetry records of all namespaces, as the
// runtime layer of the shared proxies does.
func (r *Records) AffectedBy(c *incremental.Node, namespace string) []resource.Name {
	n := r.config.Namespaces
	if !n.enabled || namespace != n.policy.ReleaseNamespace && !n.Managed(c, namespace) {
		return nil
	}
	return r.settings.Get(c, none{})
}

// publishSettings publishes the resources that the Mesh scope always has. It returns their names and those
// of the Telemetry records.
func (r *Records) publishSettings(c *incremental.Node, _ none) []resource.Name {
	modes := r.managed.All(c, none{})
	settings := &meshv1.Settings{
		ManagedNamespaces:  slices.Sorted(maps.Keys(modes)),
		ChangingNamespaces: slices.Sorted(maps.Keys(r.changing.All(c, none{}))),
	}
	for _, namespace := range settings.GetManagedNamespaces() {
		if modes[namespace] == mesh.HTTPOnDemand {
			settings.OnDemandNamespaces = append(settings.OnDemandNamespaces, namespace)
		}
	}
	names := resource.NamesOf(r.put(c, scope.Mesh(), mesh.SettingsName, settings))
	for _, namespace := range settings.GetManagedNamespaces() {
		names = append(names, resource.Name{TypeURL: telemetryType, Name: namespace})
	}
	return resource.SortNames(append(names, r.config.Layers.PublishCollector(c, scope.Mesh())...))
}

func (r *Records) listChanging(c *incremental.Node, namespace string) none {
	r.changing.Put(c, none{}, namespace, none{})
	return none{}
}

func (r *Records) publishTelemetry(c *incremental.Node, n key.Name) none {
	namespace := n.Name
	if !r.config.Namespaces.Managed(c, namespace) {
		return none{}
	}
	r.managed.Put(c, none{}, namespace, cmp.Or(r.config.Namespaces.state.Get(c, namespace).HTTP, r.config.HTTP))
	e := r.config.Layers.Effective(c, namespace)
	r.put(c, scope.Mesh(), namespace, &meshv1.Telemetry{
		Namespace:                  namespace,
		AccessLogsEnabled:          e.AccessLogs.Value,
		AccessLogSuccessSampleRate: e.AccessLogSuccessSampleRate.Value,
		TracingEnabled:             r.config.Layers.Traces(e),
		TraceSampleRate:            e.TraceSampleRate.Value,
		EmitStatsPod:               e.EmitStatsPod.Value,
	}, r.config.Layers.Origin(c, namespace)...)
	return none{}
}

// publishWorkload publishes the record of a pod. A pod outside the managed namespaces keeps its record
// until the agent has removed its condition.
func (r *Records) publishWorkload(c *incremental.Node, n key.Name) none {
	k := n.Object(object.Pod)
	pod, exists := store.Get[*corev1.Pod](r.config.Namespaces.entries, c, k)
	if !exists || mesh.IsFinished(pod) {
		return none{}
	}
	node, err := scope.Node(pod.Spec.NodeName)
	if err != nil {
		return none{} // not scheduled yet
	}
	r.clusterPods.claim(c, n, pod)
	namespace := r.config.Namespaces.state.Get(c, n.Namespace)
	if namespace.Exclusion == "" || mesh.ConditionOf(pod) != nil || r.policies.Len(c, n.Namespace) > 0 {
		w := r.workloadOf(pod, namespace)
		r.restrict(c, pod, node, w, namespace)
		if namespace.Exclusion == "" || w.GetEnrollment() != nil {
			r.put(c, node, string(pod.UID), w, k)
		}
		if mesh.IsChanging(w) {
			r.changingPods.Put(c, n.Namespace, n.Name, none{})
		}
	}
	return none{}
}

func (r *Records) workloadOf(pod *corev1.Pod, namespace namespaceState) *meshv1.Workload {
	exclusion := namespace.Exclusion
	if exclusion == "" {
		exclusion = r.config.Namespaces.policy.ExcludeInManagedNamespace(pod)
	}
	w := &meshv1.Workload{
		Uid: string(pod.UID), Namespace: pod.Namespace, Name: pod.Name, Identity: mesh.Identity(r.config.TrustDomain, pod),
		Exclusion: string(exclusion), Strict: namespace.Strict && exclusion == "",
		ProbePorts: mesh.ProbePorts(pod), Terminating: pod.DeletionTimestamp != nil,
	}
	if at := mesh.Started(pod); !at.IsZero() {
		w.Started = at.Unix()
	}
	for _, ip := range pod.Status.PodIPs {
		w.Ips = append(w.Ips, ip.IP)
	}
	if c := mesh.ConditionOf(pod); c != nil {
		w.Enrollment = &meshv1.Enrollment{
			Meshed: c.Status == corev1.ConditionTrue || mesh.IsUnconfirmed(pod), Reason: strings.ToValidUTF8(c.Reason, ""), Message: strings.ToValidUTF8(c.Message, ""),
			SandboxIps: mesh.SandboxIPsOf(pod).Strings(),
		}
	}
	return w
}

// put publishes a record and returns it.
func (r *Records) put(c *incremental.Node, s scope.Scope, name string, m proto.Message, origin ...object.Key) *resource.Resource {
	record, err := resource.New(name, m, origin...)
	if err != nil { // not expected: only invalid UTF-8 fails to encode
		return nil
	}
	r.config.Put(c, s, record)
	return record
}
