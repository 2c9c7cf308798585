package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// kernelRetry is the time between attempts on a kernel that has refused the rules, for which a module may be loaded.
	kernelRetry = 30 * time.Second
	// guardInterval is the time between checks of the node's table, which a firewall manager may delete.
	guardInterval = 5 * time.Second
)

// kernel holds the node's part of the rules, and the reasons why the node cannot run them.
type kernel struct {
	podnet.Node
	hostErr            error
	sharedErr          error // why each pod has its own capture sets
	rulesErr, guardErr atomic.Pointer[error]
}

// setupKernel tries the pods' rules. A failure makes the agent unready, but it keeps running: its plugin then
// holds back managed pods, which would otherwise start unprotected.
func (a *agent) setupKernel() error {
	k, c := &a.kernel, a.c
	k.ProbeSources = slices.Concat(c.NodeIPs, c.ProbeSources)
	if c.HostNetns != "" {
		host, err := netns.At(c.HostNetns)
		if err != nil {
			k.hostErr = fmt.Errorf("open the node's network namespace (--host-netns; needs CAP_SYS_PTRACE): %w", err)
			c.Log.Error("cannot protect the probe ports of strict pods", logkey.Error, k.hostErr)
		} else {
			k.Host, k.Guard = host, capture.NewGuard(host, k.ProbeSources...)
		}
	}
	shared, sharedErr := capture.NewShared()
	if sharedErr == nil {
		if sharedErr = capture.Try(shared); sharedErr == nil {
			k.Shared = shared
			return nil
		}
		sharedErr = errors.Join(sharedErr, shared.Close())
	}
	k.sharedErr = sharedErr
	if err := k.try(); err != nil {
		c.Log.Error("this node cannot run the mesh", logkey.Error, err)
	} else {
		c.Log.Warn("each pod gets its own copy of the capture sets, which needs more memory and CPU in a large mesh",
			logkey.Reason, sharedErr)
	}
	return nil
}

func (k *kernel) try() error {
	err := capture.Try(nil)
	if err != nil {
		err = fmt.Errorf("the kernel refuses the mesh's rules; use a node image with nftables: %w", err)
	}
	k.rulesErr.Store(&err)
	return err
}

// err returns why the node cannot run the mesh, or nil.
func (k *kernel) err() error { return cmp.Or(load(&k.rulesErr), k.hostErr, load(&k.guardErr)) }

func load(err *atomic.Pointer[error]) error { return *cmp.Or(err.Load(), new(error)) }

// retry tries the rules until the kernel accepts them, and returns when ctx is done.
func (k *kernel) retry(ctx context.Context) error {
	for run.Sleep(ctx, kernelRetry) == nil {
		if load(&k.rulesErr) != nil {
			_ = k.try() // err reports it
		}
	}
	return nil
}

// repairGuard maintains the node's table until ctx is done. Only the owner of the node runs it.
func (k *kernel) repairGuard(ctx context.Context) error {
	defer k.guardErr.Store(nil)
	for run.Sleep(ctx, run.UntilTick(guardInterval)) == nil {
		// A firewall manager can interrupt one attempt.
		err := k.Guard.Repair()
		if err != nil {
			err = k.Guard.Repair()
		}
		k.guardErr.Store(&err)
	}
	return nil
}

func (k *kernel) close() error {
	if k.Shared == nil {
		return k.Guard.Close()
	}
	return errors.Join(k.Guard.Close(), k.Shared.Close())
}
