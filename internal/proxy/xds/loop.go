package xds

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/xds/delta"
	"aether.io/aether/internal/proxy/xds/kind"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

const (
	minPollDelay  = 5 * time.Millisecond // backoff between polls of Envoy's state
	maxPollDelay  = time.Second
	minRetryDelay = 50 * time.Millisecond // backoff for resending after a transient NACK
	maxRetryDelay = 30 * time.Second
	// replyTimeout is how long Envoy may take to ACK or NACK a response that warming cannot delay. The
	// stream is then closed, and Envoy reconnects with fresh protocol state.
	replyTimeout = time.Minute
	// paceInterval is how often delayed listeners are reconsidered.
	paceInterval = 2 * time.Second
	// maxPendingBytes limits the total size of the names reported as pending while Envoy is down, so that
	// the report to the controller fits in one message.
	maxPendingBytes = 256 << 10
	// bindTimeout is how long a newly configured Envoy gets to bind its ports. After that, a port that
	// silently fails to bind no longer delays readiness.
	bindTimeout = 5 * time.Second
)

// loop owns the protocol state. Only the loop's goroutine accesses its fields.
type loop struct {
	*Server
	tracker      *delta.Tracker
	store        *lastgood.Store // nil if persistence is off
	stream       *stream         // nil while Envoy is not connected
	disconnected bool            // Envoy disconnected and has not reconnected
	update       *pendingUpdate  // the uncommitted update, if any
	current      resource.Observed

	lastActivity time.Time // time of the last update or message from Envoy
	firstCommit  time.Time // time of the first commit on this stream; zero before it
	base         uint64    // tracker.ListenerReplies at the last commit

	polls         chan pollRequest // to the poller; capacity 1
	results       chan pollResult  // from the poller; capacity 1
	polling       bool             // a poll is in progress
	lastPoll      pollResult       // most recent result
	lastPollAt    uint64           // tracker.ListenerReplies when that poll started
	pollStartedAt uint64
	adminFailing  bool // the last admin request failed, which has been logged

	marker        marker
	markerFailing bool // like adminFailing

	pace             *time.Timer
	pacing, delaying bool // the timer runs; a delayed listener has been logged

	tick, repoll, retry                      *time.Timer
	ticking, repollScheduled, retryScheduled bool
	pollBackoff, retryBackoff                backoff.Backoff
}

func newLoop(s *Server, tracker *delta.Tracker, store *lastgood.Store) *loop {
	stopped := func() *time.Timer {
		t := time.NewTimer(time.Hour)
		t.Stop()
		return t
	}
	return &loop{
		Server: s, tracker: tracker, store: store,
		current: resource.Observed{Version: s.image.Version, Outcome: resource.Outcome{Refused: tracker.Rejected()}, Mesh: s.mesh.trust()},
		polls:   make(chan pollRequest, 1), results: make(chan pollResult, 1),
		tick: stopped(), repoll: stopped(), retry: stopped(), pace: stopped(),
		pollBackoff: backoff.Exact(minPollDelay, maxPollDelay), retryBackoff: backoff.Exact(minRetryDelay, maxRetryDelay),
	}
}

// run handles one event at a time until ctx is done.
func (l *loop) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case a := <-l.applies:
			l.lastActivity, l.update = l.cfg.Now(), a
			l.offerSecrets(a.update)
			l.tracker.Update(a.update)
			if l.disconnected {
				l.reportPending()
			}
		case st := <-l.opened:
			l.open(st)
		case st := <-l.closed:
			l.close(ctx, st)
		case m := <-l.inbox:
			l.request(ctx, m)
		case v := <-l.results:
			l.handlePoll(ctx, v)
		case <-l.repoll.C:
			l.repollScheduled = false
			l.startPoll()
		case <-l.retry.C:
			l.retryScheduled = false
			l.tracker.Retry()
		case <-l.pace.C:
			l.pacing = false
			l.tracker.Elapse(paceInterval, l.lastPoll.drain)
			if l.tracker.HasDelayed() {
				l.startPoll() // memory may have become free
			}
		case <-l.tick.C:
			l.ticking = false
			l.checkStalled(ctx)
		}
		l.advance(ctx)
	}
}

func (l *loop) open(st *stream) {
	if l.stream != nil {
		close(l.stream.aborted)
	}
	l.stream, l.disconnected, l.lastActivity = st, false, l.cfg.Now()
	l.firstCommit, l.current.Configured = time.Time{}, false // this may be a new, unconfigured Envoy
	l.current.EnvoyConnected, l.marker = true, markerUnknown
	l.met.connects.Inc()
	l.tracker.Open()
	l.startPoll()
}

func (l *loop) close(ctx context.Context, st *stream) {
	if st != l.stream {
		return
	}
	l.log.LogAttrs(ctx, slog.LevelInfo, "envoy disconnected")
	l.stream, l.disconnected = nil, true
	l.current.EnvoyConnected, l.current.Configured, l.current.Inherited = false, false, false
	l.tracker.Close()
	if l.update != nil {
		l.reportPending()
	}
	l.startPoll()
}

// reportPending completes the current Apply while Envoy is down. It reports all unacknowledged resources as
// pending and retains the update until Envoy reconnects.
func (l *loop) reportPending() {
	names, size := l.tracker.Unacknowledged(), 0
	for _, n := range names {
		size += len(n.TypeURL) + len(n.Name)
	}
	if size > maxPendingBytes {
		return // Apply blocks until Envoy reconnects
	}
	l.update.reply(resource.Outcome{Refused: l.tracker.Rejected(), Pending: names})
	l.tracker.Checkpoint()
}

func (l *loop) request(ctx context.Context, m fromEnvoy) {
	if m.stream != l.stream {
		return
	}
	l.lastActivity = l.cfg.Now()
	if m.req.GetNode() != nil && !m.stream.known { // Envoy may repeat the node in every request
		m.stream.known = true
		l.current.EnvoyVersion = envoyVersion(m.req.GetNode())
		l.log.LogAttrs(ctx, slog.LevelInfo, "envoy connected", slog.String(logkey.Version, l.current.EnvoyVersion))
	}
	l.log.LogAttrs(ctx, slog.LevelDebug, "received from envoy", slog.Any(logkey.Type, request{m.req}))
	if k, ok := kind.Of(m.req.GetTypeUrl()); ok && m.req.GetResponseNonce() != "" {
		result := "accepted"
		if m.req.GetErrorDetail() != nil {
			result = "refused"
		}
		l.met.answers.WithLabelValues(k.String(), result).Inc()
	}
	ahead := l.tracker.Ahead()
	for _, r := range l.tracker.Request(m.req) {
		if old := l.current.Refused; slices.Contains(old, r) {
			continue // a retry failed the same way; already logged
		}
		l.log.LogAttrs(ctx, slog.LevelWarn, "envoy rejected a resource",
			slog.String(logkey.Resource, r.Name.String()), slog.String(logkey.Reason, r.Detail))
	}
	if !ahead && l.tracker.Ahead() {
		l.log.LogAttrs(ctx, slog.LevelInfo, "envoy has a newer configuration than the last known good one, and keeps it until the next update")
	}
	l.addRequests(l.tracker.TakeRequests())
}

// advance sends the responses that are ready, commits a finished update and resets the timers.
func (l *loop) advance(ctx context.Context) {
	for _, r := range l.tracker.Next() {
		l.log.LogAttrs(ctx, slog.LevelDebug, "sent to envoy", slog.Any(logkey.Type, response{r}))
		select {
		case l.stream.outbox <- r:
		default: // unreachable: the outbox is larger than the limit on in-flight responses
			close(l.stream.aborted)
			l.close(ctx, l.stream)
			return
		}
	}
	settled := l.tracker.Settled()
	if settled {
		l.settle(ctx)
	}
	unfinished := !settled || l.update != nil || l.base != l.tracker.ListenerReplies()
	if l.stream != nil && unfinished && !l.ticking {
		l.ticking = true
		l.tick.Reset(l.cfg.WarmingTimeout)
	}
	switch waiting := l.tracker.HasRetryable(); {
	case !waiting:
		l.retryBackoff.Reset()
	case !l.retryScheduled:
		l.retryScheduled = true
		l.retry.Reset(l.retryBackoff.Next())
	}
	l.schedulePacing(ctx)
	l.followMarker()
	l.publish(settled)
}

// schedulePacing tells the tracker the time while Envoy holds replaced listeners.
func (l *loop) schedulePacing(ctx context.Context) {
	if l.tracker.IsPacing() && !l.pacing {
		l.pacing = true
		l.pace.Reset(paceInterval)
	}
	if l.tracker.HasDelayed() && !l.delaying {
		l.log.LogAttrs(ctx, slog.LevelInfo, "batching new TLS hosts until Envoy has room for another copy of their listener; a higher memory limit shortens the wait")
	}
	l.delaying = l.tracker.HasDelayed() || l.delaying && l.tracker.IsPacing() // one message for a series
}

// settle commits once a poll shows that the accepted listeners are serving, or the warming timeout has
// passed.
func (l *loop) settle(ctx context.Context) {
	if n := l.tracker.ListenerReplies(); n != l.base {
		if l.pollStartedAt != n {
			l.startPoll()
		}
		if (l.lastPollAt != n || !l.serving()) && !l.stalled() {
			return
		}
	}
	l.base = l.tracker.ListenerReplies()
	if l.update != nil || l.tracker.Uncommitted() || l.firstCommit.IsZero() {
		l.commit(ctx)
	}
	l.current.Configured = l.current.Configured || l.bound() || l.cfg.Now().Sub(l.firstCommit) >= bindTimeout
}

func (l *loop) commit(ctx context.Context) {
	rec := l.tracker.Commit()
	if l.update != nil {
		rec.Version, rec.Mark = l.update.update.Version, l.update.update.Mark.Clone()
	}
	if l.update == nil && !rec.IsZero() {
		rec.Version, rec.Mark = l.image.Version, l.image.Mark
	}
	if !rec.IsZero() {
		l.mu.Lock()
		l.retireSecrets(rec.Removed)
		l.image.Apply(rec)
		l.mu.Unlock()
	}
	if l.mesh.update(l.image, append(resource.NamesOf(rec.Resources...), rec.Removed...)) {
		l.current.Mesh = l.mesh.trust()
	}
	if l.firstCommit.IsZero() {
		l.firstCommit = l.cfg.Now()
	}
	l.current.Version = l.image.Version
	l.current.Configured = l.current.Configured || l.bound()
	l.publish(true)
	if l.update != nil {
		l.update.reply(l.current.Outcome)
		l.update = nil
	}
	if l.store == nil || rec.IsZero() {
		return
	}
	if err := l.store.Append(rec, l.image); err != nil {
		l.log.LogAttrs(ctx, slog.LevelError, "cannot persist the last known good configuration", slog.Any(logkey.Error, err))
	}
	l.met.lastGood.Set(float64(l.store.Size()))
}

// publish updates the observed state and metrics. The pending list is refreshed only when the tracker
// has settled.
func (l *loop) publish(settled bool) {
	l.current.Refused = l.tracker.Rejected()
	l.current.BoundPorts = l.lastPoll.bound
	if settled {
		p := append(l.tracker.Pending(), l.lastPoll.warming...)
		slices.SortFunc(p, resource.Name.Compare)
		l.current.Pending = slices.Compact(p)
	}
	connected := 0.0
	if l.current.EnvoyConnected {
		connected = 1
	}
	l.met.connected.Set(connected)
	l.met.refused.Set(float64(len(l.current.Refused)))
	l.met.pending.Set(float64(len(l.current.Pending)))
	l.met.setExpiry(l.current.Mesh.NotAfter)
	l.observe(l.current)
}

// stalled reports whether there has been no activity for Config.WarmingTimeout.
func (l *loop) stalled() bool { return l.cfg.Now().Sub(l.lastActivity) >= l.cfg.WarmingTimeout }

// checkStalled runs periodically while work is unfinished. It checks for warming clusters and resets an
// unresponsive stream.
func (l *loop) checkStalled(ctx context.Context) {
	if l.stream == nil || !l.stalled() {
		return
	}
	l.tracker.StopAwaitingScopes()
	clusters, others := l.tracker.Unanswered()
	if clusters {
		l.startPoll()
	}
	if others && l.cfg.Now().Sub(l.lastActivity) >= replyTimeout {
		l.log.LogAttrs(ctx, slog.LevelWarn, "envoy did not acknowledge a response in time; resetting the xDS stream")
		close(l.stream.aborted)
		l.close(ctx, l.stream)
	}
}

// startPoll starts a poll unless one is in progress.
func (l *loop) startPoll() {
	if l.polling {
		return
	}
	l.polling, l.pollStartedAt = true, l.tracker.ListenerReplies()
	request := pollRequest{
		ports: l.tracker.Ports(), alive: l.stream != nil, pacing: l.cfg.MemoryLimit > 0, clusters: !l.tracker.ClustersAnswered(),
		marker: l.dueMarkerCall(), stream: l.stream,
	}
	l.polls <- request // never blocks: capacity is 1 and no poll is outstanding
}

func (l *loop) handlePoll(ctx context.Context, v pollResult) {
	l.polling, l.lastPoll, l.lastPollAt = false, v, l.pollStartedAt
	if v.err != nil && !l.adminFailing {
		l.log.LogAttrs(ctx, slog.LevelWarn, "cannot read warming resources from Envoy's admin API", slog.Any(logkey.Error, v.err))
	}
	if v.portErr != nil {
		l.log.LogAttrs(ctx, slog.LevelWarn, "cannot determine which ports are bound", slog.Any(logkey.Error, v.portErr))
	}
	l.adminFailing = v.err != nil
	if v.heap > 0 {
		l.tracker.SetFreeHeap(l.cfg.HeapLimit - v.heap)
	}
	l.handleMarker(ctx, v)
	var clusters []string
	for _, n := range v.warming {
		if n.TypeURL == envoy.ClusterType {
			clusters = append(clusters, n.Name)
		}
	}
	if sent, _ := l.tracker.Unanswered(); sent && len(clusters) > 0 && l.stalled() {
		l.tracker.SetWarming(clusters)
	}
	if l.stream == nil && len(v.bound) == 0 || l.stream != nil && l.serving() && l.lastPollAt == l.tracker.ListenerReplies() && v.markerErr == nil {
		l.pollBackoff.Reset()
		return
	}
	if !l.repollScheduled {
		l.repollScheduled = true
		l.repoll.Reset(l.pollBackoff.Next())
	}
}

// serving reports whether the last poll found nothing warming and no unbound port.
func (l *loop) serving() bool {
	return len(l.lastPoll.warming) == 0 && (l.lastPoll.portErr != nil || len(l.lastPoll.bound) == len(l.lastPoll.request.ports))
}

// bound reports whether a poll after the latest listener change found no unbound port.
func (l *loop) bound() bool {
	return l.lastPoll.request.alive && l.lastPollAt == l.tracker.ListenerReplies() &&
		(l.lastPoll.portErr != nil || len(l.lastPoll.bound) == len(l.lastPoll.request.ports))
}
