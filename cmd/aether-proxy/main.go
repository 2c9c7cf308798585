// Command aether-proxy runs next to one Envoy. It obtains an SVID from the controller, uses it to
// receive configuration, and serves that to Envoy over a Unix socket. It has no Kubernetes API
// credentials and does not translate resources.
package main

import (
	"context"
	"log/slog"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"aether.io/aether/internal/process/gcpace"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/process/version"
	"aether.io/aether/internal/proxy"
	"aether.io/aether/internal/proxy/core"
)

func main() { os.Exit(run.Main("aether-proxy", root().ExecuteContext)) }

func root() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:           "aether-proxy",
		Short:         "Discovery client and local xDS server for one Envoy",
		Long:          "Discovery client and local xDS server for one Envoy.\n\nExit status: 64 for invalid flags, 1 for a runtime error.",
		Version:       version.Get().String(),
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.complete(); err != nil {
				return err
			}
			// The proxy keeps the default GOGC, because requests that call it would pay for more collections.
			go gcpace.ReleaseWhenIdle(cmd.Context(), os.Getenv)
			c := f.config
			return run.Failed(f.core.Program("proxy").Run(cmd.Context(), cmd.ErrOrStderr(), func(ctx context.Context, log *slog.Logger, metrics *prometheus.Registry, exports *telemetry.Telemetry) error {
				c.Log, c.Metrics, c.Telemetry = log, metrics, exports
				return proxy.Run(ctx, c)
			}))
		},
	}
	f.register(cmd)
	cmd.CompletionOptions.DisableDefaultCmd = true
	cmd.AddCommand(core.DrainCommand("proxy"))
	return cmd
}
