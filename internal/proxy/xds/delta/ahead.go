package delta

import (
	"strings"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
)

// Ahead reports whether Envoy runs an update that an earlier process sent but did not commit. The restored state
// would undo that update, and could allow calls that it denies. The Tracker therefore sends nothing on this stream
// until the next Update.
func (b *Tracker) Ahead() bool { return b.ahead }

// Withholding reports whether a connected Envoy gets nothing until the next Update, because it is ahead or because
// there is no configuration to send.
func (b *Tracker) Withholding() bool { return b.open && !b.serving() }

// serving reports whether responses may be sent.
func (b *Tracker) serving() bool { return b.open && b.loaded && !b.ahead }

// checkAhead compares the versions that Envoy reports for a kind with the restored state. The versions do not reveal
// every update, such as a removal, so an Envoy that outlived the end of the store always counts as ahead.
func (b *Tracker) checkAhead(s *state) {
	if !b.restored {
		return
	}
	for name, claimed := range s.claimed {
		if !strings.HasPrefix(claimed, b.epoch+"-") && (b.Truncated || !s.explains(name, claimed)) {
			b.ahead = true
			return
		}
	}
}

// explains reports whether the committed state accounts for a version that Envoy reports.
func (s *state) explains(name, claimed string) bool {
	is := func(r *resource.Resource) bool { return r != nil && strings.HasSuffix(claimed, version(r.Hash)) }
	e := s.entries[name]
	if e == nil {
		placeholder := strings.HasSuffix(claimed, version(absent))
		return placeholder || s.kind == kind.Scopes || kind.OutlivesRemoval(s.kind, name) // Envoy can also list a removed scope
	}
	return is(e.want) || is(e.live)
}
