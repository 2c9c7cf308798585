// Package instance selects and queries a running Aether: a standalone instance over its Unix sockets, or a cluster
// installation through package remote.
//
// A [Selector] yields an [Instance], whose methods query the controller. A [DataPlane] finds the proxies and agents, and
// a [Pool] limits the connections to them. A query that succeeds in part returns warnings, and never prints them.
package instance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/statedir"
)

// Instance is a client for a running Aether, either standalone or on a cluster. It is safe for concurrent use.
type Instance struct {
	Controller *inspect.Client // on a cluster, it prefers the leader

	// These fields are zero on a cluster.
	State     statedir.Dir
	Settings  standalone.Settings // zero if the instance has never run
	Manifests string              // value of Selector.Dir; may be empty

	Cluster *remote.Installation // nil for a standalone instance
	Remote  remote.Config        // the configuration of Cluster
}

// Close closes the connection to the controller.
func (i *Instance) Close() { i.Controller.Close() }

// Running reports whether the supervisor of a standalone instance is alive.
func (i *Instance) Running() bool { return running(i.Settings) }

// running reports whether the instance's supervisor is alive. It checks the command line, because the
// PID may have been reused.
func running(s standalone.Settings) bool {
	if s.Supervisor <= 0 {
		return false
	}
	line, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(s.Supervisor), "cmdline"))
	return err == nil && bytes.Contains(line, []byte("\x00standalone\x00"))
}

// Explain turns a failure to reach the controller into an error that states the likely cause.
func (i *Instance) Explain(err error) error {
	if i.Cluster != nil {
		return i.explainCluster(err)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("timed out waiting for the controller, which is busy or suspended; see %s", i.State.Log("controller"))
	}
	if !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if i.Running() {
		return fmt.Errorf("the controller is not accepting connections and may still be starting; see %s", i.State.Log("controller"))
	}
	return i.NotRunning()
}

// NotRunning returns the error for a standalone instance that has stopped or has never run.
func (i *Instance) NotRunning() error {
	if i.Manifests != "" {
		return fmt.Errorf("no instance is running for %s: start one with \"aetherctl standalone %s\" (checked state directory %s)", i.Manifests, i.Manifests, i.State.Root())
	}
	return fmt.Errorf("no instance is running with state directory %s", i.State.Root())
}

// explainCluster adds the controller's location to a timeout error.
func (i *Instance) explainCluster(err error) error {
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, remote.ErrUnreachable) {
		return fmt.Errorf("timed out waiting for the controller in %s: %w", i.Cluster.Location(), err)
	}
	return err
}

// ExplainProxy replaces a failure to reach the proxy of a standalone instance that is not running.
func (i *Instance) ExplainProxy(err error) error {
	if i.Cluster == nil && (errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, os.ErrNotExist)) && !i.Running() {
		return i.NotRunning()
	}
	return err
}

// OptionalTimeout limits the wait for the controller in queries that must also work while it is down.
const OptionalTimeout = 5 * time.Second
