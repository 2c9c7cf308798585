package routing

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/workload"
)

func workloadConfig() Config {
	c := testConfig()
	c.Mesh, c.TrustDomain = true, "cluster.local"
	return c
}

// labelNamespace returns a change that sets the mesh's labels on a namespace. Empty values are omitted.
func labelNamespace(name, managed, mtls string) object.Change {
	labels := map[string]string{mesh.ManagedLabel: managed, mesh.MTLSLabel: mtls}
	maps.DeleteFunc(labels, func(_, v string) bool { return v == "" })
	return change(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}, object.Namespace)
}

func scheduledPod(namespace, name string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(namespace + "-" + name)},
		Spec:       corev1.PodSpec{NodeName: "node-1", ServiceAccountName: name},
	}
}

var removalMarker = object.Change{Key: workload.RemovalKey("aether-system"), Object: &corev1.ConfigMap{}}

// requireRecord compares a published record with want. A nil want requires that there is none.
func requireRecord[M proto.Message](r *replica, s scope.Scope, name string, want M) {
	r.t.Helper()
	var got M
	of := want.ProtoReflect()
	if published := r.resources[s][resource.Name{TypeURL: "type.googleapis.com/" + string(of.Descriptor().FullName()), Name: name}]; published != nil {
		got = of.New().Interface().(M)
		if err := proto.Unmarshal(published.Payload, got); err != nil {
			r.t.Fatal(err)
		}
	}
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		r.t.Errorf("%s %s in %s (-want +got):\n%s", of.Descriptor().Name(), name, s, diff)
	}
}

func TestDisabledMeshPublishesNoRecords(t *testing.T) {
	r := newReplica(t)
	r.apply(labelNamespace("shop", "true", ""), change(scheduledPod("shop", "cart"), object.Pod))
	if got := slices.Collect(maps.Keys(r.resources)); !slices.Equal(got, []scope.Scope{scope.SharedPool()}) {
		t.Errorf("scopes %v, want only the shared pool", got)
	}
}

func TestWorkloadFollowsPodAndNamespace(t *testing.T) {
	r := newReplicaOf(t, workloadConfig())
	node, _ := scope.Node("node-1")
	pod := scheduledPod("shop", "cart")
	pod.Spec.Containers = []corev1.Container{{LivenessProbe: &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Port: intstr.FromInt32(8081)}}}}}
	update := func(f func()) { f(); r.apply(change(pod.DeepCopy(), object.Pod)) }
	var absent *meshv1.Workload
	want := &meshv1.Workload{Uid: "shop-cart", Namespace: "shop", Name: "cart", Identity: "spiffe://cluster.local/ns/shop/sa/cart", ProbePorts: []uint32{8081}, KnowsRules: true, KnowsExtensions: true}

	update(func() {})
	requireRecord(r, node, want.Uid, absent)
	r.apply(labelNamespace("shop", "true", ""))
	requireRecord(r, node, want.Uid, want)

	r.apply(labelNamespace("shop", "true", mesh.MTLSStrict))
	update(func() {
		pod.DeletionTimestamp, pod.Status.PodIPs = &metav1.Time{}, []corev1.PodIP{{IP: "10.0.0.1"}, {IP: "fd00::1"}}
		pod.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue, Reason: mesh.ReasonEnrolled, Message: "m\xff"}}
	})
	want.Strict, want.Terminating, want.Ips = true, true, []string{"10.0.0.1", "fd00::1"}
	want.Enrollment = &meshv1.Enrollment{Meshed: true, Reason: mesh.ReasonEnrolled, Message: "m"}
	requireRecord(r, node, want.Uid, want)

	update(func() { pod.Labels = map[string]string{mesh.ManagedLabel: "false"} })
	want.Strict, want.KnowsRules, want.Exclusion = false, false, string(mesh.OptedOut)
	want.KnowsExtensions = false
	requireRecord(r, node, want.Uid, want)

	// The record outlives the namespace's label until the agent removes the condition.
	r.apply(labelNamespace("shop", "", mesh.MTLSStrict))
	want.Exclusion = string(mesh.NamespaceNotManaged)
	requireRecord(r, node, want.Uid, want)
	update(func() { pod.Status.Conditions = nil })
	requireRecord(r, node, want.Uid, absent)

	r.apply(labelNamespace("shop", "true", ""))
	update(func() { pod.Status.Phase = corev1.PodSucceeded })
	if len(r.resources[node]) > 0 {
		t.Errorf("a finished pod left %v", r.resources[node])
	}
}

func TestWorkloadOfAnExcludedRuntimeClassIsNotStrict(t *testing.T) {
	config := workloadConfig()
	config.MeshExcludedRuntimeClasses = []string{"gvisor"}
	r := newReplicaOf(t, config)
	node, _ := scope.Node("node-1")
	for class, exclusion := range map[string]mesh.Exclusion{"gvisor": mesh.RuntimeClass, "nvidia": ""} {
		pod := scheduledPod("shop", class)
		pod.Spec.RuntimeClassName = &class
		mesh.Trim(pod)
		r.apply(labelNamespace("shop", "true", mesh.MTLSStrict), change(pod, object.Pod))
		requireRecord(r, node, "shop-"+class, &meshv1.Workload{
			Uid: "shop-" + class, Namespace: "shop", Name: class, Identity: "spiffe://cluster.local/ns/shop/sa/" + class,
			Exclusion: string(exclusion), Strict: exclusion == "", KnowsRules: exclusion == "", KnowsExtensions: exclusion == "",
		})
	}
}

func TestSettingsListManagedNamespacesUntilRemoval(t *testing.T) {
	config := workloadConfig()
	config.Namespaces = []string{"aether-system", "bank", "kube-system", "plain", "shop"}
	r := newReplicaOf(t, config)
	r.apply()
	requireRecord(r, scope.Mesh(), mesh.SettingsName, &meshv1.Settings{})
	for _, name := range []string{"shop", "bank", "aether-system", "kube-system", "unwatched"} {
		r.apply(labelNamespace(name, "true", ""))
	}
	pod := scheduledPod("shop", "cart")
	pod.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}
	r.apply(labelNamespace("plain", "", ""), change(pod, object.Pod))
	requireRecord(r, scope.Mesh(), mesh.SettingsName, &meshv1.Settings{ManagedNamespaces: []string{"bank", "shop"}})
	before := r.state()

	r.apply(removalMarker)
	requireRecord(r, scope.Mesh(), mesh.SettingsName, &meshv1.Settings{})
	requireRecord(r, scope.Mesh(), "shop", (*meshv1.Telemetry)(nil))
	node, _ := scope.Node("node-1")
	requireRecord(r, node, "shop-cart", &meshv1.Workload{
		Uid: "shop-cart", Namespace: "shop", Name: "cart", Identity: "spiffe://cluster.local/ns/shop/sa/cart",
		Exclusion: string(mesh.MeshRemoval), Enrollment: &meshv1.Enrollment{Meshed: true},
	})
	r.apply(object.Change{Key: removalMarker.Key})
	requireEqual(t, before, r.state())
}

func TestSettingsListChangingNamespaces(t *testing.T) {
	condition := func(status corev1.ConditionStatus, reason string) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: status, Reason: reason}}
		}
	}
	enroll, remove := condition(corev1.ConditionTrue, mesh.ReasonStrictPending), func(p *corev1.Pod) { p.Status.Conditions = nil }
	for name, c := range map[string]struct {
		managed    bool
		start, end func(*corev1.Pod)
	}{
		"the pods join":        {true, remove, enroll},
		"they cannot join":     {true, remove, condition(corev1.ConditionFalse, mesh.ReasonNoAgent)},
		"they opt out":         {true, remove, func(p *corev1.Pod) { p.Labels = map[string]string{mesh.ManagedLabel: "false"} }},
		"they terminate":       {true, remove, func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{} }},
		"they finish":          {true, remove, func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded }},
		"they have no sandbox": {true, remove, func(p *corev1.Pod) { p.Status.PodIPs = nil }},
		"they leave":           {false, enroll, remove},
		"they cannot leave":    {false, enroll, condition(corev1.ConditionUnknown, mesh.ReasonUnconfirmed)},
	} {
		t.Run(name, func(t *testing.T) {
			podOn := func(node string, edit func(*corev1.Pod)) object.Change {
				pod := scheduledPod("shop", "on-"+node)
				pod.Spec.NodeName, pod.Status.PodIPs = node, []corev1.PodIP{{IP: "10.0.0.1"}}
				edit(pod)
				return change(pod, object.Pod)
			}
			want := &meshv1.Settings{ChangingNamespaces: []string{"shop"}}
			if c.managed {
				want.ManagedNamespaces = []string{"shop"}
			}
			r := newReplicaOf(t, workloadConfig())
			r.apply(labelNamespace("shop", fmt.Sprint(c.managed), ""), podOn("node-1", c.start), podOn("node-2", c.start))
			requireRecord(r, scope.Mesh(), mesh.SettingsName, want)
			r.apply(podOn("node-1", c.end))
			requireRecord(r, scope.Mesh(), mesh.SettingsName, want)
			r.apply(podOn("node-2", c.end))
			want.ChangingNamespaces = nil
			requireRecord(r, scope.Mesh(), mesh.SettingsName, want)
		})
	}
}

func TestSettingsListOnDemandNamespaces(t *testing.T) {
	label := func(name, managed, mode string) object.Change {
		c := labelNamespace(name, managed, "")
		c.Object.GetLabels()[mesh.HTTPLabel] = mode
		return c
	}
	managed := []string{"declared", "misspelled", "on-demand", "unlabeled"}
	for fallback, want := range map[mesh.HTTPMode][]string{"": nil, mesh.HTTPDeclared: nil, mesh.HTTPOnDemand: {"unlabeled"}} {
		config := workloadConfig()
		config.MeshHTTP = fallback
		r := newReplicaOf(t, config)
		r.apply(label("declared", "true", "declared"), label("misspelled", "true", "ondemand"), label("on-demand", "true", "on-demand"),
			label("outside", "", "on-demand"), labelNamespace("unlabeled", "true", ""))
		requireRecord(r, scope.Mesh(), mesh.SettingsName, &meshv1.Settings{ManagedNamespaces: managed, OnDemandNamespaces: append([]string{"on-demand"}, want...)})
		r.apply(label("on-demand", "true", "declared"))
		requireRecord(r, scope.Mesh(), mesh.SettingsName, &meshv1.Settings{ManagedNamespaces: managed, OnDemandNamespaces: want})
	}
}

func TestMeshConfigReachesAgentsOfManagedNamespaces(t *testing.T) {
	config := workloadConfig()
	config.Collector = Collector{Host: "collector", Port: 4317, TLS: true, ServerName: "collector", CAConfigMap: "ca"}
	r := newReplicaOf(t, config)
	set := func(namespace string, proxy *configv1.ProxyConfig) object.Change {
		meta := metav1.ObjectMeta{Namespace: namespace, Name: configv1.MeshConfigName}
		return change(&configv1.MeshConfig{ObjectMeta: meta, Spec: &configv1.MeshConfigSpec{Proxy: proxy}}, object.MeshConfig)
	}
	r.apply(
		labelNamespace("shop", "true", ""), labelNamespace("plain", "", ""), set("plain", nil),
		set("aether-system", &configv1.ProxyConfig{AccessLogsEnabled: new(true), AccessLogSuccessSampleRate: new(uint32(7)), TraceSampleRate: new(0.25)}),
		set("shop", &configv1.ProxyConfig{TracingEnabled: new(true), TraceSampleRate: new(0.5), EmitStatsPod: new(true)}),
		change(&corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Namespace: "aether-system", Name: "ca"}, Data: map[string]string{"ca.crt": string(pairs()[0].cert)},
		}, object.ConfigMap),
	)
	requireRecord(r, scope.Mesh(), "shop", &meshv1.Telemetry{
		Namespace: "shop", AccessLogsEnabled: true, AccessLogSuccessSampleRate: 7, TracingEnabled: true, TraceSampleRate: 0.5, EmitStatsPod: true,
	})
	requireRecord(r, scope.Mesh(), "plain", (*meshv1.Telemetry)(nil))
	for _, kind := range []string{envoy.ClusterType, envoy.SecretType} {
		if r.resources[scope.Mesh()][resource.Name{TypeURL: kind, Name: envoy.CollectorName}] == nil {
			t.Errorf("the Mesh scope lacks the collector's %s", kind)
		}
	}
	for namespace, want := range map[string]bool{"aether-system": true, "shop": true, "plain": false} {
		status := r.statuses[object.Key{Kind: object.MeshConfig, Namespace: namespace, Name: configv1.MeshConfigName}]
		requiresRecord := func(n Requirement) bool {
			return n.Scope == scope.Mesh() && slices.Contains(n.Resources, resource.Name{TypeURL: resource.OwnTypePrefix + "mesh.v1.Telemetry", Name: "shop"})
		}
		if got := slices.ContainsFunc(status.Requirements, requiresRecord); got != want {
			t.Errorf("the MeshConfig of %s needs the agents to accept the Telemetry record: %t, want %t", namespace, got, want)
		}
	}
}

func TestPodChangeRecomputesOnlyThatPod(t *testing.T) {
	r := newReplicaOf(t, workloadConfig())
	changes := append(fixture(100), change(fixtureGateway(), object.Gateway), labelNamespace("shop", "true", ""))
	for i := range 1000 {
		changes = append(changes, change(scheduledPod("shop", fmt.Sprint("pod", i)), object.Pod))
	}
	r.apply(changes...)
	before := r.graph.translator.Runs()
	d := r.apply(change(scheduledPod("shop", "cart"), object.Pod))
	node, _ := scope.Node("node-1")
	if runs := r.graph.translator.Runs() - before; runs != 2 || len(d.Resources) != 1 || len(d.Resources[node].Changed) != 1 || len(d.Statuses) > 0 {
		t.Errorf("a new pod caused %d computations and %+v, want one Workload and one entry of the pod index", runs, d)
	}
}

// workloadChange returns a random change, biased toward pods, namespace labels and the removal marker.
func (g *generator) workloadChange() object.Change {
	var c object.Change
	switch g.IntN(12) {
	case 0:
		return pick(g, removalMarker, object.Change{Key: removalMarker.Key}, object.Change{Key: removalMarker.Key})
	case 1, 2, 3:
		c = labelNamespace(g.namespace(), pick(g, "true", "true", "false", ""), pick(g, "", mesh.MTLSStrict))
	case 4, 5, 6, 7:
		pod := scheduledPod(g.namespace(), pick(g, "one", "two", "three"))
		pod.UID += pick[types.UID](g, "-1", "-2")
		pod.Labels = map[string]string{mesh.ManagedLabel: pick(g, "true", "true", "false")}
		pod.Spec.NodeName, pod.Spec.HostNetwork = pick(g, "node-1", "node-2", "node-2", ""), g.IntN(8) == 0
		pod.Status.Phase = pick(g, corev1.PodPending, corev1.PodRunning, corev1.PodRunning, corev1.PodFailed)
		pod.Status.PodIPs = pick(g, nil, []corev1.PodIP{{IP: "10.0.0.1"}}, []corev1.PodIP{{IP: "10.0.0.2"}})
		pod.Status.Conditions = pick(g, nil, []corev1.PodCondition{{Type: mesh.Condition, Status: pick(g, corev1.ConditionTrue, corev1.ConditionFalse)}})
		c = change(pod, object.Pod)
	default:
		return g.change()
	}
	if g.IntN(5) == 0 {
		c.Object = nil
	}
	return c
}

func TestIncrementalResultEqualsFreshGraphWithPods(t *testing.T) {
	nodeScopes := 0
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
			all, rejected := map[object.Key]object.Object{}, map[object.Key]string{}
			r := newReplicaOf(t, workloadConfig())
			for step := range 60 {
				var batch []object.Change
				for range 1 + g.IntN(4) {
					c := g.workloadChange()
					batch, all[c.Key], rejected[c.Key] = append(batch, c), c.Object, c.Rejection
				}
				maps.DeleteFunc(all, func(_ object.Key, o object.Object) bool { return o == nil })
				maps.DeleteFunc(rejected, func(_ object.Key, why string) bool { return why == "" })
				r.apply(batch...)
				if step%20 == 19 {
					requireFresh(t, g, newReplicaOf(t, workloadConfig()), r, all, rejected, nil)
				}
			}
			for s := range r.resources {
				if _, node := s.NodeName(); node {
					nodeScopes++
				}
			}
		})
	}
	if nodeScopes == 0 {
		t.Error("no sequence produced a Workload")
	}
}
