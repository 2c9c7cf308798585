// Package enddrain lists the mesh agents that drain after an upgrade, ends their drains, and waits for their pods.
// It uses only the Kubernetes API.
package enddrain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/kube/agentpod"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/process/run"
)

const (
	agents       = "app.kubernetes.io/name=aether,app.kubernetes.io/component=agent"
	pollInterval = 2 * time.Second
	maxNamed     = 10 // pods or nodes in an error

	// exitTime is the part of an agent pod's grace period that the chart adds to the drain.
	exitTime = 15 * time.Second
)

// Config configures Run.
type Config struct {
	Pods     coreclient.PodInterface // in the release namespace; needs list and delete
	Location string                  // describes that namespace in errors
	Node     string                  // empty for all nodes
	Apply    bool                    // false for a dry run
	Timeout  time.Duration           // limits the wait for the pods
	Out      io.Writer
	// PrintPods replaces the table of draining pods, if it is set. It also receives an empty list.
	PrintPods func([]Pod) error
}

// Pod is an agent pod that drains.
type Pod struct {
	Node      string `json:"node"`
	Name      string `json:"name"`
	Remaining string `json:"remaining"`           // a duration, such as 59m30s
	Successor string `json:"successor,omitempty"` // the node's Ready agent pod
}

// Run prints the draining pods. With Config.Apply, it returns nil only if all of them have stopped.
func Run(ctx context.Context, c Config) error {
	nodes, err := c.list(ctx)
	switch {
	case err != nil:
		return err
	case len(nodes) == 0 && c.Node != "":
		return fmt.Errorf("found no agent pod on node %s in %s: check --node and --release-namespace", c.Node, c.Location)
	case len(nodes) == 0:
		return fmt.Errorf("found no agent pods in %s: check --release-namespace and --context", c.Location)
	}
	nodes = slices.DeleteFunc(nodes, func(n agentpod.Node) bool { return len(n.Draining) == 0 })
	if err := c.print(drainingPods(nodes)); err != nil {
		return err
	}
	if len(nodes) == 0 {
		fmt.Fprintln(c.Out, "No agent is draining.")
		return nil
	}
	if !c.Apply {
		fmt.Fprintln(c.Out, "Dry run: nothing was changed. Pass --yes to stop these pods, which cuts their connections.")
		return nil
	}
	return c.end(ctx, nodes)
}

func (c Config) list(ctx context.Context) ([]agentpod.Node, error) {
	list, err := c.Pods.List(ctx, metav1.ListOptions{LabelSelector: agents})
	if err != nil {
		return nil, fmt.Errorf("list the agent pods: %w", err)
	}
	var pods []*corev1.Pod
	for i := range list.Items {
		if p := &list.Items[i]; c.Node == "" || agentpod.NodeOf(p) == c.Node {
			pods = append(pods, p)
		}
	}
	return agentpod.ByNode(pods), nil
}

func drainingPods(nodes []agentpod.Node) []Pod {
	pods := []Pod{}
	for _, n := range nodes {
		var successor string
		if ready := n.Ready(); ready != nil {
			successor = ready.Name
		}
		for _, p := range n.Draining {
			remaining := max(time.Until(p.DeletionTimestamp.Time)-exitTime, 0).Round(time.Second)
			pods = append(pods, Pod{Node: n.Name, Name: p.Name, Remaining: remaining.String(), Successor: successor})
		}
	}
	return pods
}

func (c Config) print(pods []Pod) error {
	if c.PrintPods != nil {
		return c.PrintPods(pods)
	}
	if len(pods) == 0 {
		return nil
	}
	t := printer.NewTable(c.Out, "NODE", "DRAINING", "REMAINING", "SUCCESSOR")
	for _, p := range pods {
		printer.Row(t, p.Node, p.Name, p.Remaining, cmp.Or(p.Successor, "none is Ready"))
	}
	return t.Flush()
}

// end skips a node without a Ready agent, because all its mesh traffic may depend on a draining pod.
func (c Config) end(ctx context.Context, nodes []agentpod.Node) error {
	ended := map[types.UID]bool{}
	var skipped []string
	for _, n := range nodes {
		if n.Ready() == nil {
			skipped = append(skipped, n.Name)
			continue
		}
		for _, p := range n.Draining {
			if err := agentpod.EndDrain(ctx, c.Pods, p); err != nil {
				return err
			}
			ended[p.UID] = true
		}
	}
	err := c.await(ctx, ended)
	if len(skipped) > 0 {
		err = errors.Join(err, fmt.Errorf(`skipped the nodes without a Ready agent, because a draining pod may still serve them: %s; `+
			`run "aetherctl check", or stop the pod anyway with kubectl delete pod --now`, abridge.Names(skipped, maxNamed)))
	}
	return err
}

func (c Config) await(ctx context.Context, ended map[types.UID]bool) error {
	deadline := time.Now().Add(c.Timeout)
	for {
		nodes, err := c.list(ctx)
		if err != nil {
			return err
		}
		var remaining []string
		for _, n := range nodes {
			for _, p := range n.Draining {
				if ended[p.UID] {
					remaining = append(remaining, p.Name+" on "+n.Name)
				}
			}
		}
		if len(remaining) == 0 {
			fmt.Fprintf(c.Out, "Stopped %s.\n", plural.Count(len(ended), "pod"))
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf(`these pods did not stop within %s: %s; an agent stops once it reaches a controller, so run "aetherctl check"; `+
				"agents of 0.3.0 and earlier may finish their drain", c.Timeout, abridge.Names(remaining, maxNamed))
		}
		if err := run.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}
