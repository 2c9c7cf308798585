// Command aether-registrar streams the Services, endpoints and enrolled pods of a cluster to the mesh's
// agents over mutual TLS. With the registry backend etcd, it adds the endpoints of other clusters.
package main

import (
	"context"
	"log/slog"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"aether.io/aether/internal/mesh/registrar"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/process/version"
)

func main() { os.Exit(run.Main("aether-registrar", root().ExecuteContext)) }

func root() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:           "aether-registrar",
		Short:         "Streams Services and endpoints to the mesh's agents",
		Long:          "Streams Services and endpoints to the mesh's agents.\n\nExit status: 64 for invalid flags, 1 for a runtime error.",
		Version:       version.Get().String(),
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.complete(); err != nil {
				return err
			}
			p := telemetry.Program{Component: "registrar", Namespace: f.releaseNamespace, Debug: f.debug, Flags: f.otlp}
			return run.Failed(p.Run(cmd.Context(), cmd.ErrOrStderr(), func(ctx context.Context, log *slog.Logger, metrics *prometheus.Registry, exports *telemetry.Telemetry) error {
				exports.SetCASource(f.collectorCAs)
				c := f.config
				c.Log, c.Metrics, c.Telemetry = log, metrics, exports
				var err error
				if c.Backend, err = f.newBackend(log, metrics); err != nil {
					return err
				}
				return registrar.Run(ctx, c)
			}))
		},
	}
	f.register(cmd)
	return cmd
}
