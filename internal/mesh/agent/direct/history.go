package direct

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/capture"
)

const (
	// retention is how long an address stays after its last answer or use. Clients cache answers beyond their TTL.
	retention = 10 * time.Minute

	// Limits of the entries of a pod. A history exceeds them by at most trimAfter entries and one answer.
	maxEntries, maxPerName, maxPerAddress = 4096, 512, 32
	trimAfter                             = 512
)

type entry struct {
	capture.Resolution
	used time.Time
	open bool // the pod has a connection to the address
}

// history holds the addresses that a pod has resolved. It includes names that no policy lists, because a later policy
// may allow a connection that is already open. It is safe for concurrent use.
type history struct {
	mu    sync.Mutex
	used  map[netip.Addr]map[string]time.Time // by address and name
	open  map[netip.Addr]bool
	added int // since the last trim
}

// add stores or renews entries. Names that are listed displace the others.
func (h *history) add(entries []entry, listed func(name string) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range entries {
		h.put(e)
	}
	if h.added > trimAfter {
		h.trim(listed)
	}
}

// restore adds the entries of an earlier agent. They count as open until the next call to setOpen.
func (h *history) restore(stored []capture.Resolution, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = map[netip.Addr]bool{}
	for _, r := range stored[:min(len(stored), 2*maxEntries)] {
		h.put(entry{Resolution: r, used: now})
		h.open[r.Address] = true
	}
}

func (h *history) put(e entry) {
	if h.used == nil {
		h.used = map[netip.Addr]map[string]time.Time{}
	}
	if h.used[e.Address] == nil {
		h.used[e.Address] = map[string]time.Time{}
	}
	if h.used[e.Address][e.Name].IsZero() {
		h.added++
	}
	h.used[e.Address][e.Name] = e.used
}

func (h *history) remove(e entry) {
	delete(h.used[e.Address], e.Name)
	if len(h.used[e.Address]) == 0 {
		delete(h.used, e.Address)
	}
}

func (h *history) trim(listed func(name string) bool) {
	var first, last []entry
	for _, e := range h.sorted() {
		if listed(e.Name) {
			first = append(first, e)
		} else {
			last = append(last, e)
		}
	}
	kept, perName, perAddress := 0, map[string]int{}, map[netip.Addr]int{}
	for _, e := range slices.Concat(first, last) {
		if kept == maxEntries || perName[e.Name] == maxPerName || perAddress[e.Address] == maxPerAddress {
			h.remove(e)
			continue
		}
		kept++
		perName[e.Name]++
		perAddress[e.Address]++
	}
	h.added = 0
}

// expire removes the entries that are older than the retention, and reports whether there were any.
func (h *history) expire(now time.Time) (removed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.sorted() {
		if now.Sub(e.used) > retention {
			h.remove(e)
			removed = true
		}
	}
	return removed
}

func (h *history) renewAll(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, names := range h.used {
		for name := range names {
			names[name] = now
		}
	}
}

func (h *history) setOpen(open map[netip.Addr]bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = open
}

func (h *history) names(ip netip.Addr) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Keys(h.used[ip]))
}

// list returns the entries with open connections, and then the others, the newest first.
func (h *history) list() []entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sorted()
}

func (h *history) sorted() (all []entry) {
	for ip, names := range h.used {
		for name, used := range names {
			all = append(all, entry{Resolution: capture.Resolution{Name: name, Address: ip}, used: used, open: h.open[ip]})
		}
	}
	slices.SortFunc(all, func(a, b entry) int {
		switch {
		case a.open == b.open:
			return cmp.Or(b.used.Compare(a.used), a.Address.Compare(b.Address))
		case a.open:
			return -1
		}
		return 1
	})
	return all
}
