package pods

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/cluster/process"
	"aether.io/aether/test/framework/traffic"
)

// Process returns the host PID of a program that runs in any container of a pod.
func (r *Rig) Process(namespace, pod, program string) int {
	r.Helper()
	ids := r.Kubectl("--namespace="+namespace, "get", "pod", pod, "--output=jsonpath={.status['containerStatuses','initContainerStatuses'][*].containerID}")
	for id := range strings.FieldsSeq(ids) {
		if pid, err := process.InContainer(id, program); err == nil {
			return pid
		}
	}
	r.Fatalf("no container of pod %s/%s runs %s", namespace, pod, program)
	return 0
}

// DialFrom returns a function that opens connections from inside a running probe pod, exactly as a
// process in the pod would. It accepts only IP addresses, because the host does not use the cluster's DNS.
func (r *Rig) DialFrom(pod string) traffic.Dial {
	r.Helper()
	inside := r.inside(pod)
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = inside(func() (err error) {
			conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}
}

// ListenIn opens a TCP listener inside a running probe pod.
func (r *Rig) ListenIn(pod, address string) (l net.Listener) {
	r.Helper()
	if err := r.inside(pod)(func() (err error) {
		l, err = new(net.ListenConfig).Listen(r.Context(), "tcp4", address)
		return err
	}); err != nil {
		r.Fatal(err)
	}
	return l
}

// inside returns a function that calls its argument in the network namespace of a probe pod.
func (r *Rig) inside(pod string) func(func() error) error {
	r.Helper()
	path := fmt.Sprintf("/proc/%d/ns/net", r.Process(r.Namespace, pod, "probe"))
	return func(call func() error) error {
		done := make(chan error)
		go func() {
			runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
			err := enter(path)
			if err == nil {
				err = call()
			}
			done <- err
		}()
		return <-done
	}
}

// enter moves the calling thread into a network namespace.
func enter(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.Setns(int(f.Fd()), unix.CLONE_NEWNET)
}
