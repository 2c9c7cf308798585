// Command spire combines the SPIRE server, the agent, the SPIFFE CSI driver and a driver registrar in
// one binary, so that their shared code is linked once. The first argument selects the program:
//
//	spire server run -config FILE
//
// It is a separate module to keep SPIRE's cloud SDKs out of the product's go.mod.
package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	agent "github.com/spiffe/spire/cmd/spire-agent/cli"
	server "github.com/spiffe/spire/cmd/spire-server/cli"
)

// programs maps names to functions that run a program and return its exit code.
var programs = map[string]func(context.Context, []string) int{
	"server":    new(server.CLI).Run, // the server and agent handle signals themselves
	"agent":     new(agent.CLI).Run,
	"driver":    reporting("driver", drive),
	"registrar": reporting("registrar", register),
}

func main() {
	args := append(os.Args[1:], "")
	run := programs[args[0]]
	if run == nil {
		fmt.Fprintf(os.Stderr, "spire: unknown program %q, want %s\n", args[0], strings.Join(slices.Sorted(maps.Keys(programs)), ", "))
		os.Exit(2)
	}
	os.Exit(run(context.Background(), os.Args[2:]))
}

// reporting wraps run so that it stops on SIGINT or SIGTERM and prints its error.
func reporting(name string, run func(context.Context, []string) error) func(context.Context, []string) int {
	return func(ctx context.Context, args []string) int {
		ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
		defer stop()
		if err := run(ctx, args); err != nil {
			fmt.Fprintf(os.Stderr, "spire %s: %v\n", name, err)
			return 1
		}
		return 0
	}
}
