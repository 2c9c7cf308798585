package watch

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sandbox"
)

// retry is the time between attempts to open a pod's tap.
const retry = 30 * time.Second

// Target is a pod in the mesh.
type Target struct {
	Sandbox    sandbox.Sandbox
	Record     *meshv1.Workload // read-only; nil once the pod is deleted
	ProbePorts []uint16
	// Audited means that the pod accepts plaintext only because its policies are in audit mode, and that this agent
	// owns the node.
	Audited bool
}

// Node describes the pods of a node.
type Node struct {
	Targets      func() []Target
	ProbeSources func(sandbox.Sandbox) ([]netip.Addr, error)
}

// taps holds one tap for each of a set of pods. It is not safe for concurrent use.
type taps struct {
	node   Node
	config func(Target) podtap.Config // Inbound gets no probes, and Lost also gets the failure to open the tap
	closed func(sandbox.Pod)          // optional

	open map[tapKey]*tap
}

type tapKey struct {
	pod   sandbox.Pod
	netns netns.Namespace
}

type tap struct {
	*podtap.Tap // nil after a failure
	tried       time.Time
}

// set opens and closes taps. It reports whether one has failed, which a later call retries.
func (t *taps) set(ctx context.Context, targets []Target) (failed bool) {
	next := make(map[tapKey]*tap, len(targets))
	for _, target := range targets {
		k := tapKey{target.Sandbox.Pod, target.Sandbox.NetNS}
		if next[k] = t.open[k]; next[k] == nil || next[k].Tap == nil && time.Since(next[k].tried) >= retry {
			next[k] = &tap{Tap: t.start(ctx, target), tried: time.Now()}
		}
		failed = failed || next[k].Tap == nil
		delete(t.open, k)
	}
	t.close()
	t.open = next
	return failed
}

func (t *taps) start(ctx context.Context, target Target) (opened *podtap.Tap) {
	c := t.config(target)
	sources, err := t.node.ProbeSources(target.Sandbox)
	if err == nil {
		report := c.Inbound
		c.Pod, c.Inbound = target.Sandbox.NetNS, func(source netip.Addr, port uint16) {
			if !slices.Contains(target.ProbePorts, port) || !slices.Contains(sources, source) {
				report(source, port)
			}
		}
		opened, err = podtap.Open(ctx, c)
	}
	if err != nil && !errors.Is(err, netns.ErrGone) {
		c.Lost(err)
	}
	return opened
}

func (t *taps) close() {
	for k, one := range t.open {
		if one.Tap != nil {
			one.Close()
		}
		if t.closed != nil {
			t.closed(k.pod)
		}
	}
	t.open = nil
}
