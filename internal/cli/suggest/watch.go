package suggest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
)

const (
	// interval is the time between readings of the agents and of the namespace's pods.
	interval = 5 * time.Second
	// lastReadingTimeout limits the reading after the period, which an interrupt does not cancel. It allows for
	// a new port-forward to each node.
	lastReadingTimeout = observe.Expiry

	maxReportBytes = 32 << 20
	// parallelAgents is high, because a watch expires if unreachable agents delay its next reading for too long.
	parallelAgents = 64
	// maxPodLookups limits the API requests for the pods at addresses, in one poll.
	maxPodLookups = 20
)

// Watch fills a Survey from the API server and the agents.
type Watch struct {
	cluster         *remote.Installation
	namespace, name string
	survey          *Survey

	agents      instance.Pool[*agent] // by pod and node
	needsOwners bool
}

// agent is the client of one agent, with the result of its last reading.
type agent struct {
	*inspect.Client
	report observe.Report
	err    error
}

// StartWatch makes the agents record. It fails unless one of them answers. The caller must close the Watch.
func StartWatch(ctx context.Context, cluster *remote.Installation, namespace string) (*Watch, error) {
	settings, err := cluster.Settings(ctx)
	if err != nil {
		return nil, err
	}
	if !settings.MeshEnabled {
		return nil, fmt.Errorf("the mesh is disabled in %s; set the Helm value mesh.enabled", cluster.Location())
	}
	// Without permission to read the namespace, its pods are reported as outside the mesh.
	if labels, err := cluster.NamespaceLabels(ctx, namespace); err == nil {
		if why := (mesh.Policy{ReleaseNamespace: cluster.Namespace(), Watched: settings.Watched}).ExcludeNamespace(namespace, labels[namespace]); why != "" {
			return nil, fmt.Errorf("namespace %s is not in the mesh (%s); it needs the label %s=true", namespace, why, mesh.ManagedLabel)
		}
	} else if apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("namespace %s does not exist", namespace)
	}
	w := &Watch{
		cluster: cluster, namespace: namespace, name: rand.Text(), survey: New(namespace, NewCluster(settings)),
		needsOwners: true,
	}
	if err := cmp.Or(w.listPods(ctx), w.listPolicies(ctx), w.listAgents(ctx)); err != nil {
		return nil, err
	}
	if err := w.readAgents(ctx, false); !w.survey.HasReport() {
		w.Close()
		return nil, cmp.Or(err, fmt.Errorf("found no agent pods in %s", cluster.Location()))
	}
	return w, nil
}

// Run watches for a duration, or until ctx is done. It then takes a last reading, and returns the policies.
func (w *Watch) Run(ctx context.Context, duration time.Duration) *Result {
	from := time.Now()
	period, stop := context.WithTimeout(ctx, duration)
	defer stop()
	for run.Sleep(period, interval) == nil {
		w.poll(period, false)
	}
	to := time.Now()
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastReadingTimeout)
	defer cancel()
	_ = run.Sleep(last, hcm.OpenCallInterval+2*hcm.CallLogWait) // Envoy reports the open streams meanwhile; last outlasts it
	w.poll(last, true)
	w.survey.cluster.Read(last, w.cluster, w.namespace)
	w.findHostnames(last)
	return w.survey.Result(from, to)
}

// Close closes the connections to the agents.
func (w *Watch) Close() { w.agents.Set(nil) }

// poll takes further readings. With last, the agents stop recording.
func (w *Watch) poll(ctx context.Context, last bool) {
	note := func(what string, err error) {
		if err != nil && (last || ctx.Err() == nil) {
			w.survey.AddGap(fmt.Sprintf("could not always list %s: %v", what, err))
		}
	}
	note("the agents", w.listAgents(ctx))
	note("the pods", w.listPods(ctx))
	if last {
		note("the policies", w.listPolicies(ctx))
	}
	_ = w.readAgents(ctx, last) // the survey reports the failures
	w.findPods(ctx)
}

func (w *Watch) listPods(ctx context.Context) error {
	err := w.cluster.VisitPods(ctx, w.namespace, func(p *corev1.Pod) { w.needsOwners = w.survey.AddPod(p) || w.needsOwners })
	if err != nil || !w.needsOwners {
		return err
	}
	for _, c := range []struct{ group, resource, kind string }{
		{"apps", "replicasets", "ReplicaSet"},
		{"apps", "deployments", "Deployment"},
		{"apps", "statefulsets", "StatefulSet"},
		{"apps", "daemonsets", "DaemonSet"},
		{"batch", "jobs", "Job"},
		{"batch", "cronjobs", "CronJob"},
	} {
		resource := schema.GroupVersionResource{Group: c.group, Version: "v1", Resource: c.resource}
		owners, err := remote.Select[Owner](ctx, w.cluster, remote.Collection{Resource: resource, Namespace: w.namespace}, remote.Selector{})
		if err != nil {
			return err
		}
		for _, o := range owners {
			o.Kind = c.kind
			w.survey.AddOwner(o)
		}
	}
	w.needsOwners = false
	return nil
}

func (w *Watch) listPolicies(ctx context.Context) error {
	type policy struct {
		Metadata struct {
			Name string `json:"name"`
		} `json:"metadata"`
		Spec struct {
			Mode configv1.PolicyMode `json:"mode"`
		} `json:"spec"`
	}
	for _, resource := range []string{"accesspolicies", "egresspolicies"} {
		list, err := remote.Select[policy](ctx, w.cluster, remote.Collection{Resource: configv1.GroupVersion().WithResource(resource), Namespace: w.namespace}, remote.Selector{})
		if err != nil {
			return err
		}
		for _, p := range list {
			w.survey.Enforced[p.Metadata.Name] = w.survey.Enforced[p.Metadata.Name] || p.Spec.Mode != configv1.PolicyModeAudit
		}
	}
	return nil
}

// listAgents includes all nodes, because a pod of the namespace can start on any.
func (w *Watch) listAgents(ctx context.Context) error {
	pods, err := w.cluster.Agents(ctx)
	if err != nil {
		return err
	}
	w.setAgents(pods, w.cluster.PodClient)
	return nil
}

// setAgents replaces the agents, and records those that have started late, have stopped or cannot be read.
func (w *Watch) setAgents(pods []remote.Pod, connect func(remote.Pod) *inspect.Client) {
	known, running := maps.Collect(w.agents.All()), map[string]*agent{}
	for _, p := range pods {
		name := p.Name + " on node " + p.Node
		if !p.Running {
			w.survey.AddReading(name, observe.Report{}, fmt.Errorf("the pod is %s", p.State))
			continue
		}
		if known[name] == nil && w.survey.HasReport() { // it records nothing before its first reading
			w.survey.AddReading(name, observe.Report{}, errors.New("the pod has just started"))
		}
		running[name] = &agent{Client: connect(p)}
	}
	for name := range known {
		if running[name] == nil {
			w.survey.AddReading(name, observe.Report{}, errors.New("the pod has stopped"))
		}
	}
	w.agents.Set(running)
}

// readAgents starts or prolongs the watch of each agent. It returns the first failure.
func (w *Watch) readAgents(ctx context.Context, last bool) (first error) {
	_ = w.agents.Poll(ctx, parallelAgents, func(a *agent) error { // each agent holds its failure
		a.report = observe.Report{} // the survey keeps the slices of the previous one
		a.err = a.GetAtMost(ctx, observe.Query(w.namespace, w.name, last), maxReportBytes, &a.report)
		return a.err
	})
	for name, a := range w.agents.All() {
		w.survey.AddReading(name, a.report, a.err)
		if a.err != nil {
			first = cmp.Or(first, fmt.Errorf("read agent %s: %w", name, a.err))
		}
	}
	return first
}

// findPods looks for the pods of callers and destinations while they exist. Without permission, they stay addresses.
func (w *Watch) findPods(ctx context.Context) {
	unnamed := w.survey.possiblePods()
	for _, ip := range unnamed[:min(len(unnamed), maxPodLookups)] {
		pods := remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("pods")}
		selector := remote.Selector{Fields: "status.podIP=" + ip.String()}
		found, err := remote.Select[corev1.Pod](ctx, w.cluster, pods, selector)
		if _, forbidden := errors.AsType[*remote.PermissionError](err); forbidden {
			pods.Namespace = w.namespace
			found, err = remote.Select[corev1.Pod](ctx, w.cluster, pods, selector)
		}
		if err != nil {
			return
		}
		w.survey.cluster.pods[ip] = ""
		for i := range found {
			w.survey.cluster.AddPod(&found[i])
		}
	}
}
