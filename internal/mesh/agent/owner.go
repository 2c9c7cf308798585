package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/agent/handover"
	"aether.io/aether/internal/mesh/cleanup"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/internal/proxy/drain"
)

func (a *agent) setupHandover(ctx context.Context) (err error) {
	c := a.c
	a.handover, err = handover.Open(ctx, handover.Config{
		Pod: c.PodName, Socket: c.CNISocket, StateFile: a.statePath("slot.json"), Timing: c.Termination,
		Envoy: a.DrainingEnvoy(), Reset: a.ResetConnections, Facts: a.handoverFacts, Down: a.down, Own: a.own, Log: c.Log,
		NoSuccessor: func(ctx context.Context) (string, error) { return a.controller.ReportTermination(ctx) },
		DrainEnded:  func(ctx context.Context) (bool, error) { return a.controller.DrainEnded(ctx) },
		Retire:      func(reason string) { a.reconciler.Retire(reason) },
	})
	if err != nil {
		return err
	}
	owner := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "aether_agent_owner", Help: "1 if this agent's Envoy receives the node's new mesh connections, 0 if another agent's does.",
	}, func() float64 {
		if a.handover.State().Owner {
			return 1
		}
		return 0
	})
	if err := c.Metrics.Register(owner); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	return nil
}

// handoverParts returns the coordinator, and the socket on which the pod's preStop hook starts the drain.
func (a *agent) handoverParts() []run.Part {
	parts := []run.Part{{Name: "handover", Run: a.afterRestore(a.handover.Run)}}
	if a.c.DrainSocket == "" {
		return parts
	}
	return append(parts, run.Part{Name: "drain socket", Run: func(ctx context.Context) error {
		return inspect.Serve(ctx, a.c.Log, a.c.DrainSocket, drain.Handler(a.handover))
	}})
}

// own runs the components that write to the node, until ctx is done.
func (a *agent) own(ctx context.Context) error {
	a.reconciler.SetOwner(true)
	defer a.reconciler.SetOwner(false)
	return run.All(ctx, a.c.Log, core.Grace, run.Part{Name: "CNI socket", Run: a.plugin.Run}, run.Part{Name: "CNI installer", Run: a.installer.Run},
		run.Part{Name: "node rules", Run: a.kernel.repairGuard})
}

// cleanIfRetiring removes the mesh from a node that gets no other agent. The agent must have released its slot.
func (a *agent) cleanIfRetiring(ctx context.Context) error {
	if a.handover == nil || !a.handover.State().Retiring {
		return nil
	}
	c := a.c
	err := cleanup.Run(context.WithoutCancel(ctx), cleanup.Config{
		Release: c.ReleaseNamespace(), BinDir: c.CNIBinDir, ConfDir: c.CNIConfDir, NetNSDir: c.NetnsDir,
		HostNetNS: c.HostNetns, RegistryDir: c.RegistryDir, Socket: c.CNISocket, Log: c.Log,
	})
	if err != nil {
		return fmt.Errorf("remove the mesh from the node: %w", err)
	}
	return nil
}

func (a *agent) handoverFacts(owner bool) handover.Facts {
	f := a.reconciler.Handover(owner)
	f.Down = cmp.Or(f.Down, a.streamError())
	if owner {
		f.Unserved = cmp.Or(f.Unserved, a.pluginError())
	}
	return f
}

func (a *agent) down() error { return cmp.Or(a.reconciler.Down(), a.streamError()) }

// streamError returns why the stream of the Mesh scope is not ready, or nil.
func (a *agent) streamError() error {
	if s := a.mesh.client.State(); s.State == health.NotReady {
		return errors.New(s.Reason)
	}
	return nil
}

// pluginError returns why the owner cannot enroll new pods, or nil.
func (a *agent) pluginError() error {
	select {
	case <-a.plugin.Listening():
		return cmp.Or(a.installer.Ready(), a.reconciler.Problems().Managed)
	default:
		return errors.New("the CNI socket is not listening yet")
	}
}
