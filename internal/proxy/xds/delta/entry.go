package delta

import (
	"slices"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
)

// entry tracks one resource: its desired version, its last accepted version, and whether Envoy has
// rejected either.
type entry struct {
	want       *resource.Resource // nil if the resource is to be removed
	live       *resource.Resource // nil if no version was accepted
	rejections []rejection        // at most one each for want and live
	uses       []string           // listeners only: the live version's scope subscriptions
}

// rejection records a NACK of one version.
type rejection struct {
	hash   resource.Hash
	detail string
	retry  bool // resend this version once more
}

func (e *entry) rejection(h resource.Hash) *rejection {
	for i := range e.rejections {
		if e.rejections[i].hash == h {
			return &e.rejections[i]
		}
	}
	return nil
}

// target returns the version that Envoy should run: the desired one or, if that was rejected, the last
// accepted one. It returns nil if neither is usable.
func (e *entry) target() *resource.Resource {
	if e == nil || e.want == nil {
		return nil
	}
	for _, r := range []*resource.Resource{e.want, e.live} {
		if r == nil {
			continue
		}
		if bad := e.rejection(r.Hash); bad == nil || bad.retry {
			return r
		}
	}
	return nil
}

func (e *entry) reject(h resource.Hash, detail string) {
	if bad := e.rejection(h); bad != nil {
		bad.detail, bad.retry = detail, false
		return
	}
	e.rejections = append(e.rejections, rejection{hash: h, detail: detail})
}

// accept makes res the live version.
func (e *entry) accept(k kind.Kind, res *resource.Resource) {
	if e.live = res; k == kind.Listeners {
		e.uses = kind.ScopesOf(res)
	}
	e.rejections = slices.DeleteFunc(e.rejections, func(r rejection) bool { return r.hash == res.Hash })
}

// syncRejections updates the Tracker's indexes of rejected resources from the named entry. It drops rejections
// of versions that are neither desired nor live.
func (b *Tracker) syncRejections(s *state, name string) {
	n := resource.Name{TypeURL: s.kind.TypeURL(), Name: name}
	e := s.entries[name]
	waits := false
	if e != nil {
		is := func(r *resource.Resource, h resource.Hash) bool { return r != nil && r.Hash == h }
		e.rejections = slices.DeleteFunc(e.rejections, func(r rejection) bool {
			return e.want == nil || !is(e.want, r.hash) && !is(e.live, r.hash)
		})
		waits = slices.ContainsFunc(e.rejections, func(r rejection) bool { return kind.Transient(r.detail) })
	}
	if waits {
		b.retryable[n] = struct{}{}
	} else {
		delete(b.retryable, n)
	}
	old, was := b.rejected[n]
	var now resource.Rejection
	is := false
	if e != nil && e.want != nil {
		if r := e.rejection(e.want.Hash); r != nil {
			now, is = resource.Rejection{Name: n, Hash: r.hash, Detail: r.detail}, true
		}
	}
	if is == was && now == old {
		return
	}
	b.touched[n] = struct{}{}
	if is {
		b.rejected[n] = now
	} else {
		delete(b.rejected, n)
	}
}

// touch decides whether the named resource must be sent, removed or left alone. force sends it even if
// Envoy already has it.
func (s *state) touch(name string, force bool) {
	force = force || s.dirty[name]
	delete(s.dirty, name)
	delete(s.removals, name)
	delete(s.delayed, name)
	t := s.entries[name].target()
	have, known := s.have[name]
	_, asked := s.names[name]
	_, claimed := s.claimed[name]
	switch {
	case t == nil && (known || claimed) && kind.OutlivesRemoval(s.kind, name):
	case !s.subscribed, s.kind.Named() && !asked && !force, !asked && !known && s.onDemand(name):
	case force && (t != nil || s.kind.Named()):
		s.dirty[name] = true
	case t != nil && (!known || have != t.Hash):
		s.dirty[name] = false
	case t == nil && known && have != absent:
		s.removals[name] = struct{}{}
	}
	if e := s.entries[name]; e != nil && e.want == nil && !known && !s.sent(name) {
		delete(s.entries, name)
	}
}

// sent reports whether the named resource is in an in-flight response.
func (s *state) sent(name string) bool {
	for _, b := range s.inflight {
		if slices.ContainsFunc(b.items, func(i item) bool { return i.name == name }) {
			return true
		}
	}
	return false
}
