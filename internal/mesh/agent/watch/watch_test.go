package watch

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/test/framework/must"
)

// node has one pod without a network namespace, so the test plays the part of its tap.
type node struct {
	*Watcher
	target   Target
	streamed atomic.Int64 // the number of namespaces
	losses   uint64
}

func newNode() *node {
	n := &node{target: Target{Record: &meshv1.Workload{}, Sandbox: sandbox.Sandbox{
		Pod: sandbox.Pod{Namespace: "shop", Name: "web", UID: "u"}, IPs: []netip.Addr{netip.MustParseAddr("10.0.0.1")},
	}}}
	n.Watcher = New(Config{
		Node: Node{
			Targets:      func() []Target { return []Target{n.target} },
			ProbeSources: func(sandbox.Sandbox) ([]netip.Addr, error) { return nil, netns.ErrGone },
		},
		Stream:            func(namespaces []string) { n.streamed.Store(int64(len(namespaces))) },
		Losses:            func(context.Context) (uint64, error) { return n.losses, nil },
		OpenStreams:       func(context.Context) ([]mesh.OpenStream, error) { return nil, nil },
		ClusterAddresses:  func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("10.96.0.1:0")} },
		BoundaryAddresses: func() mesh.BoundaryAddresses { return mesh.BoundaryAddresses{} },
		Log:               slog.New(slog.DiscardHandler),
	})
	return n
}

func (n *node) read(t *testing.T) observe.Report {
	return must.OrPanic(n.Read(t.Context(), "shop", "test", false))
}

func TestWatchLastsOnlyWhileItIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode()
		go func() { _ = n.Run(t.Context()) }() // ends with the test
		after := func(d time.Duration, want int64) {
			t.Helper()
			<-time.After(d)
			if synctest.Wait(); n.streamed.Load() != want {
				t.Fatalf("Envoy streams %d namespaces, want %d", n.streamed.Load(), want)
			}
		}
		first := n.read(t)
		after(observe.Expiry-time.Second, 1)
		n.read(t)
		after(observe.Expiry-time.Second, 1)
		after(2*interval, 0)
		if n.read(t).Since.Equal(first.Since) {
			t.Error("an expired watch has continued")
		}
	})
}

func TestBadReadingsAreRejected(t *testing.T) {
	n := newNode()
	for i := range maxWatches {
		must.OrPanic(n.Read(t.Context(), "shop", fmt.Sprint(i), false))
	}
	for k, want := range map[key]string{{"", "a"}: "parameter namespace", {"shop", ""}: "parameter watch", {"shop", "a"}: "already has 8 watches"} {
		if _, err := n.Read(t.Context(), k.namespace, k.name, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", k, err, want)
		}
	}
}

func TestOverflowIsReported(t *testing.T) {
	n := newNode()
	n.read(t)
	record := func(port uint32, path string) {
		n.Record([]calllog.Entry{{Destination: n.target.Sandbox.IPs[0], Call: mesh.Call{Identity: "a", Port: port, Method: "GET", Path: path}}})
	}
	for i := range maxEntries + 1 {
		record(80, fmt.Sprint("/users/u", i/100, "x", i%100))
	}
	if r := n.read(t); len(r.Problems) > 0 || !slices.Contains(r.Pods[0].Calls[0].Paths, "/users/{id}") {
		t.Fatalf("got %+v, want the siblings merged", r)
	}
	for port := range uint32(maxEntries) {
		record(port, "/")
	}
	n.losses++
	want := []string{"overflow: Envoy has dropped calls or restarted", "overflow: the agent kept only the first 10000 paths and callers"}
	if diff := cmp.Diff(want, n.read(t).Problems); diff != "" {
		t.Error(diff)
	}
}

func TestOutsideDestinations(t *testing.T) {
	n := newNode()
	mesh.Policies{Egress: &mesh.Egress{Allow: []mesh.Outside{{Host: "a.test", Port: 443}, {Host: "169.254.0.0/16"}}}}.Encode(n.target.Record)
	n.read(t)
	tap := n.watches[key{"shop", "test"}].tapConfig(n.target)
	for _, to := range []string{"10.96.0.1:443", "169.254.20.10:53", "169.254.20.10:80", "192.0.2.1:443", "192.0.2.1:22"} {
		tap.Outbound(podtap.Dial{Connection: sockdiag.Connection{Remote: netip.MustParseAddrPort(to)}, Opening: observe.Opening{Sent: observe.SentTLS}})
	}
	tap.Resolved(podtap.Answer{Names: []string{"b.test", "a.test"}, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}})
	const want = "[{169.254.20.10:80 [] false [{tls }]} {192.0.2.1:22 [a.test b.test] true [{tls }]} {192.0.2.1:443 [a.test] false [{tls }]}]"
	if got := fmt.Sprint(n.read(t).Pods[0].Outside); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
