package cni

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/containernetworking/cni/pkg/skel"
	"github.com/containernetworking/cni/pkg/types"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
)

const (
	// AddTimeout is how long ADD waits for a live agent to enroll a pod, unless the agent is short of CPU.
	// The kubelet then retries.
	AddTimeout = 30 * time.Second

	checkTimeout  = 5 * time.Second
	deleteTimeout = 2 * time.Second
	retryInterval = 100 * time.Millisecond
)

// Plugin implements the CNI commands.
type Plugin struct {
	Stdout     io.Writer     // receives the result of ADD
	Stderr     io.Writer     // receives warnings
	AddTimeout time.Duration // defaults to AddTimeout
}

// Funcs returns the commands for the CNI library's dispatcher.
func (p Plugin) Funcs(ctx context.Context) skel.CNIFuncs {
	return skel.CNIFuncs{
		Add:   func(args *skel.CmdArgs) error { return p.add(ctx, args) },
		Check: func(args *skel.CmdArgs) error { return p.check(ctx, args) },
		// A failed DEL would leave the pod terminating. The agent also drops deleted sandboxes itself.
		Del: func(args *skel.CmdArgs) error { return p.warn(p.delete(ctx, args)) },
		GC:  func(args *skel.CmdArgs) error { return p.warn(p.collect(ctx, args)) },
		// A failed STATUS would mark the whole node as not ready.
		Status: func(*skel.CmdArgs) error { return nil },
	}
}

// warn prints err, if any, and returns nil.
func (p Plugin) warn(err error) error {
	if err != nil {
		_, _ = fmt.Fprintln(p.Stderr, "aether-cni:", err)
	}
	return nil
}

// isManaged treats an unreadable list as empty. Otherwise no pod could start, not even the agent.
func (p Plugin) isManaged(in input, pod sandbox.Pod) bool {
	managed, err := in.store().IsManaged(pod.Namespace)
	_ = p.warn(err)
	return managed
}

func (p Plugin) add(ctx context.Context, args *skel.CmdArgs) error {
	in, err := parseInput(args.StdinData)
	if err != nil {
		return err
	}
	if pod := parsePod(args.Args); p.isManaged(in, pod) {
		if err := p.enroll(ctx, in, pod, args); err != nil {
			return err
		}
	}
	result, err := in.result()
	if err == nil {
		_, err = p.Stdout.Write(result)
	}
	return err
}

// enroll repeats the request until the agent accepts it, the namespace leaves the mesh or time runs out.
// Time runs out early if the agent or its Envoy is not running, and late if the agent is slow.
func (p Plugin) enroll(ctx context.Context, in input, pod sandbox.Pod, args *skel.CmdArgs) error {
	failed := func(code uint, cause string) error {
		return types.NewError(code, fmt.Sprintf("pod %s cannot join the Aether mesh: %s", pod, cause), "")
	}
	if pod.Name == "" || pod.UID == "" {
		return failed(types.ErrInvalidEnvironmentVariables, "the container runtime did not pass K8S_POD_NAME and K8S_POD_UID in CNI_ARGS")
	}
	ips, err := in.addresses(args.IfName)
	if err != nil {
		return failed(types.ErrInvalidNetworkConfig, err.Error())
	}
	namespace, err := netns.At(args.Netns)
	if err != nil {
		return failed(types.ErrInvalidNetNS, err.Error())
	}
	if in.Type == DropInType && isEnrolled(in, args.ContainerID, namespace) {
		return nil // the entry in the list ran first
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := &agentWatch{socket: in.Socket, start: time.Now(), timeout: cmp.Or(p.AddTimeout, AddTimeout)}
	watcher.Go(func() { cancel(watch.run(ctx)) })

	req := request{Command: commandAdd, ID: args.ContainerID, NetNS: namespace, Pod: pod, IPs: ips}
	for {
		resp, err := call(ctx, in.Socket, req, time.Until(watch.deadline()))
		switch {
		case err != nil:
			resp.Error = err.Error()
		case resp.OK:
			return nil
		case resp.Permanent:
			return failed(types.ErrInternal, resp.Error)
		}
		if !p.isManaged(in, pod) {
			return nil
		}
		// An attempt with almost no time left would fail for that reason and hide the real cause.
		if deadline := watch.deadline(); time.Until(deadline) < 2*retryInterval {
			return failed(types.ErrTryAgainLater, fmt.Sprintf("gave up after %v: %s", deadline.Sub(watch.start).Round(retryInterval), resp.Error))
		}
		select {
		case <-time.After(retryInterval):
		case <-ctx.Done():
			return failed(types.ErrTryAgainLater, context.Cause(ctx).Error())
		}
	}
}

func isEnrolled(in input, id string, namespace netns.Namespace) bool {
	s, err := in.store().Get(id)
	return err == nil && s.Phase == sandbox.Enrolled && s.NetNS.Inode == namespace.Inode
}

// stored returns the IDs under which the agent has recorded the sandbox.
func stored(in input, args *skel.CmdArgs) []string {
	ids := []string{args.ContainerID}
	if args.Netns != "" {
		ids = append(ids, sandbox.DiscoveredID(args.Netns))
	}
	return slices.DeleteFunc(ids, func(id string) bool { return !in.store().Has(id) })
}

// check fails only if the agent reports a fault. A runtime may stop a pod whose CHECK fails, and an
// enrolled pod keeps working while the agent is down.
func (p Plugin) check(ctx context.Context, args *skel.CmdArgs) error {
	in, err := parseInput(args.StdinData)
	if err != nil {
		return err
	}
	for _, id := range stored(in, args) {
		resp, err := call(ctx, in.Socket, request{Command: commandCheck, ID: id}, checkTimeout)
		if err != nil {
			return p.warn(err)
		}
		if !resp.OK {
			return types.NewError(types.ErrInternal, fmt.Sprintf("pod %s failed the Aether mesh check: %s", parsePod(args.Args), resp.Error), "")
		}
	}
	return nil
}

func (p Plugin) delete(ctx context.Context, args *skel.CmdArgs) error {
	in, err := parseInput(args.StdinData)
	if err != nil {
		return err
	}
	return release(ctx, in, stored(in, args))
}

// collect releases the sandboxes that the runtime does not list and whose namespace is gone. The list
// alone is not enough: it covers one network, and cannot contain discovered IDs.
func (p Plugin) collect(ctx context.Context, args *skel.CmdArgs) error {
	in, err := parseInput(args.StdinData)
	if err != nil {
		return err
	}
	sandboxes, _, err := in.store().List()
	if err != nil {
		return err
	}
	var stale []string
	for _, s := range sandboxes {
		valid := slices.ContainsFunc(in.ValidAttachments, func(a types.GCAttachment) bool { return a.ContainerID == s.ID })
		if !valid && errors.Is(s.NetNS.Verify(), netns.ErrGone) {
			stale = append(stale, s.ID)
		}
	}
	return release(ctx, in, stale)
}

// release reports deleted sandboxes to the agent. It stops at the first failure.
func release(ctx context.Context, in input, ids []string) error {
	for _, id := range ids {
		resp, err := call(ctx, in.Socket, request{Command: commandDelete, ID: id}, deleteTimeout)
		if err == nil && !resp.OK {
			err = errors.New(resp.Error)
		}
		if err != nil {
			return fmt.Errorf("release sandbox %s: %w", id, err)
		}
	}
	return nil
}
