package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/mesh/cleanup"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/proxy/core"
)

// hostMount is where a cleanup pod mounts the node's /proc.
const hostMount = "/host/proc"

// mountedNetns returns the path of the node's network namespace in a mount, or "" if the pod lacks that mount.
// Cleanup pods get no --host-netns, because the same pod must also work with the image of 0.2.0.
func mountedNetns(mount string) string {
	if _, err := os.Lstat(mount); errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return filepath.Join(mount, "1/ns/net")
}

// cleanupCommand returns the command of the pods that "aetherctl mesh remove" runs on each node.
func cleanupCommand() *cobra.Command {
	var (
		host            agent.Host
		release, health string
		program         = telemetry.Program{Component: "agent"}
	)
	cmd := &cobra.Command{
		Use:   "cleanup",
		Short: "Remove the mesh from this node, then report ready until stopped",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := healthz.ValidateAddress(health); err != nil {
				return fmt.Errorf("--health-probe-bind-address: %w", err)
			}
			if release == "" {
				return errors.New("--release-namespace must not be empty")
			}
			return run.Failed(program.Run(cmd.Context(), cmd.ErrOrStderr(), func(ctx context.Context, log *slog.Logger, _ *prometheus.Registry, _ *telemetry.Telemetry) error {
				return cleanNode(ctx, health, cleanup.Config{
					Release: release, BinDir: host.CNIBinDir, ConfDir: host.CNIConfDir, NetNSDir: host.NetnsDir,
					HostNetNS: cmp.Or(host.HostNetns, mountedNetns(hostMount)), RegistryDir: host.RegistryDir, Socket: host.CNISocket, Log: log,
				})
			}))
		},
	}
	s := cmd.Flags()
	registerHostFlags(s, &host)
	s.StringVar(&release, "release-namespace", "", "namespace of the release to remove; the mesh of another release is left alone (required)")
	s.StringVar(&health, "health-probe-bind-address", "", "host:port that serves /readyz, which answers 200 once the node is clean (required)")
	s.BoolVar(&program.Debug, "debug", false, "enable debug logging")
	core.Require(cmd, "release-namespace", "health-probe-bind-address")
	return cmd
}

// cleanNode retries the cleanup until it succeeds, and serves its result until ctx is done.
func cleanNode(ctx context.Context, address string, c cleanup.Config) error {
	var result atomic.Pointer[error]
	result.Store(new(errors.New("the cleanup is in progress")))
	mux := http.NewServeMux()
	mux.Handle("GET "+inspect.ReadyPath, healthz.Handler(healthz.Part{Name: "cleanup", Check: func() error { return *result.Load() }}))
	var last run.LastError
	retry := backoff.Exact(backoff.Floor, 5*time.Second)
	attempt := func(ctx context.Context) time.Time {
		err := cleanup.Run(ctx, c)
		if result.Store(&err); err == nil {
			return time.Time{}
		}
		if last.Changed(err) && ctx.Err() == nil {
			c.Log.Error("cannot remove the mesh from the node; retrying", logkey.Error, err)
		}
		return time.Now().Add(retry.Next())
	}
	return run.All(ctx, c.Log, core.Grace,
		run.Part{Name: "cleanup", Run: func(ctx context.Context) error { return run.Loop(ctx, nil, attempt) }},
		run.Part{Name: "health port", Run: func(ctx context.Context) error { return healthz.Serve(ctx, c.Log, address, mux) }},
	)
}
