package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/infra"
)

// Limits for large installations.
const (
	maxQueried         = 32 // client pods that are queried directly, one port-forward each
	maxEventNamespaces = 16
	queryTimeout       = 8 * time.Second // per client pod
)

// errNotQueried is the health of a pod beyond maxQueried.
var errNotQueried = fmt.Errorf("only %d of the pods that are not Ready or not connected are queried", maxQueried)

func livePods(all []corev1.Pod) []*pod {
	var out []*pod
	for n := range all {
		if p := &all[n]; p.DeletionTimestamp == nil && !mesh.IsFinished(p) {
			summary := remote.SummarizePod(p)
			out = append(out, &pod{Pod: *p, ready: summary.Ready, running: summary.Running})
		}
	}
	return out
}

func drainingAgents(all []corev1.Pod) []*pod {
	var out []*pod
	for n := range all {
		if p := &all[n]; p.Labels[componentLabel] == agentRole && p.DeletionTimestamp != nil && remote.SummarizePod(p).Running {
			out = append(out, &pod{Pod: *p, running: true})
		}
	}
	return out
}

func (g *gatherer) gatherWorkloads(ctx context.Context) {
	own := ourLabel + "," + componentLabel + " in (" + strings.Join([]string{sharedProxyRole, agentRole, registrarRole}, ",") + ")"
	pods := factOf(list[corev1.Pod](ctx, g, core("pods"), g.namespace, remote.Selector{Labels: own}))
	g.deployments = factOf(list[appsv1.Deployment](ctx, g, apps("deployments"), g.namespace, remote.Selector{Labels: ourLabel + "," + infra.ManagedByLabel + "!=" + infra.FieldManager}))
	if g.dedicated {
		pods = concat(pods, listWatched[corev1.Pod](ctx, g, core("pods"), remote.Selector{Labels: workload.AllPods}))
		g.deployments = concat(g.deployments, listWatched[appsv1.Deployment](ctx, g, apps("deployments"), remote.Selector{Labels: infra.ManagedByLabel + "=" + infra.FieldManager}))
	}
	if g.deployment(sharedProxyRole) == nil {
		g.proxySets = factOf(list[appsv1.DaemonSet](ctx, g, apps("daemonsets"), g.namespace, remote.Selector{Labels: ourLabel + "," + componentLabel + "=" + sharedProxyRole}))
	}
	g.clients = factOf(livePods(pods.value), pods.err)
	g.draining = drainingAgents(pods.value)
	if g.mesh {
		g.agentSets = factOf(list[appsv1.DaemonSet](ctx, g, apps("daemonsets"), g.namespace, remote.Selector{Labels: ourLabel + "," + componentLabel + "=" + agentRole}))
	}
}

// queryPods queries every controller replica, because older versions know only their own clients. It
// then queries the clients whose state the controllers do not explain.
func (g *gatherer) queryPods(ctx context.Context) {
	views := each(g.controllers, func(p *pod) *controllerView { return g.queryController(ctx, p) })
	seen := map[types.UID]*fleet.Proxy{}
	for n, view := range views {
		if g.controllers[n].view = view; view == nil {
			continue
		}
		for m, proxy := range view.proxies {
			if uid := types.UID(proxy.PodUID); seen[uid] == nil || proxy.Connected {
				seen[uid] = &view.proxies[m]
			}
		}
	}
	for _, p := range slices.Concat(g.clients.value, g.draining) {
		p.seen = seen[p.UID]
	}
	suspects := sample(slice.Filter(g.clients.value, func(p *pod) bool {
		return p.running && (!p.ready || !p.connected() && p.role() != registrarRole) // the controllers do not list registrars
	}))
	for _, p := range suspects[min(len(suspects), maxQueried):] {
		p.health.err = errNotQueried
	}
	suspects = suspects[:min(len(suspects), maxQueried)]
	for n, health := range each(suspects, func(p *pod) fact[*readiness] { return g.queryHealth(ctx, p, remote.InspectPort) }) {
		suspects[n].health = health
	}
}

// sample sorts pods so that any prefix covers as many workloads as possible, unready pods first.
func sample(pods []*pod) []*pod {
	type group struct {
		namespace, account string
		ready              bool
	}
	rank, count := map[*pod]int{}, map[group]int{}
	for _, p := range pods {
		k := group{p.Namespace, p.Spec.ServiceAccountName, p.ready}
		if rank[p] = 2 * count[k]; p.ready {
			rank[p]++
		}
		count[k]++
	}
	slices.SortStableFunc(pods, func(a, b *pod) int { return cmp.Compare(rank[a], rank[b]) })
	return pods
}

// queryController returns a replica's pages, or nil. It records an error in the pod's health.
func (g *gatherer) queryController(ctx context.Context, p *pod) *controllerView {
	if !p.running {
		return nil
	}
	if !p.ready {
		if p.health = g.queryHealth(ctx, p, remote.HealthPort); p.health.err != nil {
			return nil
		}
	}
	c := g.connect(remote.SummarizePod(&p.Pod), remote.InspectPort)
	defer c.Close()
	var view controllerView
	for _, page := range []struct {
		path string
		into any
	}{{inspect.ProxiesPath, &view.proxies}, {inspect.IdentityPath, &view.identity}, {inspect.ReplicasPath, &view.replicas}, {inspect.CAPath, &view.rotation}} {
		if err := c.Get(ctx, page.path, page.into); err != nil && !errors.Is(err, inspect.ErrNoPage) {
			p.health.err = queryError(ctx, p, err)
			return nil
		}
	}
	return &view
}

func (g *gatherer) queryHealth(ctx context.Context, p *pod, port uint16) fact[*readiness] {
	c := g.connect(remote.SummarizePod(&p.Pod), port)
	defer c.Close()
	limited, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var r readiness
	if err := c.Get(limited, inspect.ReadyPath, &r); err != nil {
		return fact[*readiness]{err: queryError(ctx, p, err)}
	}
	return factOf(&r, nil)
}

func queryError(ctx context.Context, p *pod, err error) error {
	if apierrors.IsForbidden(err) {
		return &remote.PermissionError{Verb: "create", Resource: "pods/portforward", Namespace: p.Namespace}
	}
	return orTimeout(ctx, fmt.Errorf("query %s: %w", p, err))
}

// gatherEvents reads the warnings of the release namespace, and of the namespaces that have a pod or a
// load balancer that is not ready. It ignores errors, because no result depends on Events alone.
func (g *gatherer) gatherEvents(ctx context.Context) {
	namespaces := []string{g.namespace}
	add := func(namespace string) {
		if len(namespaces) < maxEventNamespaces && !slices.Contains(namespaces, namespace) {
			namespaces = append(namespaces, namespace)
		}
	}
	for _, p := range g.clients.value {
		if !p.ready {
			add(p.Namespace)
		}
	}
	for _, s := range slice.Filter(g.balancers.value, lacksAddress) {
		add(s.Namespace)
	}
	g.events = concat(each(namespaces, func(namespace string) fact[[]corev1.Event] {
		return factOf(list[corev1.Event](ctx, g, core("events"), namespace, remote.Selector{Fields: "type=" + corev1.EventTypeWarning}))
	})...).value
	slices.SortStableFunc(g.events, func(a, b corev1.Event) int { return lastSeen(b).Compare(lastSeen(a)) })
}

func lastSeen(e corev1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	return cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
}

// gatherManagedPods lists the pods of the managed namespaces and keeps a summary of each. It also lists their NetworkPolicies.
func (g *gatherer) gatherManagedPods(ctx context.Context) {
	if !g.mesh {
		return
	}
	policy := mesh.Policy{ReleaseNamespace: g.namespace, Watched: g.watched, ExcludedRuntimeClasses: g.excludedRuntimeClasses}
	managed := slice.Filter(g.namespaces.value, func(n corev1.Namespace) bool { return policy.ExcludeNamespace(n.Name, n.Labels) == "" })
	g.managedPods = concat(each(managed, func(n corev1.Namespace) (out fact[[]managedPod]) {
		out.err = orTimeout(ctx, g.cluster.VisitPods(ctx, n.Name, func(p *corev1.Pod) {
			if p.Spec.NodeName == "" || p.DeletionTimestamp != nil || policy.ExcludeInManagedNamespace(p) != "" {
				return
			}
			m := managedPod{name: p.Namespace + "/" + p.Name, node: p.Spec.NodeName, namespace: p.Namespace, labels: p.Labels, start: startOf(p, &n)}
			if c := mesh.ConditionOf(p); c != nil && c.Status != corev1.ConditionTrue {
				m.failure = cmp.Or(c.Reason, "Unknown")
			}
			out.value = append(out.value, m)
		}))
		return out
	})...)
	g.managedPods.err = cmp.Or(g.namespaces.err, g.managedPods.err)
	g.networkPolicies = concat(each(managed, func(n corev1.Namespace) fact[[]networkingv1.NetworkPolicy] {
		return factOf(list[networkingv1.NetworkPolicy](ctx, g, networkingv1.SchemeGroupVersion.WithResource("networkpolicies"), n.Name, remote.Selector{}))
	})...)
}

// gatherLoads sums the requests of all pods by node, if an upgrade starts a second agent pod.
func (g *gatherer) gatherLoads(ctx context.Context) {
	if !slices.ContainsFunc(g.agentSets.value, surges) {
		return
	}
	g.gatherNodes(ctx)
	if g.nodes.err != nil {
		return
	}
	loads := map[string]nodeLoad{}
	err := g.cluster.VisitPods(ctx, metav1.NamespaceAll, func(p *corev1.Pod) { addLoad(loads, p) })
	if apierrors.IsForbidden(err) { // its advice to select a namespace does not apply
		err = &remote.PermissionError{Verb: "list", Resource: "pods"}
	}
	g.loads = factOf(loads, orTimeout(ctx, err))
}
