// Package agentdrain keeps draining mesh agents from delaying a rollout (ADR 0056). It detaches a terminating
// agent pod from its DaemonSet once the node has a Ready agent, and ends the oldest drain of a node on which a new
// agent cannot start otherwise. It never deletes a pod that is not terminating already.
package agentdrain

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/kube/agentpod"
	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	callTimeout = 10 * time.Second // per node
	minRetry    = 200 * time.Millisecond
	maxRetry    = 30 * time.Second
	// blockedDelay is how long a new pod must be blocked before a drain ends. It outlasts the exit of an agent
	// without connections, and the scheduler's backoff of 10 s after a pod has left the node.
	blockedDelay = 15 * time.Second
)

// Config configures a Reconciler. All fields but Restored and Log are required.
type Config struct {
	Pods     coreclient.PodInterface // in the agents' namespace; needs list, watch, patch and delete
	Agents   string                  // label selector for agent pods
	Restored relist.Trigger
	Log      *slog.Logger
}

// Reconciler detaches draining pods, and ends their drains where necessary.
type Reconciler struct{ c Config }

// New validates c. It does not call the API server.
func New(c Config) (*Reconciler, error) {
	if c.Pods == nil || c.Agents == "" {
		return nil, errors.New("detaching draining agents needs a client and a selector")
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return &Reconciler{c: c}, nil
}

// Run watches the agent pods until ctx is done. It can be called again for each leadership term.
func (r *Reconciler) Run(ctx context.Context) error {
	wake := run.NewSignal()
	agents := relist.Of(r.c.Pods, r.c.Agents, "", r.c.Restored).Informer(&corev1.Pod{}, r.handlers(wake))
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { agents.RunWithContext(ctx) })

	retries := backoff.Jittered(minRetry, maxRetry)
	var deadlines map[string]time.Time // when the drain of each pod that blocks its node ends
	return run.Loop(ctx, wake, func(ctx context.Context) time.Time {
		nodes, now := nodesOf(agents.GetStore()), time.Now()
		deadlines = nextDeadlines(deadlines, nodes, now)
		var failure error
		for _, n := range nodes {
			overdue := blockage(n, now) != "" && !now.Before(deadlines[n.Draining[0].Name])
			err := r.reconcile(ctx, n, overdue)
			failure = cmp.Or(failure, err)
		}
		if failure != nil && ctx.Err() == nil {
			r.c.Log.Warn("cannot update a draining agent, so the rollout waits for its drain; retrying", logkey.Error, failure)
			return time.Now().Add(retries.Next())
		}
		retries.Reset()
		if len(deadlines) > 0 {
			return now.Add(time.Second)
		}
		return time.Time{}
	})
}

func nextDeadlines(previous map[string]time.Time, nodes []agentpod.Node, now time.Time) map[string]time.Time {
	next := map[string]time.Time{}
	for _, n := range nodes {
		if blockage(n, now) != "" {
			oldest := n.Draining[0].Name
			next[oldest] = cmp.Or(previous[oldest], now.Add(blockedDelay))
		}
	}
	return next
}

func (r *Reconciler) reconcile(ctx context.Context, n agentpod.Node, endOldest bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if endOldest {
		r.c.Log.Warn("ending the oldest drain of a node; its connections will be closed",
			logkey.Node, n.Name, logkey.Pod, n.Draining[0].Name, logkey.Reason, blockage(n, time.Now()))
		return agentpod.EndDrain(ctx, r.c.Pods, n.Draining[0])
	}
	ready := n.Ready()
	if ready == nil {
		return nil
	}
	for _, p := range n.Draining {
		if isAttached(p) { // the update triggers the next step
			return r.patch(ctx, p, metadata{OwnerReferences: detachedOwners(p)})
		}
	}
	if value := replaces(n); value != ready.Annotations[replacesAnnotation] {
		return r.patch(ctx, ready, metadata{Annotations: map[string]string{replacesAnnotation: value}})
	}
	return nil
}

// metadata is the part of a pod that a JSON merge patch changes.
type metadata struct {
	UID             types.UID               `json:"uid"` // fails the patch if another pod has the name
	Annotations     map[string]string       `json:"annotations,omitempty"`
	OwnerReferences []metav1.OwnerReference `json:"ownerReferences,omitempty"`
}

func (r *Reconciler) patch(ctx context.Context, p *corev1.Pod, m metadata) error {
	m.UID = p.UID
	body, err := json.Marshal(map[string]metadata{"metadata": m})
	if err != nil {
		return err
	}
	_, err = r.c.Pods.Patch(ctx, p.Name, types.MergePatchType, body, metav1.PatchOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("patch pod %s: %w", p.Name, err)
	}
	return nil
}

func (r *Reconciler) handlers(wake run.Signal) relist.Handlers {
	changed := func(any) { wake.Send() }
	return relist.Handlers{
		Trim:   trim,
		Events: cache.ResourceEventHandlerFuncs{AddFunc: changed, UpdateFunc: func(_, o any) { changed(o) }, DeleteFunc: changed},
		OnError: func(err error) {
			r.c.Log.Warn("cannot watch agent pods, so rollouts wait for their drains; retrying", logkey.Error, err)
		},
	}
}

func nodesOf(store cache.Store) []agentpod.Node {
	var pods []*corev1.Pod
	for _, o := range store.List() {
		if p, is := o.(*corev1.Pod); is {
			pods = append(pods, p)
		}
	}
	return agentpod.ByNode(pods)
}

// trim keeps only the fields that this package reads.
func trim(o any) (any, error) {
	p, is := o.(*corev1.Pod)
	if !is {
		return o, nil // a tombstone
	}
	trimmed := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Namespace, Name: p.Name, UID: p.UID, ResourceVersion: p.ResourceVersion, OwnerReferences: p.OwnerReferences,
			CreationTimestamp: p.CreationTimestamp, DeletionTimestamp: p.DeletionTimestamp, Annotations: p.Annotations,
		},
		Spec:   corev1.PodSpec{NodeName: agentpod.NodeOf(p)},
		Status: corev1.PodStatus{Phase: p.Status.Phase, Conditions: p.Status.Conditions, NominatedNodeName: p.Status.NominatedNodeName},
	}
	trimmed.Spec.Containers = []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: requests(p)}}}
	for _, c := range p.Status.InitContainerStatuses {
		trimmed.Status.InitContainerStatuses = append(trimmed.Status.InitContainerStatuses, corev1.ContainerStatus{State: c.State})
	}
	return trimmed, nil
}
