// Command shard runs the shards of make e2e-full, which tools/make/full.mk defines. Run it in the repository's root:
//
//	shard run NAME...      run the shards that have not yet passed with this code
//	shard status NAME...   print their recorded results
//	shard check NAME...    fail unless these shards together run every test
//
// The commands run and status fail unless all the shards have passed.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"aether.io/aether/test/cluster/build"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := command(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "shard:", err)
		os.Exit(1)
	}
}

func command(ctx context.Context, args []string) error {
	usage := errors.New("want run, status or check, and the names of shards")
	if len(args) < 2 {
		return usage
	}
	cache, err := build.Cache()
	if err != nil {
		return err
	}
	s := suite{shards: args[1:], records: filepath.Join(cache, "shards"), out: os.Stdout}
	switch args[0] {
	case "run":
		return s.run(ctx)
	case "status":
		return s.status(ctx)
	case "check":
		return s.check(ctx)
	}
	return usage
}
