package client

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/logkey"
)

// content tracks the resources received from the controller and their state in Envoy.
type content struct {
	holding  *snapshot.Store      // all received resources, including rejected ones
	mark     resource.Watermark   // highest watermark received
	rejected []resource.Rejection // trust bundles that the client itself rejected, sorted
	observed resource.Observed
	applying bool   // an Apply call is in progress
	awaited  string // latest applied version that is not yet live in Envoy, if any
}

// applied is the result of an Apply call.
type applied struct {
	from    *link
	snap    snapshot.Snapshot
	outcome resource.Outcome
	err     error
}

// restore resets the client's resource set to the Applier's.
func (v *supervisor) restore() {
	held := v.cfg.Applier.Held()
	v.holding = snapshot.NewStore(held.Resources)
	v.mark = held.Mark
	v.observed = v.cfg.Applier.Observed()
	v.updateTrust(v.cfg.Identity.RestorePushedRoots)
}

func (v *supervisor) refs() []snapshot.Ref {
	refs := make([]snapshot.Ref, 0, v.holding.Len())
	for r := range v.holding.All() {
		refs = append(refs, snapshot.Ref{Name: r.Name, Hash: r.Hash})
	}
	return refs
}

// currentRejections returns the rejections, by Envoy or the client, that match the current content of
// a resource.
func (v *supervisor) currentRejections() []resource.Rejection {
	all := slices.Concat(v.rejected, v.cfg.Applier.Held().Refused)
	return slices.DeleteFunc(all, func(r resource.Rejection) bool {
		held := v.holding.Get(r.Name)
		return held == nil || held.Hash != r.Hash
	})
}

// applyQueued passes the queued snapshot to the Applier, unless another is being applied or a stream
// handover is in progress. The Apply call runs to completion even if the stream ends, because later
// Subscribe messages already advertise its version.
func (v *supervisor) applyQueued(ctx context.Context) {
	s := v.current
	if s == nil || s.queued == nil || v.applying || (v.next != nil && v.next.subscribed) {
		return
	}
	snap := *s.queued
	s.queued = nil
	if v.holding.Len() == 0 { // the set may have been reset while the Applier still has resources
		snap.Full, snap.Removed = true, nil
	}
	delta, err := v.holding.Apply(snap.Update)
	if err != nil {
		v.cfg.Log.Error("snapshot failed verification; requesting a full snapshot", logkey.Endpoint, v.endpoint.String(), logkey.Error, err)
		v.holding = &snapshot.Store{}
		v.handleEnd(s, err)
		return
	}
	v.mark = highest(v.mark, snap.Mark)
	snap.Mark = v.mark
	if s.answered == nil || touchesTrust(delta) { // the first snapshot also confirms unchanged roots
		v.updateTrust(v.cfg.Identity.SetPushedRoots)
	}
	v.metrics.snapshot(v.cfg.Now())
	s.applying, v.applying = true, true
	v.running.Go(func() {
		outcome, err := v.cfg.Applier.Apply(ctx, snap.Update)
		v.results <- applied{from: s, snap: snap, outcome: outcome, err: err}
	})
}

// finishApply handles the result of an Apply call and sends the ACK or NACK.
func (v *supervisor) finishApply(r applied) {
	r.from.applying, v.applying = false, false
	if r.err != nil {
		v.cfg.Log.Error("local xDS server could not apply the snapshot", logkey.Version, r.snap.Version, logkey.Error, r.err)
		v.restore()
		if r.from == v.current {
			v.handleEnd(r.from, r.err)
		}
		return
	}
	if r.from == v.current {
		v.answer(r.from, snapshot.Response{Nonce: r.snap.Nonce, Version: r.snap.Version, Outcome: v.withClientRejections(r.outcome)})
	}
	v.awaited = r.snap.Version // not live yet if Envoy is disconnected
	v.observe()
}

// observe refreshes Envoy's state and sends a new ACK or NACK if the outcome has changed.
func (v *supervisor) observe() {
	v.observed = v.cfg.Applier.Observed()
	if v.awaited != "" && v.awaited == v.observed.Version {
		v.awaited = ""
		if v.cfg.OnLive != nil {
			v.cfg.OnLive(v.observed.Version)
		}
	}
	v.markDirty()
	s := v.current
	if s == nil || s.answered == nil || s.applying || v.observed.Version != s.answered.Version {
		return
	}
	now := v.withClientRejections(v.observed.Outcome)
	if slices.Equal(now.Pending, s.answered.Pending) && slices.Equal(now.Refused, s.answered.Refused) {
		return
	}
	v.answer(s, snapshot.Response{Nonce: s.answered.Nonce, Version: s.answered.Version, Outcome: now})
}

func (v *supervisor) answer(s *link, a snapshot.Response) {
	whole := a
	s.answered = &whole
	a.Refused = truncateDetails(a.Refused)
	s.sendAnswer(a)
}

// withClientRejections adds the client's own rejections to Envoy's outcome.
func (v *supervisor) withClientRejections(o resource.Outcome) resource.Outcome {
	o.Pending = slices.Clone(o.Pending)
	o.Refused = slices.Concat(o.Refused, v.rejected)
	slices.SortFunc(o.Refused, func(a, b resource.Rejection) int { return a.Compare(b.Name) })
	return o
}

// maxDetail is the maximum length in bytes of the error detail for one rejected resource.
const maxDetail = 2 << 10

// truncateDetails limits the individual and total size of error details, so that the NACK fits in one
// message.
func truncateDetails(refused []resource.Rejection) []resource.Rejection {
	out := slices.Clone(refused)
	for i := range out {
		limit := min(maxDetail, discovery.MaxMessage/2/len(out))
		detail := out[i].Detail
		out[i].Detail = strings.ToValidUTF8(detail[:min(len(detail), limit)], "")
	}
	return out
}

// trustBundleType is the type URL of the CA certificates used to verify the controller. This resource
// is consumed by the client, not by Envoy.
const trustBundleType = resource.OwnTypePrefix + "discovery.v1.TrustBundle"

func touchesTrust(d resource.Delta) bool {
	return slices.ContainsFunc(d.Changed, func(r *resource.Resource) bool { return r.TypeURL == trustBundleType }) ||
		slices.ContainsFunc(d.Removed, func(n resource.Name) bool { return n.TypeURL == trustBundleType })
}

// updateTrust passes the received CA certificates to set. If a bundle cannot be
// parsed, it is rejected and the previous certificates stay in use.
func (v *supervisor) updateTrust(set func(svid.Bundle)) {
	if v.cfg.IgnoreTrust {
		return
	}
	v.rejected = nil
	var all svid.Bundle
	for r := range v.holding.All() {
		if r.TypeURL != trustBundleType {
			continue
		}
		roots, err := parseTrust(r.Payload)
		if err != nil {
			v.rejected = append(v.rejected, resource.Rejection{Name: r.Name, Hash: r.Hash, Detail: err.Error()})
			continue
		}
		all = all.With(roots...)
	}
	if len(v.rejected) == 0 {
		set(all)
	}
}

func parseTrust(payload []byte) ([]*x509.Certificate, error) {
	var m discoveryv1.TrustBundle
	if err := proto.Unmarshal(payload, &m); err != nil {
		return nil, fmt.Errorf("parse trust bundle: %w", err)
	}
	roots := make([]*x509.Certificate, 0, len(m.GetRootsDer()))
	for i, der := range m.GetRootsDer() {
		root, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("parse CA certificate %d of the trust bundle: %w", i, err)
		}
		roots = append(roots, root)
	}
	return roots, nil
}

// highest returns the watermark with the higher epoch or, for equal epochs, the maximum position of
// each source type.
func highest(a, b resource.Watermark) resource.Watermark {
	switch {
	case a.Epoch > b.Epoch:
		return a
	case a.Epoch < b.Epoch:
		return b
	}
	out := a.Clone()
	if out.Positions == nil {
		return b
	}
	for t, p := range b.Positions {
		out.Positions[t] = max(out.Positions[t], p)
	}
	return out
}
