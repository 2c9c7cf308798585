package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/calllog"
)

const (
	// maxEntries bounds each kind of entry in one watch, so that a flood of one kind does not displace the others.
	maxEntries  = 10000
	maxProblems = 20
	maxOpenings = 8 // openings per destination, besides those that name it
)

// The kinds of entries, as a problem names them.
const (
	paths        = "paths and callers"
	plaintext    = "plaintext callers"
	destinations = "outside destinations"
	names        = "DNS answers"
)

// recording is one watch.
type recording struct {
	c         Config
	namespace string
	since     time.Time

	// Watcher.io guards these fields.
	taps        Taps
	read        time.Time
	listed      time.Time // when the cluster's addresses were last read
	losses      *uint64   // Envoy's losses at the start
	openStreams bool      // the connections from before the start are recorded

	mu       sync.Mutex // guards the fields below, and the pods
	pods     map[string]*pod
	byIP     map[netip.Addr]*pod   // keeps a deleted pod, because its last calls arrive late
	inside   mesh.ClusterAddresses // keeps all addresses that the cluster had during the watch
	boundary mesh.BoundaryAddresses
	entries  map[string]int // by kind
	problems map[string]bool
}

type pod struct {
	name      string
	record    *meshv1.Workload
	calls     observe.Calls
	plaintext map[observe.Plaintext]bool
	outside   map[netip.AddrPort][]observe.Opening
	pooled    []netip.AddrPort // the destinations of the connections from before the watch
	// history is never trimmed or expired, because a report names the destinations of the whole watch. maxEntries bounds it.
	history dnshistory.History
}

func newRecording(c Config, namespace string) *recording {
	r := &recording{
		c: c, namespace: namespace, since: time.Now(), pods: map[string]*pod{}, byIP: map[netip.Addr]*pod{},
		inside: mesh.ClusterAddresses{}, entries: map[string]int{}, problems: map[string]bool{},
	}
	r.taps = Taps{Node: c.Node, Config: r.tapConfig}
	return r
}

func (r *recording) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// follow extends the recording to the current pods.
func (r *recording) follow(ctx context.Context) {
	targets := slices.DeleteFunc(slices.Clone(r.c.Targets()), func(t Target) bool { return t.Sandbox.Pod.Namespace != r.namespace })
	r.locked(func() {
		for _, t := range targets {
			uid := t.Sandbox.Pod.UID
			if r.pods[uid] == nil {
				r.pods[uid] = &pod{name: t.Sandbox.Pod.Name, plaintext: map[observe.Plaintext]bool{}, outside: map[netip.AddrPort][]observe.Opening{}}
			}
			r.pods[uid].record = cmp.Or(t.Record, r.pods[uid].record)
		}
		for _, t := range r.c.Targets() { // a pod of another namespace may have taken an address
			for _, ip := range t.Sandbox.IPs {
				r.byIP[ip] = r.pods[t.Sandbox.Pod.UID]
			}
		}
	})
	if len(targets) > 0 && time.Since(r.listed) >= interval {
		r.readAddresses()
	}
	r.taps.Set(ctx, targets)
}

func (r *recording) readAddresses() {
	addresses, boundary := r.c.ClusterAddresses(), r.c.BoundaryAddresses()
	r.listed = time.Now()
	r.locked(func() {
		r.boundary = boundary
		for _, a := range addresses {
			r.inside[a] = true
		}
	})
}

// fits reports whether another entry of a kind may be stored. The caller holds mu.
func (r *recording) fits(kind string) bool {
	if r.entries[kind] >= maxEntries {
		r.problems[fmt.Sprintf("overflow: the agent kept only the first %d %s", maxEntries, kind)] = true
	}
	return r.entries[kind] < maxEntries
}

func (r *recording) problem(format string, args ...any) {
	r.locked(func() {
		if len(r.problems) < maxProblems {
			r.problems[fmt.Sprintf(format, args...)] = true
		}
	})
}

func (r *recording) tapConfig(t Target) podtap.Config {
	var p *pod
	r.locked(func() { p = r.pods[t.Sandbox.Pod.UID] })
	store := func(kind string, isNew func() bool, add func()) {
		r.locked(func() {
			if isNew() && r.fits(kind) {
				r.entries[kind]++
				add()
			}
		})
	}
	return podtap.Config{
		Inbound: func(source netip.Addr, port uint16) {
			caller := observe.Plaintext{Source: source, Port: port}
			store(plaintext, func() bool { return !p.plaintext[caller] }, func() { p.plaintext[caller] = true })
		},
		Outbound: func(d podtap.Dial) {
			if d.Sent == observe.SentUnreadable {
				d.Sent = observe.SentUnknown
			}
			isNew := func() bool { return !r.inside.Has(d.Remote) && p.lacks(d) }
			store(destinations, isNew, func() {
				p.outside[d.Remote] = append(p.outside[d.Remote], d.Opening)
				if d.Old {
					p.pooled = append(p.pooled, d.Remote)
				}
			})
		},
		Resolved: func(a podtap.Answer) {
			for _, name := range a.Names {
				for _, ip := range a.Addresses {
					isNew := func() bool { return !p.history.Has(name, ip) && !r.inside.Has(netip.AddrPortFrom(ip, 0)) }
					store(names, isNew, func() { p.history.Add([]string{name}, ip, time.Now()) })
				}
			}
		},
		Lost: func(err error) {
			r.problem("plaintext callers and outside destinations of pod %s may be missing: %v", p.name, err)
		},
	}
}

// lacks reports whether a connection adds to what is known. A proxy can send any number of other servers' names.
func (p *pod) lacks(d podtap.Dial) bool {
	ip, openings, foreign := d.Remote.Addr(), p.outside[d.Remote], 0
	for _, o := range openings {
		if !p.history.Has(o.Name, ip) {
			foreign++
		}
	}
	return !slices.Contains(openings, d.Opening) && (foreign < maxOpenings || p.history.Has(d.Name, ip))
}

func (r *recording) addCalls(entries []calllog.Entry) {
	r.locked(func() {
		for _, e := range entries {
			if p := r.byIP[e.Destination]; p != nil {
				r.addCall(p, e)
			}
		}
	})
}

// addCall needs mu.
func (r *recording) addCall(p *pod, e calllog.Entry) {
	if flow, path := observe.Classify(e.Call, e.GRPC, e.Denied); !p.calls.Has(flow, path) && r.fits(paths) {
		r.entries[paths] += p.calls.Add(flow, path)
	}
}

// askEnvoy checks for lost entries, and adds the TCP connections that were open before the watch.
func (r *recording) askEnvoy(ctx context.Context) {
	switch n, err := r.c.Losses(ctx); {
	case err != nil:
		r.problem("calls may be missing: %v", err)
	case r.losses == nil:
		r.losses = &n
	case n != *r.losses:
		r.problem("overflow: Envoy has dropped calls or restarted")
	}
	if r.openStreams {
		return
	}
	open, err := r.c.OpenStreams(ctx)
	// The first reading comes before Envoy streams calls, so it may miss a connection.
	if r.openStreams = err == nil && time.Since(r.since) > interval; err != nil {
		r.problem("TCP connections from before the period may be missing: %v", err)
	}
	r.locked(func() {
		for _, p := range r.pods {
			for _, s := range open {
				if s.Namespace == r.namespace && s.Pod == p.name {
					r.addCall(p, calllog.Entry{Call: mesh.Call{Identity: s.Caller, Port: s.Port}})
				}
			}
		}
	})
}

func (r *recording) report() observe.Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := observe.Report{Since: r.since, Pods: []observe.Pod{}, Problems: slices.Sorted(maps.Keys(r.problems))}
	for _, uid := range slices.Sorted(maps.Keys(r.pods)) {
		p := r.pods[uid]
		callers := slices.SortedFunc(maps.Keys(p.plaintext), func(a, b observe.Plaintext) int {
			return cmp.Or(a.Source.Compare(b.Source), cmp.Compare(a.Port, b.Port))
		})
		out.Pods = append(out.Pods, observe.Pod{Name: p.name, UID: uid, Calls: p.calls.List(), Plaintext: callers, Outside: r.outside(p)})
	}
	return out
}

// outside checks each address again, because a pod can call a new endpoint before the agent learns of it.
func (r *recording) outside(p *pod) (list []observe.Outside) {
	policies, _ := mesh.DecodePolicies(p.record) // the reconciler has validated the record
	for _, to := range slices.SortedFunc(maps.Keys(p.outside), netip.AddrPort.Compare) {
		if r.inside.Has(to) {
			continue
		}
		allows := func(host string) bool { return policies.Egress.Allows(host, uint32(to.Port())) }
		o := observe.Outside{Address: to, Names: slices.Sorted(slices.Values(p.history.Names(to.Addr())))}
		o.Openings = slices.SortedFunc(slices.Values(p.outside[to]), func(a, b observe.Opening) int {
			return cmp.Or(cmp.Compare(a.Sent, b.Sent), cmp.Compare(a.Name, b.Name))
		})
		switch {
		case allows(to.Addr().String()), policies.Egress.IsInside(to, false, r.boundary):
		case slices.ContainsFunc(o.Names, allows):
			o.Names = slices.DeleteFunc(o.Names, func(name string) bool { return !allows(name) })
		default:
			o.Denied = !passedUnnamed(policies.Egress, o, slices.Contains(p.pooled, to))
		}
		list = append(list, o)
	}
	return list
}
