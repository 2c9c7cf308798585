//go:build component && linux

package mesh_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/netns"
)

// behavior is an exchange between callers and a server that must not depend on the mesh.
type behavior struct {
	name string
	run  func(*exchange)
	// direct is a part of the transcript without the mesh. It shows that the behavior tests something.
	direct string
	// parsed is a part of the transcript where Envoy parses HTTP, if that differs. The guide lists these cases.
	parsed string
}

// unparsedOnly is the value of parsed for a behavior that is not HTTP, or that then hangs or depends on timing.
const unparsedOnly = "-"

// way is one path from the callers to the server.
type way struct {
	name                       string
	meshed, podIP, ipv6        bool
	declaresHTTP, httpOnDemand bool
}

func (p way) isParsed() bool { return p.declaresHTTP && !p.httpOnDemand }

var ways = []way{
	{name: "direct", podIP: true},
	{name: "TCP port", meshed: true},
	{name: "TCP port over IPv6", meshed: true, ipv6: true},
	{name: "on demand", meshed: true, declaresHTTP: true, httpOnDemand: true},
	{name: "on demand at the pod IP", meshed: true, podIP: true, declaresHTTP: true, httpOnDemand: true},
	{name: "declared", meshed: true, declaresHTTP: true},
	{name: "declared over IPv6", meshed: true, ipv6: true, declaresHTTP: true},
	{name: "declared at the pod IP", meshed: true, podIP: true, declaresHTTP: true},
	{name: "declared at the pod IP over IPv6", meshed: true, podIP: true, ipv6: true, declaresHTTP: true},
}

func TestTransparency(t *testing.T) {
	compare(t, 16, slices.Concat(streamBehaviors(), httpBehaviors(t)))
}

// compare runs each behavior on each path, and compares its transcript with that of the direct path. It runs
// up to limit exchanges at once; a negative one means all.
func compare(t *testing.T, limit int, behaviors []behavior) {
	t.Helper()
	r := newRig(t, plan.Config{})
	r.permissive = true // a strict pod refuses CONNECT
	pods := map[bool][]*pod{}
	for _, name := range []string{"a", "b", "server"} {
		pods[false] = append(pods[false], &pod{Pod: netns.NewWith(t, r.dir, netns.DualStack)})
		pods[true] = append(pods[true], r.podWith(netns.DualStack, name))
	}
	exchanges, port := map[[2]string]*exchange{}, uint32(2000)
	for _, b := range behaviors {
		for _, p := range ways {
			if port++; !p.isParsed() || b.parsed != unparsedOnly {
				exchanges[[2]string{b.name, p.name}] = r.exchange(p, pods[p.meshed], port)
			}
		}
	}
	r.sync()

	var all errgroup.Group
	all.SetLimit(limit)
	for _, b := range behaviors {
		for _, p := range ways {
			if x := exchanges[[2]string{b.name, p.name}]; x != nil {
				all.Go(func() error { defer x.close(); b.run(x); return nil })
			}
		}
	}
	_ = all.Wait()
	if r.stat("listener.inbound.downstream_cx_total") < len(behaviors) {
		t.Error("the connections bypassed Envoy")
	}

	for _, b := range behaviors {
		t.Run(b.name, func(t *testing.T) {
			want := exchanges[[2]string{b.name, "direct"}].String()
			if !strings.Contains(want, b.direct) || b.direct == "" {
				t.Fatalf("without the mesh:\n%s\nwant a part %q", want, b.direct)
			}
			for _, p := range ways {
				switch x := exchanges[[2]string{b.name, p.name}]; {
				case x == nil:
				case p.isParsed() && b.parsed != "":
					if got := x.String(); !strings.Contains(got, b.parsed) || got == want {
						t.Errorf("%s:\n%s\nwant the documented difference %q", p.name, got, b.parsed)
					}
				case x.String() != want:
					t.Errorf("%s:\n%s\nwithout the mesh:\n%s", p.name, x, want)
				}
			}
		})
	}
}

// exchange prepares a port of the last pod, and its Service.
func (r *rig) exchange(p way, pods []*pod, port uint32) *exchange {
	r.t.Helper()
	server, ip := pods[2], func(of *pod) netip.Addr { return map[bool]netip.Addr{false: of.IP, true: of.IPv6}[p.ipv6] }
	own := netip.AddrPortFrom(ip(server), uint16(port)).String()
	x := &exchange{
		listener: server.Listen(r.t, fmt.Sprint(":", port)).(*net.TCPListener), address: own,
		names: strings.NewReplacer(own, "the server", ip(pods[0]).String(), "caller 0", ip(pods[1]).String(), "caller 1"),
	}
	x.connect = func(caller int) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(context.Background(), deadline)
		defer cancel()
		return pods[caller].DialContext(ctx, "tcp", x.address)
	}
	if !p.meshed {
		return x
	}
	ipv6 := server.endpoint6()
	ipv6.Port = port
	at4, at6 := r.serviceWith(netns.DualStack, fmt.Sprint("s", port), p.declaresHTTP)
	at4.HttpOnDemand = &p.httpOnDemand
	r.setEndpoints(at4, server.endpoint(port), ipv6)
	if !p.podIP {
		x.address = map[bool]string{false: at4.address, true: at6.address}[p.ipv6]
	}
	return x
}
