package core

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// DrainingEnvoy is the Envoy of a pod that terminates. It implements drain.Envoy.
type DrainingEnvoy struct {
	*envoyadmin.Client
	core *Core
}

// DrainingEnvoy returns the Envoy for a drain.
func (p *Core) DrainingEnvoy() DrainingEnvoy { return DrainingEnvoy{p.Admin, p} }

// Connections returns the number of open connections. Without any, it counts the closed ones that still need the pod:
// those that linger in an agent, and those whose last bytes are in the kernel of a proxy's pod.
// Each call extends the drain that the lingering close expects.
func (e DrainingEnvoy) Connections(ctx context.Context) (int, error) {
	e.core.Linger.ExpectDrain()
	open, err := e.Client.Connections(ctx)
	switch {
	case err != nil || open > 0:
		return open, err
	case e.core.c.Mesh:
		return e.core.Linger.Pending(), nil
	}
	return envoyadmin.Undelivered(e.core.XDS.Observed().BoundPorts)
}

// ResetConnections gives an error to both ends of the connections that are open at the end of a drain.
func (p *Core) ResetConnections(ctx context.Context) {
	sockets := envoyadmin.NewSocketClient(bootstrap.ShedSocket(p.c.AdminSocket))
	defer sockets.Close()
	clients, err := sockets.AbortAll(ctx)
	switch {
	case errors.Is(err, envoyadmin.ErrAbsent):
	case err != nil:
		p.c.Log.Warn("cannot reset the connections that have outlasted the drain, so their peers will see a normal close", logkey.Error, err)
	case clients > 0:
		p.c.Log.Warn("reset the connections that have outlasted the drain", logkey.Count, clients)
	}
}

// DrainCommand returns the command that a pod's preStop hook runs. component is "proxy" or "agent".
func DrainCommand(component string) *cobra.Command {
	var socket string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "drain",
		Short: "Drain the running " + component + "'s Envoy and wait for the drain to complete",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			return run.Failed(drain.Request(ctx, socket))
		},
	}
	cmd.Flags().StringVar(&socket, "drain-socket", "", "the running "+component+"'s --drain-socket (required)")
	cmd.Flags().DurationVar(&timeout, "timeout", time.Minute, "how long to wait; the drain continues after this timeout")
	Require(cmd, "drain-socket")
	return cmd
}
