// Command aetherctl runs Aether on one machine, inspects running installations and analyzes
// manifests. The commands are implemented in internal/cli.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"aether.io/aether/internal/cli"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// A second signal kills the process. Ignore repeats within one second, because tools such as
	// timeout(1) deliver each signal twice.
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, stop) })
	cmd := cli.NewCommand(environment())
	cmd.SetArgs(cli.ResolveAlias(os.Args[1:]))
	executed, err := cmd.ExecuteContextC(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "aetherctl:", err)
		os.Exit(cli.ExitStatus(executed, err))
	}
}

func environment() cli.Environment {
	env := cli.Environment{
		StateHome: os.Getenv("XDG_STATE_HOME"),
		Cache:     os.Getenv("AETHER_CACHE"),
		Envoy:     os.Getenv("AETHER_ENVOY"),
	}
	if home, err := os.UserHomeDir(); err == nil && env.StateHome == "" {
		env.StateHome = filepath.Join(home, ".local", "state")
	}
	if cache, err := os.UserCacheDir(); err == nil && env.Cache == "" {
		env.Cache = filepath.Join(cache, "aether")
	}
	return env
}
