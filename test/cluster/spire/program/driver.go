package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/go-logr/logr/funcr"
	"github.com/spiffe/spiffe-csi/pkg/driver"
	"github.com/spiffe/spiffe-csi/pkg/server"
)

// driverName is the CSI driver name that pod volumes refer to.
const driverName = "csi.spiffe.io"

// drive runs the SPIFFE CSI driver, which mounts the agent's socket directory into pods. It replaces
// the upstream command to avoid that command's logging dependencies.
func drive(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("driver", flag.ContinueOnError)
	node := flags.String("node-id", "", "the node's name")
	sockets := flags.String("workload-api-socket-dir", "", "folder of the agent's socket")
	socket := flags.String("csi-socket-path", "/csi/csi.sock", "path of the CSI socket for the kubelet")
	if err := flags.Parse(args); err != nil {
		return err
	}
	log := funcr.New(func(prefix, args string) { fmt.Fprintln(os.Stderr, prefix, args) }, funcr.Options{LogTimestamp: true})
	d, err := driver.New(driver.Config{Log: log, NodeID: *node, PluginName: driverName, WorkloadAPISocketDir: *sockets})
	if err != nil {
		return err
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Run(server.Config{Log: log, CSISocketPath: *socket, Driver: d}) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done(): // the server cannot be stopped; it ends with the process
		return nil
	}
}
