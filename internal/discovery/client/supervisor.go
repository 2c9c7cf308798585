package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

// supervisor is the client's state machine. Only the goroutine in Client.Run uses it.
//
// There are at most two sessions: current, which the controller has accepted, and next, which is being
// established. Once next has subscribed, snapshots from current are queued, because the controller
// computes the delta for next from the version in its Subscribe message. If next fails, current
// resumes.
type supervisor struct {
	*Client
	content

	events  chan event   // unbuffered; a sender gives up when its session is dropped
	results chan applied // capacity 1, for the single Apply call in progress
	running sync.WaitGroup

	current *link
	next    *link

	failures   backoff.Backoff
	lastFailed time.Time
	retryAt    time.Time // earliest time to open a new session
	loggedKind string    // dial.Kind of the last logged failure; empty after a success
	streamErr  error     // why there is no stream; nil while connected
	opened     int       // number of sessions opened
	skew       *skew     // nil unless the wire version differs
	// unverified holds the credentials of the last session if its TLS handshake failed, and is nil otherwise.
	unverified *identity.Credentials
}

// link is a session together with the supervisor's state for it.
type link struct {
	*session
	svid        *identity.SVID
	credentials identity.Credentials // as of the start of the session
	stop        context.CancelFunc

	subscribed   bool
	leaving      bool               // the controller has sent Goodbye
	accepted     bool               // the controller has sent a message
	healthySince time.Time          // when it, or the first of the sessions that it took over from, became current
	deadline     time.Time          // deadline for the controller's first message
	queued       *snapshot.Snapshot // snapshot waiting to be applied
	applying     bool               // its snapshot is being applied
	answered     *snapshot.Response // last ACK or NACK sent
	dirty        bool               // the status may have changed since the last report
	reported     *discoveryv1.NodeStatus
	reportedAt   time.Time
}

// event is a session event together with its sender.
type event struct {
	from    *link
	payload sessionEvent
}

var (
	errSilent  = errors.New("timed out waiting for the controller's first message")
	errTooFast = fmt.Errorf("%w: received a snapshot before the previous one was acknowledged", discovery.ErrProtocol)
)

// skew tracks a wire version mismatch. No new stream is opened while it lasts.
type skew struct {
	sequence uint64    // sequence number of the latest SVID that did not resolve the mismatch
	renewAt  time.Time // when to bootstrap again to check the controller's wire version
}

func newSupervisor(c *Client) *supervisor {
	v := &supervisor{Client: c, events: make(chan event), results: make(chan applied, 1)}
	v.restore()
	return v
}

// step handles timeouts, reconnects, applies a queued snapshot and reports status, as needed.
func (v *supervisor) step(ctx context.Context) {
	now := time.Now()
	for _, s := range []*link{v.next, v.current} {
		if s != nil && !s.accepted && !now.Before(s.deadline) {
			v.handleEnd(s, errSilent)
		}
	}
	v.checkSkew(now)
	if v.unverified != nil && *v.unverified != v.cfg.Identity.Credentials() {
		v.unverified, v.retryAt = nil, now
	}
	if v.current == nil && !v.cfg.IgnoreTrust {
		v.cfg.Identity.StreamEnded()
	}
	if v.needsSession() && !now.Before(v.retryAt) {
		v.open(ctx, now)
	}
	v.applyQueued(ctx)
	v.publish()
	v.report(now)
}

// nextWakeup returns the time until the next timer-driven action.
func (v *supervisor) nextWakeup() time.Duration {
	now := time.Now()
	until := time.Hour
	at := func(t time.Time) { until = min(until, t.Sub(now)) }
	if v.needsSession() {
		at(v.retryAt)
	}
	for _, s := range []*link{v.next, v.current} {
		if s != nil && !s.accepted {
			at(s.deadline)
		}
	}
	if v.skew != nil {
		at(v.skew.renewAt)
	}
	if due, ok := v.reportDue(); ok {
		at(due)
	}
	if id := v.cfg.Identity.Current(); id != nil && !id.ExpiredAt(v.cfg.Now()) {
		until = min(until, id.NotAfter().Sub(v.cfg.Now())+time.Millisecond) // expiry changes the health state
	}
	return max(until, 0)
}

// needsSession reports whether a session should be opened as soon as the backoff allows.
func (v *supervisor) needsSession() bool {
	id := v.cfg.Identity.Current()
	if v.next != nil || v.skew != nil || id == nil || id.ExpiredAt(v.cfg.Now()) {
		return false
	}
	return v.current == nil || v.current.leaving || v.current.svid.Sequence() < id.Sequence()
}

func (v *supervisor) open(ctx context.Context, now time.Time) {
	ctx, stop := context.WithCancel(ctx)
	credentials := v.cfg.Identity.Credentials()
	id := v.cfg.Identity.Current()
	config := v.cfg.Identity.ClientTLS(id)
	if !v.cfg.ServerID.IsZero() {
		config = v.cfg.Identity.ClientTLSFor(id, v.cfg.ServerID)
	}
	s := &link{
		session: newSession(v.endpoint, config, v.cfg.Calls),
		svid:    id, credentials: credentials, stop: stop, deadline: now.Add(v.cfg.FirstMessage),
	}
	v.next, v.unverified = s, nil
	if v.opened++; v.opened > 1 {
		v.metrics.reconnects.Inc()
	}
	emit := func(payload sessionEvent) bool {
		select {
		case v.events <- event{from: s, payload: payload}:
			return true
		case <-ctx.Done(): // the session was dropped or the client is stopping
			return false
		}
	}
	v.running.Go(func() {
		defer stop()
		s.run(ctx, emit)
	})
}

// handle processes one session event.
func (v *supervisor) handle(e event) {
	s := e.from
	if s != v.current && s != v.next {
		return // the session was already dropped
	}
	switch payload := e.payload.(type) {
	case connectedEvent:
		s.subscribed = true
		s.sendSubscribe(v.subscribe())
	case acceptedEvent:
		s.accepted = true
		if s == v.next {
			v.promote()
		}
	case snapshotEvent:
		if s.queued != nil || s.applying {
			v.handleEnd(s, errTooFast)
			return
		}
		s.queued = &payload.snap
	case inventoryEvent:
		s.sendInventory(v.refs())
	case renewEvent:
		v.cfg.Log.Info("controller requested SVID renewal", logkey.Reason, payload.reason)
		v.cfg.Identity.Renew()
	case goodbyeEvent:
		v.cfg.Log.Info("controller requested a reconnect", logkey.Reason, payload.reason, logkey.Wait, payload.after)
		v.handleGoodbye(s, payload.after)
	case endedEvent:
		v.handleEnd(s, payload.err)
	}
}

// promote makes the next session the current one. It is called when the controller accepts the next
// session or closes the current one in its favor.
func (v *supervisor) promote() {
	s := v.next
	s.healthySince = time.Now()
	if v.current != nil {
		s.healthySince = v.current.healthySince // otherwise frequent renewals would keep the backoff from resetting
		v.drop(v.current)
	}
	v.current, v.next = s, nil
	s.dirty = true
	v.loggedKind, v.streamErr = "", nil
	v.cfg.Log.Info("stream established", logkey.Endpoint, v.endpoint.String(), logkey.Serial, s.svid.Serial(), logkey.Scope, v.cfg.Scope.String())
}

// handleGoodbye schedules a reconnect. The session stays in use until it ends or is replaced.
func (v *supervisor) handleGoodbye(s *link, after time.Duration) {
	after = min(after, maxGoodbyeDelay)
	now := time.Now()
	if s.leaving {
		return
	}
	s.leaving = true
	if !v.resetBackoffIfHealthy(now) { // back off, so that repeated Goodbye messages cannot cause a tight loop
		after = max(after, v.failures.Next())
	}
	v.lastFailed = now
	v.retryAt = now.Add(after)
}

const maxGoodbyeDelay = 10 * time.Minute

// resetBackoffIfHealthy resets the backoff and returns true if the stream has been healthy for long
// enough.
func (v *supervisor) resetBackoffIfHealthy(now time.Time) bool {
	s := v.current
	if s == nil || now.Sub(s.healthySince) < v.cfg.HealthyAfter || now.Sub(v.lastFailed) < v.cfg.HealthyAfter {
		return false
	}
	v.failures.Reset()
	return true
}

// drop stops a session and removes it from the supervisor.
func (v *supervisor) drop(s *link) {
	s.stop()
	switch s {
	case v.current:
		v.current = nil
	case v.next:
		v.next = nil
	}
}

// handleEnd drops a session that has ended or failed, and schedules the next attempt.
func (v *supervisor) handleEnd(s *link, err error) {
	now := time.Now()
	wasCurrent := s == v.current
	if wasCurrent {
		v.resetBackoffIfHealthy(now)
	}
	if wasCurrent && v.next != nil && v.next.subscribed {
		v.promote() // the next session superseded this one
		return
	}
	v.drop(s)
	if v.current == nil {
		v.streamErr = err
	}
	if wasCurrent && (s.leaving || v.next != nil) {
		return // announced by Goodbye, or a replacement is already connecting
	}
	v.lastFailed = now
	decision := decideRetry(err, &v.failures)
	v.retryAt = now.Add(decision.wait)
	if errors.Is(err, dial.ErrHandshake) || errors.Is(err, dial.ErrRejected) {
		v.unverified = &s.credentials
	}
	if decision.renew {
		v.cfg.Identity.Renew()
	}
	if decision.skew {
		v.startSkew(s, err, now)
		return
	}
	log := v.cfg.Log.Debug // for repeats of the same failure
	if kind := dial.Kind(err); kind != v.loggedKind {
		v.loggedKind = kind
		log = v.cfg.Log.Warn
		if decision.bug && v.cfg.Scope != scope.Trust() { // older controllers do not know that scope
			log = v.cfg.Log.Error
		}
	}
	log(v.noStreamMessage(), logkey.Endpoint, v.endpoint.String(), logkey.Error, err, logkey.Wait, decision.wait)
}

func (v *supervisor) noStreamMessage() string {
	if v.cfg.Scope == scope.Registry() {
		return "no stream to the registrar"
	}
	return "no stream to the controller"
}

func (v *supervisor) startSkew(s *link, err error, now time.Time) {
	v.skew = &skew{sequence: s.svid.Sequence(), renewAt: now.Add(backoff.Spread(v.cfg.SkewRenew, 0.1))}
	v.cfg.Log.Error("wire version differs from the controller's; not reconnecting until a bootstrap response shows a matching version",
		logkey.Endpoint, v.endpoint.String(), logkey.Code, "FAILED_PRECONDITION", logkey.Error, err,
		logkey.WireVersion, v.cfg.WireVersion, logkey.ServerWireVersion, s.svid.ServerWireVersion())
}

// checkSkew clears the wire version mismatch once a bootstrap response shows a matching version. Until
// then, it periodically renews the SVID to get a new response.
func (v *supervisor) checkSkew(now time.Time) {
	if v.skew == nil {
		return
	}
	next := now.Add(backoff.Spread(v.cfg.SkewRenew, 0.1))
	if id := v.cfg.Identity.Current(); id != nil && id.Sequence() > v.skew.sequence {
		if id.ServerWireVersion() == v.cfg.WireVersion {
			v.cfg.Log.Info("wire version matches again", logkey.WireVersion, v.cfg.WireVersion)
			v.skew, v.retryAt, v.loggedKind = nil, time.Time{}, ""
			v.failures.Reset()
			return
		}
		v.skew.sequence, v.skew.renewAt = id.Sequence(), next
	}
	if !now.Before(v.skew.renewAt) {
		v.skew.renewAt = next
		v.cfg.Identity.Renew()
	}
}

// subscribe builds the Subscribe message from the proxy's identity and current resources.
func (v *supervisor) subscribe() *discoveryv1.Subscribe {
	return &discoveryv1.Subscribe{
		NodeId:       v.cfg.NodeID,
		WireVersion:  v.cfg.WireVersion,
		Scope:        discovery.ScopeToProto(v.cfg.Scope),
		HaveVersion:  v.holding.Version(),
		Refused:      discovery.RefusedToProto(v.currentRejections()),
		Watermark:    discovery.MarkToProto(v.mark),
		Build:        &discoveryv1.BuildInfo{Version: v.cfg.BuildVersion, Revision: v.cfg.BuildRevision},
		EnvoyVersion: v.observed.EnvoyVersion,
	}
}
