// Package startuptaint removes the mesh's startup taint from each node whose agent is Ready. An agent is
// Ready only once it has installed the CNI plugin, so pods that the taint held back start inside the mesh.
// The package never adds the taint.
package startuptaint

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	callTimeout = 10 * time.Second // per patch
	minRetry    = 200 * time.Millisecond
	maxRetry    = 30 * time.Second
)

// Config configures a Remover. All fields but Restored and Log are required.
type Config struct {
	Client    coreclient.CoreV1Interface // needs list, watch and patch on nodes, and list and watch on pods
	Key       string                     // the taint's key; its value and effect do not matter
	Namespace string                     // the agents' namespace
	Agents    string                     // label selector for agent pods
	Restored  relist.Trigger
	Log       *slog.Logger
}

// Remover removes the taint.
type Remover struct{ c Config }

// New validates c. It does not call the API server.
func New(c Config) (*Remover, error) {
	if c.Client == nil || c.Key == "" || c.Namespace == "" || c.Agents == "" {
		return nil, errors.New("removing the startup taint needs a client, a key, a namespace and a selector")
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return &Remover{c: c}, nil
}

// Run watches nodes and agent pods until ctx is done. It can be called again for each leadership term.
func (r *Remover) Run(ctx context.Context) error {
	wake := run.NewSignal()
	nodes := relist.Of(r.c.Client.Nodes(), "", "", r.c.Restored).Informer(&corev1.Node{}, r.handlers(wake))
	agents := relist.Of(r.c.Client.Pods(r.c.Namespace), r.c.Agents, "", r.c.Restored).Informer(&corev1.Pod{}, r.handlers(wake))
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { nodes.RunWithContext(ctx) })
	running.Go(func() { agents.RunWithContext(ctx) })

	retries := backoff.Jittered(minRetry, maxRetry)
	return run.Loop(ctx, wake, func(ctx context.Context) time.Time {
		var failed bool
		for _, node := range r.due(nodes.GetStore(), agents.GetStore()) {
			err := r.remove(ctx, node)
			failed = failed || err != nil
			// A failed test operation is reported as Invalid. It is expected while the watch lags behind.
			if err != nil && ctx.Err() == nil && (!apierrors.IsInvalid(err) || retries.Failures() > 2) {
				r.c.Log.Warn("cannot remove the startup taint; retrying", logkey.Node, node.Name, logkey.Error, err)
			}
		}
		if failed {
			return time.Now().Add(retries.Next())
		}
		retries.Reset()
		return time.Time{}
	})
}

func (r *Remover) handlers(wake run.Signal) relist.Handlers {
	changed := func(o any) {
		if node, is := o.(*corev1.Node); !is || r.isTainted(node) {
			wake.Send()
		}
	}
	return relist.Handlers{
		Trim:   trim,
		Events: cache.ResourceEventHandlerFuncs{AddFunc: changed, UpdateFunc: func(_, o any) { changed(o) }},
		OnError: func(err error) {
			r.c.Log.Warn("cannot watch nodes or agent pods, so the startup taint stays; retrying", logkey.Error, err)
		},
	}
}

// trim keeps only the fields that this package reads.
func trim(o any) (any, error) {
	identity := func(m metav1.ObjectMeta) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: m.Namespace, Name: m.Name, UID: m.UID, ResourceVersion: m.ResourceVersion, DeletionTimestamp: m.DeletionTimestamp}
	}
	switch o := o.(type) {
	case *corev1.Node:
		return &corev1.Node{ObjectMeta: identity(o.ObjectMeta), Spec: corev1.NodeSpec{Taints: o.Spec.Taints}, Status: corev1.NodeStatus{Conditions: o.Status.Conditions}}, nil
	case *corev1.Pod:
		return &corev1.Pod{ObjectMeta: identity(o.ObjectMeta), Spec: corev1.PodSpec{NodeName: o.Spec.NodeName}, Status: corev1.PodStatus{Conditions: o.Status.Conditions}}, nil
	}
	return o, nil // a tombstone
}

func (r *Remover) isTainted(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == r.c.Key })
}

// due returns the nodes to remove the taint from. The node must be Ready too: a machine that replaces
// another of the same name inherits its agent pod, whose status is outdated until the new kubelet runs.
func (r *Remover) due(nodes, agents cache.Store) (out []*corev1.Node) {
	served := map[string]bool{}
	for _, o := range agents.List() {
		if pod, is := o.(*corev1.Pod); is && pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, isPodReady) {
			served[pod.Spec.NodeName] = true
		}
	}
	for _, o := range nodes.List() {
		if node, is := o.(*corev1.Node); is && served[node.Name] && r.isTainted(node) && slices.ContainsFunc(node.Status.Conditions, isNodeReady) {
			out = append(out, node)
		}
	}
	return out
}

func isPodReady(c corev1.PodCondition) bool {
	return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
}

func isNodeReady(c corev1.NodeCondition) bool {
	return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
}

// operation is an element of a JSON patch.
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value string `json:"value,omitempty"`
}

// remove patches the node. Other controllers change the taints of a new node at the same time, so the
// patch fails unless each position still holds the startup taint.
func (r *Remover) remove(ctx context.Context, node *corev1.Node) error {
	patch := []operation{{"test", "/metadata/uid", string(node.UID)}}
	for i, taint := range slices.Backward(node.Spec.Taints) {
		if path := fmt.Sprint("/spec/taints/", i); taint.Key == r.c.Key {
			patch = append(patch, operation{"test", path + "/key", r.c.Key}, operation{Op: "remove", Path: path})
		}
	}
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := r.c.Client.Nodes().Patch(ctx, node.Name, types.JSONPatchType, body, metav1.PatchOptions{}); err != nil {
		return err
	}
	r.c.Log.Info("removed the startup taint", logkey.Node, node.Name)
	return nil
}
