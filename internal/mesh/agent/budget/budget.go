// Package budget keeps one namespace from using up the memory or the connections of the node's Envoy
// (ADR 0067). Envoy can only refuse the connections of all pods alike. Before it comes to that, this package
// closes connections in the heaviest namespace, and reports that to the owner of the pod.
//
// Envoy does not account by pod, so the weights are estimated from its sockets. Listing them is expensive, and
// happens only when the node's totals have grown enough that a limit could be exceeded.
package budget

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// Bounds of the time between two checks.
	minInterval = 25 * time.Millisecond
	maxInterval = time.Second
	// heapTimeout keeps an Envoy that is busy with its configuration from delaying the other checks.
	heapTimeout = 250 * time.Millisecond
)

// Pod is a pod in which Envoy listens.
type Pod struct {
	warning.Pod
	Netns       netns.Namespace
	IPs         []netip.Addr
	Slot        mesh.Slot // that of this agent's Envoy
	EgressPorts []uint16  // those on which it listens
}

// Config configures an Enforcer. All fields are required.
type Config struct {
	Limits     Limits
	Pods       func() []Pod
	Heap       func(context.Context) (allocated, resident int64, err error) // in bytes
	Warn       func(pod warning.Pod, reason, message string)                // must not block
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Enforcer closes connections to keep the node's Envoy within its limits.
type Enforcer struct {
	c      Config
	closed *prometheus.CounterVec

	// Only Run uses the fields below.
	now      gauges
	cached   int64  // see usage
	lowest   gauges // the minimum of each gauge since measured was taken
	measured usage
	failure  run.LastError
}

// New returns an Enforcer. Call Run to start it.
func New(c Config) (*Enforcer, error) {
	closed := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "aether_agent_shed_connections_total", Help: "Connections that the agent closed because their namespace exceeded its share of the node, by reason.",
	}, []string{"reason"})
	return &Enforcer{c: c, closed: closed}, c.Registerer.Register(closed)
}

// Run enforces the limits until ctx is done.
func (e *Enforcer) Run(ctx context.Context) error {
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		wait, err := e.check(ctx)
		if e.failure.Changed(err) && err != nil {
			e.c.Log.Error("cannot limit the pods' shares of Envoy, so an overload would affect all pods", logkey.Error, err)
		}
		return time.Now().Add(min(max(wait, minInterval), maxInterval))
	})
}

// check returns how long no limit can be exceeded.
func (e *Enforcer) check(ctx context.Context) (time.Duration, error) {
	if err := e.read(ctx); err != nil {
		return maxInterval, err
	}
	if wait := e.c.Limits.safeFor(e.bound()); wait >= 0 {
		return wait, nil
	}
	sockets, listErr := e.list()
	e.measured, e.lowest = measure(e.now.heap, e.cached, sockets), e.now
	if err := errors.Join(listErr, e.shed(e.c.Limits.decide(e.measured, sockets))); err != nil {
		return maxInterval, err
	}
	return e.c.Limits.safeFor(e.measured), nil
}

// read updates the gauges. The heap keeps its last value while Envoy does not answer.
func (e *Enforcer) read(ctx context.Context) error {
	if e.c.Limits.Memory > 0 {
		ctx, cancel := context.WithTimeout(ctx, heapTimeout)
		defer cancel()
		if heap, resident, err := e.c.Heap(ctx); err == nil {
			e.now.heap, e.cached = heap, max(0, resident-heap)
		}
	}
	if err := e.now.readKernel(); err != nil {
		return err
	}
	e.lowest = gauges{min(e.lowest.heap, e.now.heap), min(e.lowest.kernel, e.now.kernel), min(e.lowest.sockets, e.now.sockets)}
	return nil
}

// bound assumes that all growth since the last measurement belongs to the heaviest namespace.
func (e *Enforcer) bound() usage {
	u, kernel, sockets := e.measured, e.now.kernel-e.lowest.kernel, e.now.sockets-e.lowest.sockets
	kernel += sockets * socketSize
	return usage{
		heap: e.now.heap, cached: e.cached, kernel: u.kernel + kernel, heaviest: u.heaviest + kernel + e.now.heap - e.lowest.heap,
		connections: u.connections + sockets, sockets: u.sockets + sockets,
	}
}

// list omits the connections that another agent's Envoy has accepted.
func (e *Enforcer) list() (sockets []socket, err error) {
	pods := e.c.Pods()
	for i := range pods {
		pod := &pods[i]
		found, listErr := sockdiag.List(pod.Netns, pod.IPs, pod.EgressPorts...)
		if listErr != nil && !errors.Is(listErr, netns.ErrGone) {
			err = listErr
		}
		own := append(pod.Slot.Ports(), pod.EgressPorts...)
		for _, s := range found {
			if s.Listener == 0 || slices.Contains(own, s.Listener) {
				sockets = append(sockets, socket{s, pod})
			}
		}
	}
	return sockets, err
}

// shed closes sockets, and warns about the source of the first.
func (e *Enforcer) shed(exceeded resource, sockets []socket) error {
	if len(sockets) == 0 {
		return nil
	}
	byPod := map[*Pod][]sockdiag.Socket{}
	for i := range sockets {
		byPod[sockets[i].pod] = append(byPod[sockets[i].pod], sockets[i].Socket)
	}
	reason, message := e.describe(exceeded, sockets[0].source())
	for pod, list := range byPod {
		n, err := sockdiag.Close(pod.Netns, list)
		e.closed.WithLabelValues(reason).Add(float64(n))
		if err != nil && !errors.Is(err, netns.ErrGone) {
			return err
		}
	}
	e.c.Warn(sockets[0].pod.Pod, reason, message)
	return nil
}

func (e *Enforcer) describe(exceeded resource, from source) (reason, message string) {
	whose := "connections of the pod"
	if from.caller.IsValid() {
		whose = fmt.Sprintf("connections from %s to the pod", from.caller)
	}
	start := fmt.Sprintf("the mesh closed %s, because namespace %s ", whose, from.pod.Namespace)
	switch exceeded {
	case connections:
		return mesh.ReasonConnectionsExceeded, start + fmt.Sprintf("has the most connections on the node, whose Envoy has reached its limit of %d; "+
			"open fewer connections, or raise the Helm value mesh.agent.envoy.maxConnections", e.c.Limits.Connections)
	case descriptors:
		return mesh.ReasonConnectionsExceeded, start + fmt.Sprintf("has the most connections on the node, whose Envoy has reached its limit of %d sockets; "+
			"open fewer connections, or raise the container runtime's limit of open files", e.c.Limits.Sockets)
	case memory:
	}
	return mesh.ReasonMemoryExceeded, start + fmt.Sprintf("exceeded its share of the %d MiB that the node's Envoy may use; "+
		"open fewer connections, close those that are not read, or raise the Helm value mesh.agent.envoy.resources.limits.memory", e.c.Limits.Memory>>20)
}
