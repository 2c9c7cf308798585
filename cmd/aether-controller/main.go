// Command aether-controller is Aether's control plane. It compiles configuration into Envoy resources,
// issues certificates for the discovery channel, and serves both to proxies.
package main

import (
	"context"
	"log/slog"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"aether.io/aether/internal/controller"
	"aether.io/aether/internal/process/gcpace"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/process/version"
)

func main() { os.Exit(run.Main("aether-controller", root().ExecuteContext)) }

func root() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:           "aether-controller",
		Short:         "Aether's control plane",
		Long:          "Aether's control plane.\n\nExit status: 64 for invalid flags or environment variables, 1 for any other failure.",
		Version:       version.Get().String(),
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.environment(os.LookupEnv, cmd.Flags()); err != nil {
				return err
			}
			if err := f.check(); err != nil {
				return err
			}
			if err := limitMemory(os.Getenv); err != nil {
				return err
			}
			tuneBuffers()
			loaded := make(chan struct{})
			go gcpace.Run(cmd.Context(), os.Getenv, loaded)
			go gcpace.ReleaseWhenIdle(cmd.Context(), os.Getenv)
			p := telemetry.Program{Component: "controller", Namespace: f.common.ReleaseNamespace, Debug: f.debug, Flags: f.common.OTLP}
			return run.Failed(p.Run(cmd.Context(), cmd.ErrOrStderr(), func(ctx context.Context, log *slog.Logger, metrics *prometheus.Registry, exports *telemetry.Telemetry) error {
				cfg, err := f.config()
				if err != nil {
					return err
				}
				cfg.Log, cfg.Metrics, cfg.Telemetry = log, metrics, exports
				cfg.OnSynced = func() { close(loaded) }
				return controller.Run(ctx, cfg)
			}))
		},
	}
	f.register(cmd)
	return cmd
}
