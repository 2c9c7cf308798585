package progress

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"aether.io/aether/internal/process/inspect"
)

// boundPorts returns the sorted ports that proxies have bound. The result is known only if a proxy is
// connected.
func boundPorts(ctx context.Context, controller *inspect.Client) (ports []uint32, known bool) {
	var list []struct {
		Connected  bool
		BoundPorts []uint32
	}
	if controller.Get(ctx, inspect.ProxiesPath, &list) != nil {
		return nil, false
	}
	for _, p := range list {
		known = known || p.Connected
		ports = append(ports, p.BoundPorts...)
	}
	slices.Sort(ports)
	return slices.Compact(ports), known
}

// reportPorts prints the ports opened and closed since the last call. The caller must hold mu.
func (n *Printer) reportPorts(at time.Time, ports []uint32) {
	without := func(list, other []uint32) []uint32 {
		return slices.DeleteFunc(slices.Clone(list), func(p uint32) bool { return slices.Contains(other, p) })
	}
	fresh, gone := without(ports, n.ports), without(n.ports, ports)
	n.ports = ports
	report := func(text string) { n.print(line{At: at, Kind: "served", Message: text}) }
	if len(gone) > 0 {
		report("no longer listening on " + n.addresses(gone))
	}
	if len(fresh) > 0 {
		report("listening on " + n.addresses(fresh))
	}
	if len(gone) > 0 && len(ports) == 0 {
		report(noListener)
	}
}

// noListener is printed when no port is bound. Proxies do not report their UDP ports.
const noListener = "! no listener is bound to a TCP port: only UDP listeners, if any, serve traffic"

// addresses formats ports as a list of host:port addresses.
func (n *Printer) addresses(ports []uint32) string {
	var where []string
	for _, p := range ports {
		where = append(where, net.JoinHostPort(n.c.Bind, strconv.FormatUint(uint64(p), 10)))
	}
	return strings.Join(where, ", ")
}
