// Package dnshistory holds the addresses that a pod has resolved. It takes the pod's DNS answers and connections, and
// returns the names of an address to policy suggestions, audits and enforcement (ADR 0091).
package dnshistory

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/capture"
)

// Entry is an address of a name.
type Entry struct {
	capture.Resolution
	Open bool // the pod has a connection to the address
	Idle bool // only its place in the name's latest answer has kept it beyond the Retention

	used   time.Time
	answer uint64 // the number of the last answer that had it, or 0
}

// query is a name and an IP family. Clients ask for each family separately.
type query struct {
	name string
	ipv4 bool
}

func queryOf(r capture.Resolution) query { return query{r.Name, r.Address.Is4()} }

type record struct {
	used   time.Time
	answer uint64
	idle   bool
}

// History includes names that no policy lists, because a later policy may allow a connection that is already open.
// Only Trim and Expire remove entries. The zero value is empty, and it is safe for concurrent use.
type History struct {
	mu      sync.Mutex
	records map[netip.Addr]map[string]record // by address and name
	latest  map[query]uint64                 // the number of the latest answer
	answers uint64                           // the last number
	open    map[netip.Addr]bool
	added   int // since the last trim
}

// Answer stores an answer that the pod has received. It becomes the latest one of each name, for its IP family.
func (h *History) Answer(names []string, addresses []netip.Addr, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, name := range names {
		h.answers++
		for _, ip := range addresses {
			h.putLatest(capture.Resolution{Name: name, Address: ip}, now)
		}
	}
}

// Add stores or renews the names of an address. It replaces no answer, so it suits connections and the agent's lookups.
func (h *History) Add(names []string, ip netip.Addr, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, name := range names {
		h.put(capture.Resolution{Name: name, Address: ip}, now, 0)
	}
}

// Restore adds the entries of an earlier agent. They count as open until the next call to SetOpen. Their order is not
// stored, so together they are the latest answer of a name that has none.
func (h *History) Restore(stored []capture.Resolution, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = map[netip.Addr]bool{}
	h.answers++
	answered := maps.Clone(h.latest)
	for _, r := range stored[:min(len(stored), 2*MaxEntries)] {
		h.open[r.Address] = true
		if answered[queryOf(r)] == 0 {
			h.putLatest(r, now)
		} else {
			h.put(r, now, 0)
		}
	}
}

func (h *History) putLatest(r capture.Resolution, now time.Time) {
	h.put(r, now, h.answers)
	h.latest[queryOf(r)] = h.answers
}

func (h *History) put(r capture.Resolution, now time.Time, answer uint64) {
	if h.records == nil {
		h.records = map[netip.Addr]map[string]record{}
		h.latest = map[query]uint64{}
	}
	if h.records[r.Address] == nil {
		h.records[r.Address] = map[string]record{}
	}
	old, known := h.records[r.Address][r.Name]
	if !known {
		h.added++
	}
	h.records[r.Address][r.Name] = record{used: now, answer: max(answer, old.answer)}
}

// RenewAll restarts the Retention of all entries, after a time in which their use was not reported.
func (h *History) RenewAll(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, names := range h.records {
		for name, r := range names {
			r.used = now
			names[name] = r
		}
	}
}

// SetOpen replaces the addresses to which the pod has connections, and renews them.
func (h *History) SetOpen(addresses []netip.Addr, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = map[netip.Addr]bool{}
	for _, ip := range addresses {
		for name := range h.records[ip] {
			h.open[ip] = true
			h.put(capture.Resolution{Name: name, Address: ip}, now, 0)
		}
	}
}

// Has reports whether a name has an address.
func (h *History) Has(name string, ip netip.Addr) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, known := h.records[ip][name]
	return known
}

// Names returns the names of an address in the order of their last answers, the newest last.
func (h *History) Names(ip netip.Addr) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	names := h.records[ip]
	return slices.SortedFunc(maps.Keys(names), func(a, b string) int {
		return cmp.Or(cmp.Compare(names[a].answer, names[b].answer), cmp.Compare(a, b))
	})
}

// List returns the open entries first and the idle ones last. In each group, the most recently used come first.
func (h *History) List() []Entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sorted()
}

func (h *History) sorted() (all []Entry) {
	for ip, names := range h.records {
		for name, r := range names {
			all = append(all, Entry{Resolution: capture.Resolution{Name: name, Address: ip}, Open: h.open[ip], Idle: r.idle, used: r.used, answer: r.answer})
		}
	}
	slices.SortFunc(all, func(a, b Entry) int {
		return cmp.Or(cmp.Compare(a.group(), b.group()), b.used.Compare(a.used), a.Address.Compare(b.Address), cmp.Compare(b.answer, a.answer))
	})
	return all
}

func (e Entry) group() int {
	switch {
	case e.Idle:
		return 2
	case e.Open:
		return 0
	}
	return 1
}
