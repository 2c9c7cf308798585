// Command aether-agent runs next to the Envoy of one node. It enrolls the node's pods in the service mesh
// and configures Envoy for them. It has no Kubernetes API credentials.
package main

import (
	"context"
	"log/slog"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/process/gcpace"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/process/version"
	"aether.io/aether/internal/proxy/core"
)

func main() {
	cmd := root()
	os.Exit(run.Main("aether-agent", func(ctx context.Context) error {
		go gcpace.RunLean(ctx, os.Getenv)
		go gcpace.ReleaseWhenIdle(ctx, os.Getenv)
		return cmd.ExecuteContext(ctx)
	}))
}

func root() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:           "aether-agent",
		Short:         "Service mesh agent for one node",
		Long:          "Service mesh agent for one node.\n\nExit status: 64 for invalid flags, 1 for a runtime error.",
		Version:       version.Get().String(),
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.complete(); err != nil {
				return err
			}
			gcpace.Limit(os.Getenv, f.memoryLimit)
			c := f.config
			return run.Failed(f.core.Program("agent").Run(cmd.Context(), cmd.ErrOrStderr(), func(ctx context.Context, log *slog.Logger, metrics *prometheus.Registry, exports *telemetry.Telemetry) error {
				c.Log, c.Metrics, c.Telemetry = log, metrics, exports
				return agent.Run(ctx, c)
			}))
		},
	}
	f.register(cmd)
	cmd.CompletionOptions.DisableDefaultCmd = true
	cmd.AddCommand(cleanupCommand(), core.DrainCommand("agent"))
	return cmd
}
