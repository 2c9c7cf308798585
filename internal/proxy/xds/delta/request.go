package delta

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
)

// Open starts a new stream. It assumes nothing about Envoy's current resources.
func (b *Tracker) Open() {
	b.Close()
	b.open = true
	b.Retry() // transient failures may have cleared
}

// Close ends the current stream, if any.
func (b *Tracker) Close() {
	b.open, b.ahead, b.scopesDue = false, false, false
	for k := range kind.Kind(kind.Count) {
		s := &b.kinds[k]
		if !k.Named() {
			for n := range s.have {
				s.leftover[n] = struct{}{}
			}
			for _, t := range s.inflight {
				for _, i := range t.items {
					s.leftover[i.name] = struct{}{}
					if k == kind.Scopes {
						s.tainted[i.name] = struct{}{} // its NACK may have been lost
					}
				}
				for _, n := range t.removed {
					s.leftover[n] = struct{}{}
				}
			}
		}
		s.reset()
		for n, e := range s.entries {
			if e.want == nil {
				delete(s.entries, n)
			}
		}
	}
}

// Request handles a request from Envoy: an ACK or NACK, a subscription change, or both. It returns the
// resources that the request rejects.
func (b *Tracker) Request(req *discoveryv3.DeltaDiscoveryRequest) []resource.Rejection {
	k, ok := kind.Of(req.GetTypeUrl())
	if !ok {
		return nil // this type is never served, and nothing waits for it
	}
	s := &b.kinds[k]
	var refused []resource.Rejection
	if n := req.GetResponseNonce(); n != "" {
		if t := s.takeInflight(n); t != nil {
			refused = b.handleReply(s, t, req)
		}
	}
	if !s.subscribed {
		s.subscribe(req.GetInitialResourceVersions())
		b.checkAhead(s)
		if k == kind.Scopes {
			b.scopesDue = false
			b.taint(s)
		}
	}
	if !k.Named() {
		b.demand(s, req.GetResourceNamesSubscribe(), req.GetResourceNamesUnsubscribe())
		return refused
	}
	for _, n := range req.GetResourceNamesUnsubscribe() {
		delete(s.names, n)
		delete(s.have, n)
		delete(s.claimed, n)
		delete(s.dirty, n)
		s.touch(n, false)
	}
	for _, n := range req.GetResourceNamesSubscribe() {
		if n != "*" {
			s.names[n] = struct{}{}
			s.touch(n, true)
		}
	}
	return refused
}

// subscribe starts a subscription. It trusts the names, but not the versions, that Envoy reports or
// earlier streams left behind. Names that are no longer desired are queued for removal.
func (s *state) subscribe(claimed map[string]string) {
	s.subscribed, s.claimed = true, claimed
	if s.kind.Named() {
		return
	}
	for n := range claimed {
		s.leftover[n] = struct{}{}
	}
	for n := range s.leftover {
		s.have[n] = unknown
		s.touch(n, false)
	}
	clear(s.leftover)
	for n := range s.entries {
		s.touch(n, false)
	}
}

// taint marks scopes that a reconnecting Envoy may have recorded without applying: all those for which
// it does not report exactly the version about to be sent.
func (b *Tracker) taint(s *state) {
	if len(s.claimed)+len(b.kinds[kind.Clusters].claimed)+len(b.kinds[kind.Listeners].claimed) == 0 {
		return // a newly started Envoy has no state
	}
	for n := range s.dirty {
		if t := s.entries[n].target(); t != nil && !strings.HasSuffix(s.claimed[n], version(t.Hash)) {
			s.tainted[n] = struct{}{}
		}
	}
}

// version returns the part of a resource's xDS version that follows the epoch.
func version(h resource.Hash) string { return "-" + h.String()[:16] }

// takeInflight removes and returns the in-flight batch with the given nonce, or nil.
func (s *state) takeInflight(nonce string) *batch {
	i := slices.IndexFunc(s.inflight, func(t *batch) bool { return t.nonce == nonce })
	if i < 0 {
		return nil
	}
	t := s.inflight[i]
	s.inflight = slices.Delete(s.inflight, i, i+1)
	return t
}

func (b *Tracker) handleReply(s *state, t *batch, req *discoveryv3.DeltaDiscoveryRequest) []resource.Rejection {
	s.answered = true
	var before map[string]struct{}
	if s.kind == kind.Listeners {
		b.listenerReplies++
		b.scopesDue = len(t.items) > 0 && !b.kinds[kind.Scopes].subscribed && len(b.kinds[kind.Scopes].entries) > 0
		before = s.scopeSubscriptions(s.surelyHas)
	}
	var refused []resource.Rejection
	if req.GetErrorDetail() != nil {
		refused = b.handleNACK(s, t, strings.TrimSpace(req.GetErrorDetail().GetMessage()))
	} else {
		// Envoy ACKs scopes without validating them if no listener uses them.
		listeners := &b.kinds[kind.Listeners]
		validated := s.kind != kind.Scopes || len(listeners.scopeSubscriptions(listeners.mayHave)) > 0
		for _, i := range t.items {
			b.accept(s, i, validated)
		}
		s.forget(t.removed)
	}
	if s.kind == kind.Listeners && t.scopesSubscribed {
		b.resendScopes(before, s.scopeSubscriptions(s.surelyHas))
	}
	return refused
}

// mayHave includes the resources of earlier streams, which a restarted Envoy has lost.
func (s *state) mayHave(name string) bool {
	_, sent := s.have[name]
	return sent || s.surelyHas(name)
}

// surelyHas reports whether Envoy has reported or accepted a resource on this stream.
func (s *state) surelyHas(name string) bool {
	hash, sent := s.have[name]
	_, claims := s.claimed[name]
	return claims || sent && hash != unknown
}

// scopeSubscriptions returns the scope subscriptions of the selected listeners.
func (s *state) scopeSubscriptions(selects func(name string) bool) map[string]struct{} {
	out := map[string]struct{}{}
	for n, e := range s.entries {
		if !selects(n) {
			continue
		}
		for _, u := range e.uses {
			out[u] = struct{}{}
		}
	}
	return out
}

// resendScopes resends all scopes if a listener has created a new scope subscription. Envoy sends its
// wildcard request only once, so that listener would otherwise never receive them.
func (b *Tracker) resendScopes(before, after map[string]struct{}) {
	maps.DeleteFunc(after, func(u string, _ struct{}) bool { _, ok := before[u]; return ok })
	if len(after) == 0 {
		return
	}
	for n := range b.kinds[kind.Scopes].entries {
		b.kinds[kind.Scopes].touch(n, true)
	}
}

// accept records an ACK for an item. The item becomes the live version only if Envoy validated it.
func (b *Tracker) accept(s *state, i item, validated bool) {
	delete(s.tainted, i.name)
	s.have[i.name] = absent
	if i.res != nil {
		s.have[i.name] = i.res.Hash
	}
	if _, asked := s.names[i.name]; s.kind.Named() && !asked {
		delete(s.have, i.name) // Envoy is not subscribed to this name
	}
	if e := s.entries[i.name]; e != nil && i.res != nil && validated {
		if e.live != nil && e.live.Hash != i.res.Hash {
			b.touched[resource.Name{TypeURL: s.kind.TypeURL(), Name: i.name}] = struct{}{} // the fallback version changed
		}
		e.accept(s.kind, i.res)
		b.syncRejections(s, i.name)
	}
	s.touch(i.name, false)
}

// forget records that Envoy has removed the named resources.
func (s *state) forget(names []string) {
	for _, n := range names {
		delete(s.have, n)
		delete(s.claimed, n)
		delete(s.tainted, n)
		s.touch(n, false)
	}
}

// handleNACK handles a NACK. It returns the rejected resources if it can identify them, and otherwise
// starts bisecting the batch.
func (b *Tracker) handleNACK(s *state, t *batch, detail string) []resource.Rejection {
	names := make([]string, 0, len(t.items))
	for _, i := range t.items {
		names = append(names, i.name)
	}
	for _, n := range t.removed { // assume that the removals failed until shown otherwise
		s.touch(n, false)
	}
	culprits := kind.ParseNACK(s.kind, names, detail)
	switch {
	case len(culprits) > 0: // Envoy applied the other resources
		var out []resource.Rejection
		for _, i := range t.items {
			if d, ok := culprits[i.name]; ok {
				out = append(out, b.rejectItem(s, i, d)...)
			} else {
				b.accept(s, i, true)
			}
		}
		s.forget(t.removed)
		return out
	case len(t.items) == 0:
		s.forget(t.removed)
		return nil
	case len(t.items) == 1:
		return b.rejectItem(s, t.items[0], detail)
	}
	for _, n := range names {
		if s.kind == kind.Scopes {
			s.tainted[n] = struct{}{}
		}
		if _, known := s.have[n]; s.kind == kind.Scopes || s.kind.Named() && known {
			s.have[n] = unknown // some may have been applied
		}
	}
	// Resend each half separately. A rejected half is split again, down to a single resource.
	m := len(names) / 2
	s.groups = append([][]string{names[:m:m], names[m:]}, s.groups...)
	return nil
}

// rejectItem records that Envoy rejected an item and still runs its previous version.
func (b *Tracker) rejectItem(s *state, i item, detail string) []resource.Rejection {
	e := s.entries[i.name]
	if i.res == nil { // a placeholder has no fallback
		s.have[i.name] = absent
		s.touch(i.name, false)
		return nil
	}
	if e == nil {
		s.touch(i.name, false)
		return nil
	}
	e.reject(i.res.Hash, detail)
	b.syncRejections(s, i.name)
	_, asked := s.names[i.name]
	s.touch(i.name, asked) // a warming cluster may still be waiting for a valid response
	return []resource.Rejection{{Name: resource.Name{TypeURL: s.kind.TypeURL(), Name: i.name}, Hash: i.res.Hash, Detail: detail}}
}

// send records the batch as in flight and builds its response.
func (b *Tracker) send(k kind.Kind, t *batch) *discoveryv3.DeltaDiscoveryResponse {
	b.nonce++
	t.nonce = strconv.FormatUint(b.nonce, 10)
	s := &b.kinds[k]
	s.inflight = append(s.inflight, t)
	out := &discoveryv3.DeltaDiscoveryResponse{TypeUrl: k.TypeURL(), Nonce: t.nonce, RemovedResources: t.removed}
	for _, i := range t.items {
		body, hash := kind.Empty(k, i.name), absent
		if i.res != nil {
			body, hash = i.res.Any(), i.res.Hash
			if _, ok := s.tainted[i.name]; ok {
				body.Value = kind.Mark(i.res.Payload, b.epoch+"-"+t.nonce)
			}
		}
		if body == nil {
			out.RemovedResources = append(out.RemovedResources, i.name)
			continue
		}
		out.Resources = append(out.Resources, &discoveryv3.Resource{
			Name: i.name, Resource: body, Version: b.epoch + version(hash),
		})
	}
	return out
}
