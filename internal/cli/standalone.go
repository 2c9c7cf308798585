package cli

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/proxy/cgroup"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/internal/source/file/timeout"
)

func standaloneCommand(env Environment) *cobra.Command {
	var (
		state, bind, envoy, output string
		memory                     string
		connections                uint64
		offset                     int
		drain                      = duration(standalone.DefaultDrain)
		extra                      []string
		debug                      bool
	)
	cmd := &cobra.Command{
		Use:   "standalone DIR",
		Short: "Run Aether on this machine from a directory of manifests",
		Long: `Serve the Gateway API manifests in DIR on this machine. The controller, the proxy and Envoy run
as child processes and stop with this command. It needs Linux and an Envoy binary, which
"aetherctl envoy fetch" downloads.

DIR and its subdirectories hold YAML or JSON files. Edits take effect immediately.

Once Envoy is configured, the command prints "ready" on a line of its own and creates the file
"ready" in the state directory. It then reports each change when it takes effect, and each port
when it opens or closes. Messages that start with "!" are problems; "aetherctl status" lists
the current ones. Object statuses are also written to status/ in the state directory.

On Ctrl-C or SIGTERM, the command waits up to --drain for active requests and then exits.
A second Ctrl-C stops it immediately.`,
		Example: `  aetherctl standalone examples/quickstart
  aetherctl standalone examples/quickstart --port-offset 10000   # HTTP on 18080 instead of 8080`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("expected one manifest directory but got %d arguments; usage: aetherctl standalone DIR", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := env.checkStandalone(); err != nil {
				return err
			}
			if err := checkResponsive(args[0]); err != nil {
				return err
			}
			dir, err := instance.StateDir(env.StateHome, state, args[0])
			if err != nil {
				return err
			}
			if err := checkOutput(output); err != nil {
				return err
			}
			if drain < 0 {
				return fmt.Errorf("--drain %s must not be negative", &drain)
			}
			limit, err := envoyMemory(memory)
			if err != nil {
				return fmt.Errorf("--envoy-memory-limit %q: %w", memory, err)
			}
			if drain == 0 {
				drain = -1 // in standalone.Config, zero selects the default
			}
			if envoy, err = env.findEnvoy(envoy); err != nil {
				return err
			}
			// The controller comes from the same build, and would restart forever without the CRDs.
			if _, err := crd.GatewayAPI(); err != nil {
				return err
			}
			controller, proxy, err := standalone.Binaries()
			if err != nil {
				return err
			}
			level := slog.LevelWarn
			if debug {
				level = slog.LevelDebug
			}
			in, err := standalone.New(standalone.Config{
				Dir: args[0], State: dir, Bind: bind, PortOffset: offset, Envoy: envoy, Controller: controller, Proxy: proxy,
				Extra: extra, Drain: time.Duration(drain), Debug: debug, Out: cmd.OutOrStdout(), JSON: output == "json",
				EnvoyMemory: limit, MaxConnections: connections,
				Log: slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), &slog.HandlerOptions{Level: level})),
			})
			if err != nil {
				return err
			}
			return in.Run(cmd.Context())
		},
	}
	f := cmd.Flags()
	f.StringVar(&state, "state-dir", "", "directory for persistent state (default: derived from DIR, under the user's state directory)")
	f.StringVar(&bind, "bind", standalone.DefaultBind, "IP address to bind listeners to")
	f.IntVar(&offset, "port-offset", 0, "offset added to every listener port, to avoid ports that are in use")
	f.StringVar(&envoy, "envoy", "", "path of the Envoy binary (default: $AETHER_ENVOY, the cache, or PATH)")
	f.StringVar(&memory, "envoy-memory-limit", "", "memory that Envoy stays within by shedding load, such as 512Mi; 0 means no limit (default: half of the cgroup's memory limit, if any)")
	f.Uint64Var(&connections, "envoy-max-connections", 0, "maximum number of client connections (default: one per 20 KiB of --envoy-memory-limit, up to 50000)")
	outputFlag(cmd, &output, ", one object per line")
	f.Var(&drain, "drain", "how long to wait for active requests on shutdown; 0 stops immediately")
	f.StringArrayVar(&extra, "controller-flag", nil, "flag to pass to the controller, such as --controller-flag=--otel-enabled; can be repeated")
	f.BoolVar(&debug, "debug", false, "enable debug logging, on stderr and in logs/ in the state directory")
	return cmd
}

// envoyMemory parses a memory limit. The default leaves half of the cgroup to the other processes.
func envoyMemory(quantity string) (uint64, error) {
	if quantity == "" {
		return cgroup.MemoryLimit(os.DirFS("/")) / 2, nil
	}
	q, err := resource.ParseQuantity(quantity)
	if err != nil || q.Sign() < 0 {
		return 0, errors.New("must be a non-negative quantity, such as 512Mi")
	}
	limit := uint64(q.Value())
	return limit, bootstrap.CheckMemoryLimit(limit)
}

// checkResponsive returns an error if a stat of dir hangs, as it does on an unreachable network mount.
// It does not check that dir exists.
func checkResponsive(dir string) error {
	d := timeout.New(timeout.Config{})
	defer d.Close()
	if _, err := timeout.Do(d, dir, timeout.Follow, func() (os.FileInfo, error) { return os.Stat(dir) }); errors.Is(err, timeout.ErrTimeout) {
		return fmt.Errorf("manifest directory %s: %w; check whether it is on an unreachable network mount", dir, err)
	}
	return nil
}
