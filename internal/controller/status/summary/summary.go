// Package summary condenses the proxy list of a scope, so that thousands of MeshConfig statuses
// can read their rollout progress without each visiting every proxy.
package summary

import (
	"cmp"
	"hash/maphash"
	"slices"
	"time"

	"aether.io/aether/internal/model/fleet"
)

// MaxNamed is the maximum number of proxies that a status lists by name.
const MaxNamed = 10

// seed is shared by all summaries, so that their hashes can be compared.
var seed = maphash.MakeSeed()

// Options controls how proxies that are behind are classified.
type Options struct {
	Now time.Time
	// Grace is how long a proxy without any acknowledgment counts as new after it first appears.
	Grace time.Duration
	// ReconnectBy ends the controller's startup period. Proxies that appear earlier are not new.
	ReconnectBy time.Time
	// OtherReplicas is set if a disconnected proxy may be connected to a replica that does not report it.
	OtherReplicas bool
}

// Progress is the state of a scope's proxies relative to one position. Do not modify its slices.
type Progress struct {
	Total     int
	Behind    int
	New       int            // proxies in Behind that are within their grace period
	Unseen    int            // proxies in Behind that may be connected to another replica
	Laggards  []fleet.Member // proxies in Behind but not Unseen; at most MaxNamed, longest lagging first
	Rejecting []fleet.Member // at most MaxNamed, sorted by name
	Hash      uint64         // hash of Laggards and Rejecting, used to detect changes
}

// Summary is a snapshot of the proxies of one scope. It is not safe for concurrent use.
type Summary struct {
	options  Options
	position uint64
	proxies  []fleet.Member         // sorted by name
	grace    map[string]gracePeriod // by name, for proxies without any acknowledgment
	expiry   time.Time
	reached  []uint64         // the distinct positions of the proxies, sorted
	cache    map[int]Progress // by index in reached
}

type gracePeriod struct {
	uid string
	end time.Time // zero if the proxy was never new
}

// Update summarizes proxies, which must be sorted by name and queried up to position. It returns
// previous if nothing changed. For the first summary of a scope, previous is nil.
func Update(previous *Summary, proxies []fleet.Member, position uint64, o Options) *Summary {
	if previous != nil && previous.position == position && previous.options.OtherReplicas == o.OtherReplicas &&
		!previous.Expired(o.Now) && slices.Equal(previous.proxies, proxies) {
		return previous
	}
	s := &Summary{options: o, position: position, proxies: proxies, grace: map[string]gracePeriod{}, cache: map[int]Progress{}}
	for _, m := range proxies {
		s.reached = append(s.reached, m.Reached)
		if m.Reached == 0 {
			end := graceEnd(previous, m, o)
			s.grace[m.Name] = gracePeriod{m.UID, end}
			if o.Now.Before(end) && (s.expiry.IsZero() || end.Before(s.expiry)) {
				s.expiry = end
			}
		}
	}
	slices.Sort(s.reached)
	s.reached = slices.Compact(s.reached)
	return s
}

// graceEnd returns when a proxy stops being new. Reconnecting does not restart the period.
func graceEnd(previous *Summary, m fleet.Member, o Options) time.Time {
	if previous == nil || o.Now.Before(o.ReconnectBy) {
		return time.Time{}
	}
	if old, known := previous.grace[m.Name]; known && (old.uid == m.UID || old.uid == "" || m.UID == "") {
		return old.end
	}
	return o.Now.Add(o.Grace)
}

// At returns the progress toward a position, which must not exceed [Summary.Position]. Positions
// with the same proxies behind them share one cached result.
func (s *Summary) At(position uint64) Progress {
	key, _ := slices.BinarySearch(s.reached, position)
	if p, ok := s.cache[key]; ok {
		return p
	}
	p := Progress{Total: len(s.proxies)}
	for _, m := range s.proxies {
		if !m.Behind(position) {
			continue
		}
		p.Behind++
		unseen := s.options.OtherReplicas && !m.Connected
		if s.options.Now.Before(s.grace[m.Name].end) {
			p.New++
		} else if unseen {
			p.Unseen++
			continue
		}
		if m.Lag == fleet.LagRejected && !unseen && len(p.Rejecting) < MaxNamed {
			p.Rejecting = append(p.Rejecting, m)
		}
		if i, _ := slices.BinarySearchFunc(p.Laggards, m, compareLag); i < MaxNamed {
			p.Laggards = slices.Insert(p.Laggards[:min(len(p.Laggards), MaxNamed-1)], i, m)
		}
	}
	p.Hash = hash(p.Laggards) + hash(p.Rejecting)
	s.cache[key] = p
	return p
}

// Unpublished returns the progress of a change that was never published: every proxy is behind.
func (s *Summary) Unpublished() Progress {
	first := s.proxies[:min(len(s.proxies), MaxNamed)]
	return Progress{Total: len(s.proxies), Behind: len(s.proxies), Laggards: first, Hash: hash(first)}
}

// Position returns the newest position that the summary covers.
func (s *Summary) Position() uint64 { return s.position }

// Expiry returns when the next grace period ends, or the zero time if no proxy is new.
func (s *Summary) Expiry() time.Time { return s.expiry }

// Expired reports whether a grace period has ended since the summary was created.
func (s *Summary) Expired(now time.Time) bool { return !s.expiry.IsZero() && !now.Before(s.expiry) }

// HasBetween reports whether any proxy is at a position in [from, to).
func (s *Summary) HasBetween(from, to uint64) bool {
	i, _ := slices.BinarySearch(s.reached, from)
	return i < len(s.reached) && s.reached[i] < to
}

// compareLag puts the longest lagging proxy first, and proxies not yet sent the update last.
func compareLag(a, b fleet.Member) int {
	if a.Since.IsZero() != b.Since.IsZero() {
		return b.Since.Compare(a.Since)
	}
	return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Name, b.Name))
}

func hash(proxies []fleet.Member) (sum uint64) {
	for _, m := range proxies {
		m.Since = m.Since.Truncate(time.Second).UTC() // the precision of a status
		sum += maphash.Comparable(seed, m)
	}
	return sum
}
