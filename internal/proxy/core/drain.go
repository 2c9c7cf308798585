package core

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/drain"
)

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
