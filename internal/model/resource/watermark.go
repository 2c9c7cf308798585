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
}

// Behind reports whether m, a replica's watermark, is older than the client's. If the epochs differ,
// positions are ignored. Resource types missing from m are not compared.
func (m Watermark) Behind(client Watermark) bool {
	if m.Epoch != client.Epoch {
		return m.Epoch < client.Epoch
	}
	for t, own := range m.Positions {
		if own < client.Positions[t] {
			return true
		}
	}
	return false
}

// Clone returns a deep copy of m.
func (m Watermark) Clone() Watermark {
	return Watermark{Epoch: m.Epoch, Positions: maps.Clone(m.Positions)}
}
