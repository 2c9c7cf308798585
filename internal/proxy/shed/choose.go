package shed

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/proxy/envoyadmin"
)

// Bounds of the time for which a connection counts as stalled, in milliseconds.
const minStall, maxStall = 100, 60_000

// rank is the weight times the time for which data has waited without any progress.
func (c candidate) rank() int64 {
	if c.Unsent+c.Unread == 0 {
		return c.weight() * minStall
	}
	return c.weight() * max(minStall, min(c.SentAgo, c.ReceivedAgo, maxStall))
}

func sortByRank(list []candidate) {
	slices.SortFunc(list, func(a, b candidate) int { return cmp.Compare(b.rank(), a.rank()) })
}

// choose returns the sockets of the highest rank that together free an amount, and the part of it that remains.
// It reorders list.
func choose(list []candidate, amount int64, withLastResort bool) (chosen []envoyadmin.Socket, remaining int64) {
	sortByRank(list)
	for _, lastResort := range []bool{false, true} {
		for _, c := range list {
			if amount > 0 && c.lastResort == lastResort && (withLastResort || !lastResort) {
				chosen = append(chosen, *c.Socket)
				amount -= c.weight()
			}
		}
	}
	return chosen, amount
}
