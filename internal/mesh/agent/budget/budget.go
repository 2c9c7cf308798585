// Package budget keeps one namespace from using up the memory or the connections of the node's Envoy
// (ADR 0067). Envoy can only refuse the connections of all pods alike. Before it comes to that, this package
// closes connections in the heaviest namespace, and reports that to the owner of the pod.
//
// Envoy does not account by pod, so the weights are estimated from its sockets.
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
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/pressure"
)

// refresh is the longest time between two listings of all sockets.
const refresh = 30 * time.Second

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
	Limits     pressure.Limits
	Socket     string // see bootstrap.ShedSocket
	Pods       func() []Pod
	Heap       func(context.Context) (allocated, resident int64, err error) // in bytes
	Warn       func(pod warning.Pod, reason, message string)                // must not block
	Yield      func()                                                       // see linger.Closer
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Enforcer closes connections to keep the node's Envoy within its limits.
type Enforcer struct {
	c       Config
	closed  *prometheus.CounterVec
	monitor *pressure.Monitor
	envoy   envoyadmin.SocketClient
	uploads uploads // only Run uses it
}

// New returns an Enforcer. Call Run to start it.
func New(c Config) (*Enforcer, error) {
	closed := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "aether_agent_shed_connections_total", Help: "Connections that the agent closed because their namespace exceeded its share of the node, by reason.",
	}, []string{"reason"})
	// Prometheus sees no increase in the first sample of a series.
	closed.WithLabelValues(mesh.ReasonMemoryExceeded)
	closed.WithLabelValues(mesh.ReasonConnectionsExceeded)
	e := &Enforcer{c: c, closed: closed, envoy: envoyadmin.NewSocketClient(c.Socket)}
	var err error
	e.monitor, err = pressure.New(pressure.Config{
		Limits: c.Limits, Heap: c.Heap, Relieve: e.relieve, Shrink: e.envoy.ShrinkBacklogs, Refresh: refresh, Log: c.Log, Registerer: c.Registerer,
	})
	if err != nil {
		return nil, err
	}
	return e, c.Registerer.Register(closed)
}

// Run enforces the limits until ctx is done.
func (e *Enforcer) Run(ctx context.Context) error {
	defer e.envoy.Close()
	return e.monitor.Run(ctx)
}

func (e *Enforcer) relieve(ctx context.Context, u pressure.Usage) (pressure.Usage, error) {
	sockets, listErr := e.list()
	e.uploads = e.uploads.estimate(sockets, u.Heap)
	u = measure(u.Heap, u.Cached, sockets)
	exceeded, chosen := decide(e.c.Limits.Excess(u), sockets)
	if len(chosen) > 0 {
		e.c.Yield()
	}
	shedErr := e.shed(ctx, exceeded, chosen)
	return u, errors.Join(listErr, shedErr)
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
				sockets = append(sockets, socket{Socket: s, pod: pod})
			}
		}
	}
	return sockets, err
}

// shed closes sockets, and warns about the source of the first.
func (e *Enforcer) shed(ctx context.Context, exceeded resource, sockets []socket) error {
	closed, err := closeInKernel(sockets)
	if errors.Is(err, errors.ErrUnsupported) && exceeded == memory {
		closed, err = closeInEnvoy(ctx, e.envoy, sockets)
	}
	if closed > 0 {
		reason, message := e.describe(exceeded, sockets[0].source())
		e.closed.WithLabelValues(reason).Add(float64(closed))
		e.c.Warn(sockets[0].pod.Pod, reason, message)
	}
	return err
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
