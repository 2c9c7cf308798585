package podnet

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/mesh/netns"
)

// firstStackDelay is the delay after the first check of a sandbox's network stack. It doubles up to resync,
// because a runtime takes over the interface shortly after CNI ADD. Later checks are part of each resync.
const firstStackDelay = 500 * time.Millisecond

// stackCheck schedules the checks of a sandbox's network stack.
type stackCheck struct {
	at    time.Time
	delay time.Duration
}

// before returns the earlier of t and the next check.
func (c stackCheck) before(t time.Time) time.Time {
	if c.delay < resync && c.at.Before(t) {
		return c.at
	}
	return t
}

// checkStack updates status.ForeignStack if a check is due. A failure keeps the last result.
func (w *Worker) checkStack(status *Status, now time.Time, full bool) {
	c := &w.stack
	if now.Before(c.at) && (!full || c.delay < resync) {
		return
	}
	c.delay = min(max(2*c.delay, firstStackDelay), resync)
	c.at = now.Add(c.delay)
	if why, err := foreignStack(w.c.Sandbox.NetNS, w.c.Sandbox.IPs); err == nil {
		status.ForeignStack = why
	}
}

// foreignStack returns the evidence that a pod with the addresses ips has its own network stack, or "".
func foreignStack(namespace netns.Namespace, ips []netip.Addr) (string, error) {
	present, err := namespace.Addresses()
	if err != nil {
		return "", err
	}
	var links []net.Interface
	if err := namespace.Do(func() (err error) {
		links, err = net.Interfaces()
		return err
	}); err != nil {
		return "", err
	}
	return stackEvidence(ips, present, links), nil
}

// stackEvidence recognizes gVisor, which removes the pod's addresses from the interface, and Kata Containers,
// which redirects the interface's packets to a device such as tap0_kata.
func stackEvidence(ips, present []netip.Addr, links []net.Interface) string {
	switch {
	case len(ips) > 0 && !slices.ContainsFunc(ips, func(ip netip.Addr) bool { return slices.Contains(present, ip.Unmap()) }):
		return "its network namespace has lost the pod's address, as with gVisor"
	case slices.ContainsFunc(links, func(l net.Interface) bool { return strings.HasSuffix(l.Name, "_kata") }):
		return "its network namespace has a device of Kata Containers"
	}
	return ""
}
