package resource

import "maps"

// Watermark is a position in the change history of the configuration source: an epoch and, for each
// source resource type, the position of the latest applied event. Unlike content hashes, watermarks
// are ordered, which stops a proxy from reverting to older configuration when it switches controller
// replicas.
//
// The zero value is the earliest position. A Watermark must not be modified once shared.
type Watermark struct {
	Epoch     uint64
	Positions map[string]uint64
	// Bookmarks holds later positions up to which a replica knows that no event occurred. Clients never
	// receive them. Each replica gets its bookmarks at other times, so it would appear to be behind.
	Bookmarks map[string]uint64
}

// Reached returns m with each position advanced to its bookmark.
func (m Watermark) Reached() Watermark {
	out := Watermark{Epoch: m.Epoch, Positions: maps.Clone(m.Positions)}
	for t, own := range m.Positions {
		out.Positions[t] = max(own, m.Bookmarks[t])
	}
	return out
}

// Behind reports whether m, a replica's watermark, is older than the client's. If the epochs differ,
// positions are ignored. Resource types missing from m are not compared.
func (m Watermark) Behind(client Watermark) bool {
	if m.Epoch != client.Epoch {
		return m.Epoch < client.Epoch
	}
	for t, own := range m.Positions {
		if max(own, m.Bookmarks[t]) < client.Positions[t] {
			return true
		}
	}
	return false
}

// Clone returns a deep copy of m.
func (m Watermark) Clone() Watermark {
	return Watermark{Epoch: m.Epoch, Positions: maps.Clone(m.Positions), Bookmarks: maps.Clone(m.Bookmarks)}
}
