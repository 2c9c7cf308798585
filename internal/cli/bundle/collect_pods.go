package bundle

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/parallel"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
)

const (
	componentLabel = "app.kubernetes.io/component"
	// laggardTimeout limits the wait for the controller's list of proxies, which only orders the pods.
	laggardTimeout = 3 * time.Second
	// accessLogFactor is how many more lines are read from Envoy, whose output is mostly access logs.
	accessLogFactor = 10
)

// bundledPod is an element of pods.json.
type bundledPod struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Component string `json:"component"`
	Node      string `json:"node,omitempty"`
	State     string `json:"state"`
	Restarts  int    `json:"restarts"`
	Collected bool   `json:"collected"` // the archive has a directory for the pod
}

// pods lists Aether's pods, and starts to collect their events and the details of the most relevant ones.
func (c *collector) pods(ctx context.Context, name string) error {
	cluster := c.instance.Cluster
	pods, err := cluster.ReleasePods(ctx)
	if err != nil {
		c.note(ctx, "events.json", err)
		return err
	}
	dedicated, err := cluster.DedicatedPods(ctx)
	if err != nil {
		c.note(ctx, name, fmt.Errorf("dedicated proxies are unknown: %w", err))
	}
	pods = append(pods, dedicated...)
	sortByRelevance(pods, c.laggards(ctx))
	chosen := pods[:min(len(pods), c.limits.Pods)]
	if len(chosen) < len(pods) {
		c.archive.Omit("pods", fmt.Sprintf("pod limit: has %d of the %d pods in pods.json; raise --max-pods", len(chosen), len(pods)))
	}
	list := make([]bundledPod, len(pods))
	for n := range pods {
		p := remote.SummarizePod(&pods[n])
		list[n] = bundledPod{p.Namespace, p.Name, pods[n].Labels[componentLabel], p.Node, p.State, p.Restarts, n < len(chosen)}
	}
	if ctx.Err() != nil { // the collector may have stopped waiting for new tasks
		return ctx.Err()
	}
	c.report(ctx, "events.json", func() (any, []string, error) { return c.events(ctx, list) })
	c.start(ctx, "pods", func(string) error {
		parallel.Map(chosen, instance.ParallelReads, func(p corev1.Pod) struct{} {
			dir := Name("pods", p.Namespace, p.Name)
			c.note(ctx, dir, c.pod(ctx, dir, &p))
			return struct{}{}
		})
		return nil
	})
	return c.archive.AddReport(name, list)
}

// laggards returns the names of the proxies and agents that are out of date or reject resources.
func (c *collector) laggards(ctx context.Context) map[string]bool {
	ctx, cancel := context.WithTimeout(ctx, laggardTimeout)
	defer cancel()
	var proxies []fleet.Proxy
	_ = c.instance.Controller.Get(ctx, inspect.ProxiesPath, &proxies) // the part proxies.json reports a failure
	out := map[string]bool{}
	for _, p := range proxies {
		out[p.ID] = p.Laggard != "" || len(p.Refused) > 0
	}
	return out
}

// sortByRelevance puts the controllers first, then the unhealthy pods, then those that have restarted. Within
// each group the components take turns, so that hundreds of agents do not displace a proxy.
func sortByRelevance(pods []corev1.Pod, laggards map[string]bool) {
	type group struct {
		rank      int
		component string
	}
	sizes, order := map[group]int{}, map[string][2]int{}
	for n := range pods {
		p, g := remote.SummarizePod(&pods[n]), group{3, pods[n].Labels[componentLabel]}
		switch {
		case g.component == "controller" && p.Container != "" && pods[n].Status.Phase != corev1.PodFailed:
			g.rank = 0
		case !p.Ready || laggards[p.Name]:
			g.rank = 1
		case p.Restarts > 0:
			g.rank = 2
		}
		order[p.Namespace+"/"+p.Name] = [2]int{g.rank, sizes[g]}
		sizes[g]++
	}
	slices.SortStableFunc(pods, func(a, b corev1.Pod) int {
		x, y := order[a.Namespace+"/"+a.Name], order[b.Namespace+"/"+b.Name]
		return slices.Compare(x[:], y[:])
	})
}

// pod collects one pod's object, logs, health and metrics.
func (c *collector) pod(ctx context.Context, dir string, pod *corev1.Pod) error {
	if err := c.archive.AddObjects(dir+"/pod.json", pod); err != nil {
		return err
	}
	p := remote.SummarizePod(pod)
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		name := dir + "/" + Name(s.Name)
		if s.Name != "envoy" && !strings.HasPrefix(s.Name, "aether") {
			c.archive.Omit(name+".log", "the container is not Aether's, so its log could hold anything")
			continue
		}
		if s.State.Waiting == nil {
			c.note(ctx, name+".log", c.containerLog(ctx, name+".log", p, corev1.PodLogOptions{Container: s.Name}))
		}
		if s.LastTerminationState.Terminated != nil {
			c.note(ctx, name+".previous.log", c.containerLog(ctx, name+".previous.log", p, corev1.PodLogOptions{Container: s.Name, Previous: true}))
		}
	}
	if !p.Running {
		c.archive.Omit(dir, "the pod is "+cmp.Or(p.State, "not running")+", so it has no current log or metrics")
		return nil
	}
	client := c.instance.Cluster.PodClient(p)
	defer client.Close()
	component := pod.Labels[componentLabel]
	c.process(ctx, dir, client, component == "agent" || strings.HasSuffix(component, "-proxy"))
	return nil
}

func (c *collector) containerLog(ctx context.Context, name string, p remote.Pod, options corev1.PodLogOptions) error {
	lines, program := int64(c.limits.LogLines), Aether
	if options.Container == "envoy" {
		lines, program = lines*accessLogFactor, Envoy
	}
	options.TailLines, options.LimitBytes = &lines, new(lines*bytesPerLogLine)
	body, err := c.instance.Cluster.Log(ctx, p, &options)
	if err != nil {
		return err
	}
	defer body.Close()
	return c.log(name, body, program)
}

// bundledEvent is an element of events.json.
type bundledEvent struct {
	Last    time.Time `json:"last"`
	Count   int32     `json:"count,omitempty"`
	Type    string    `json:"type"`
	Object  string    `json:"object"`
	Reason  string    `json:"reason"`
	Message string    `json:"message"`
}

// events returns the Events of Aether's pods and of their owners, newest first. It covers the release
// namespace and the namespaces of the collected pods.
func (c *collector) events(ctx context.Context, pods []bundledPod) (out []bundledEvent, warnings []string, err error) {
	cluster := c.instance.Cluster
	namespaces, known := []string{cluster.Namespace()}, map[string]bool{}
	for _, p := range pods {
		if known[p.Namespace+"/"+p.Name] = true; p.Collected && !slices.Contains(namespaces, p.Namespace) {
			namespaces = append(namespaces, p.Namespace)
		}
	}
	out = []bundledEvent{}
	for _, namespace := range namespaces {
		list, err := remote.Select[corev1.Event](ctx, cluster, remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("events"), Namespace: namespace}, remote.Selector{})
		if err != nil && len(namespaces) == 1 {
			return nil, nil, err
		} else if err != nil {
			warnings = append(warnings, err.Error())
		}
		for _, e := range list {
			o := e.InvolvedObject
			// A workload that cannot create its pods, and a pod that is gone, are known only by the chart's names.
			charted := namespace == cluster.Namespace() && (strings.HasPrefix(o.Name, "aether-") || strings.HasPrefix(o.Name, "coxswain-"))
			if charted || o.Kind == "Pod" && known[namespace+"/"+o.Name] {
				last := cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
				out = append(out, bundledEvent{last.UTC(), e.Count, e.Type, o.Kind + "/" + namespace + "/" + o.Name, e.Reason, e.Message})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b bundledEvent) int { return b.Last.Compare(a.Last) })
	return out, warnings, nil
}
