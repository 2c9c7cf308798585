package dnshistory

import (
	"net/netip"
	"slices"
	"time"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
)

// Retention is how long an address stays after its last answer or use. Clients cache answers beyond their TTL.
const Retention = 10 * time.Minute

// Limits of the entries of a pod. After [History.Trim], a history exceeds them by at most trimAfter entries.
const (
	MaxEntries    = 4096
	MaxPerName    = 512
	MaxPerAddress = 32
	trimAfter     = 512
)

// IsListed reports whether a hostname of some policy matches a name, at any port. A policy may be nil.
func IsListed(name string, policies ...*mesh.Egress) bool {
	matches := func(d mesh.Outside) bool { return d.IsName() && d.Matches(name, d.Port) }
	return slices.ContainsFunc(policies, func(e *mesh.Egress) bool { return e != nil && slices.ContainsFunc(e.Allow, matches) })
}

// Trim applies the limits, and is cheap enough to follow each addition. Names that the policies list displace the
// others, but an idle entry displaces only idle ones.
func (h *History) Trim(policies ...*mesh.Egress) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.added <= trimAfter {
		return
	}
	recent, idle := SplitIdle(h.sorted())
	kept, perName, perAddress := 0, map[string]int{}, map[netip.Addr]int{}
	latest := map[query]uint64{}
	for _, e := range slices.Concat(listedFirst(recent, policies), listedFirst(idle, policies)) {
		if kept == MaxEntries || perName[e.Name] == MaxPerName || perAddress[e.Address] == MaxPerAddress {
			h.remove(e.Resolution)
			continue
		}
		kept++
		perName[e.Name]++
		perAddress[e.Address]++
		q := queryOf(e.Resolution)
		latest[q] = h.latest[q]
	}
	h.latest = latest
	h.added = 0
}

// SplitIdle separates the idle entries from the others, and keeps their order.
func SplitIdle(entries []Entry) (recent, idle []Entry) {
	recent = slice.Where(entries, func(e Entry) bool { return !e.Idle })
	idle = slice.Where(entries, func(e Entry) bool { return e.Idle })
	return recent, idle
}

func listedFirst(entries []Entry, policies []*mesh.Egress) []Entry {
	var first, last []Entry
	for _, e := range entries {
		if IsListed(e.Name, policies...) {
			first = append(first, e)
		} else {
			last = append(last, e)
		}
	}
	return append(first, last...)
}

// Expire removes the entries that are older than the Retention, and reports whether there were any. The latest answer
// of a name becomes idle instead, because some clients resolve a name only once.
func (h *History) Expire(now time.Time) (removed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for ip, names := range h.records {
		for name, r := range names {
			pair := capture.Resolution{Name: name, Address: ip}
			isLatest := r.answer != 0 && r.answer == h.latest[queryOf(pair)]
			switch {
			case now.Sub(r.used) <= Retention:
			case isLatest:
				r.idle = true
				names[name] = r
			default:
				h.remove(pair)
				removed = true
			}
		}
	}
	return removed
}

func (h *History) remove(r capture.Resolution) {
	delete(h.records[r.Address], r.Name)
	if len(h.records[r.Address]) == 0 {
		delete(h.records, r.Address)
	}
}
