package watch

import (
	"context"
	"errors"
	"net/netip"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/agent/direct"
	"aether.io/aether/internal/mesh/agent/egresslog"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
)

// retry is the time between attempts to open a pod's tap.
const retry = 30 * time.Second

// Target is a pod in the mesh.
type Target struct {
	Sandbox    sandbox.Sandbox
	Record     *meshv1.Workload // read-only; nil once the pod is deleted
	ProbePorts []uint16
	Log        egresslog.Source
	Tracker    *direct.Tracker // nil without EgressPolicies

	// Policies is read-only, and nil until the pod's record arrives. The pointer changes only with the value.
	Policies *mesh.Policies
	Accepted bool // the pod's peers use mutual TLS, and Envoy applies its current AccessPolicies
	Owner    bool // this agent owns the node
	Resumed  bool // the pod was already audited when this process started
	// Plaintext means that enforcing the pod's audited policies could refuse plaintext that it now accepts.
	Plaintext bool
}

// Node describes the pods of a node.
type Node struct {
	Targets      func() []Target
	ProbeSources func(sandbox.Sandbox) ([]netip.Addr, error)
	Guard        *capture.Guard // may be nil
}

// Taps holds one tap for each of a set of pods. It is not safe for concurrent use.
type Taps struct {
	Node   Node
	Config func(Target) podtap.Config // Inbound gets no probes, and Lost also gets the failure to open the tap
	Closed func(sandbox.Pod)          // optional; not called while another pod of that name has a tap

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

func keyOf(t Target) tapKey { return tapKey{t.Sandbox.Pod, t.Sandbox.NetNS} }

// IsOpen reports whether a pod's tap is running.
func (t *Taps) IsOpen(target Target) bool {
	one := t.open[keyOf(target)]
	return one != nil && one.IsRunning()
}

// Set opens and closes taps. A later call retries those that have failed.
func (t *Taps) Set(ctx context.Context, targets []Target) {
	next := make(map[tapKey]*tap, len(targets))
	for _, target := range targets {
		k := keyOf(target)
		if old := t.open[k]; old != nil && (old.IsRunning() || time.Since(old.tried) < retry) {
			next[k] = old
			continue
		}
		opened := t.start(ctx, target)
		next[k] = &tap{Tap: opened, tried: time.Now()}
	}
	t.replace(next)
}

func (t *Taps) start(ctx context.Context, target Target) (opened *podtap.Tap) {
	c := t.Config(target)
	c.Pod = target.Sandbox.NetNS
	probes, err := t.Node.ProbesOf(target)
	c.IsProbe = probes.isNew
	c.IsOpenProbe = probes.IsOpen
	if err == nil {
		opened, err = podtap.Open(ctx, c)
	}
	if err != nil && !errors.Is(err, netns.ErrGone) {
		c.Lost(err)
	}
	return opened
}

// Close closes all taps.
func (t *Taps) Close() { t.replace(nil) }

func (t *Taps) replace(next map[tapKey]*tap) {
	names := map[string]bool{}
	for k := range next {
		names[k.pod.String()] = true
	}
	for k, one := range t.open {
		if one.Tap != nil && one != next[k] {
			one.Close()
		}
		if t.Closed != nil && !names[k.pod.String()] {
			t.Closed(k.pod)
		}
	}
	t.open = next
}
