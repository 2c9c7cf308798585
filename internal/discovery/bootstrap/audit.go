package bootstrap

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/process/logkey"
)

// auditCapacity is the number of entries in each of the audit log's three ring buffers.
const auditCapacity = 512

// Result is the outcome of a bootstrap request.
type Result string

// Outcomes of a bootstrap request.
const (
	Issued   Result = "issued"
	Rejected Result = "refused" // client error
	Failed   Result = "failed"  // server error
)

// Entry is an audit record. It never contains a token, a CSR or a key.
type Entry struct {
	Time     time.Time `json:"time"`
	Result   Result    `json:"result"`
	Reason   Reason    `json:"reason,omitempty"`
	Error    string    `json:"error,omitempty"`
	Count    int       `json:"count"` // number of requests aggregated in this entry, at least 1
	Addr     string    `json:"addr"`
	Identity string    `json:"identity,omitempty"` // empty if the caller was not authenticated
	Pod      string    `json:"pod,omitempty"`
	PodUID   string    `json:"podUID,omitempty"`
	Node     string    `json:"node,omitempty"`
	Serial   string    `json:"serial,omitempty"`
	NotAfter time.Time `json:"notAfter,omitzero"`
	KeyID    string    `json:"keyID,omitempty"`

	// The SPIFFE ID and pod that a rejected token names. Any caller can forge them.
	ClaimedIdentity string `json:"claimedIdentity,omitempty"`
	ClaimedPod      string `json:"claimedPod,omitempty"`
}

// principal describes the caller for an operator. source is its address without the port.
func (e Entry) principal(source string) string {
	switch {
	case e.Identity != "" && e.Pod != "":
		return e.Identity + " (pod " + e.Pod + ")"
	case e.Identity != "":
		return e.Identity
	case e.ClaimedPod != "":
		return "unverified " + e.ClaimedIdentity + " (pod " + e.ClaimedPod + ", " + source + ")"
	case e.ClaimedIdentity != "":
		return "unverified " + e.ClaimedIdentity + " (" + source + ")"
	}
	return "unknown (" + source + ")"
}

// Events records BootstrapRejected Kubernetes Events.
type Events interface {
	// BootstrapRejected must not block. It is called at most once per minute for each reason and
	// caller, which is a verified identity or else an address. Of at most 60 calls per minute, at
	// most 30 are for unverified callers. e.Count is the number of aggregated rejections.
	BootstrapRejected(principal string, e Entry)
}

// audit records request outcomes in a metric, the log and memory.
type audit struct {
	log    *slog.Logger
	events Events
	total  *prometheus.CounterVec

	// A flood of rejections cannot evict issuances, and unverified callers cannot evict verified ones.
	mu                           sync.Mutex // guards the fields below
	issued, verified, unverified ring
	reports                      aggregator
}

func newAudit(log *slog.Logger, events Events, reg prometheus.Registerer) (*audit, error) {
	a := &audit{
		log: log, events: events, reports: aggregator{last: map[rejection]*lastReport{}},
		total: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "coxswain_discovery_bootstrap_total", Help: "Bootstrap requests by result and reason.",
		}, []string{"result", "reason"}),
	}
	if reg != nil {
		if err := reg.Register(a.total); err != nil {
			return nil, fmt.Errorf("register bootstrap metrics: %w", err)
		}
	}
	return a, nil
}

// record records the outcome of one request. source is the client address without the port.
func (a *audit) record(ctx context.Context, source string, e Entry) {
	a.total.WithLabelValues(string(e.Result), e.Reason.label()).Inc()
	e.Count = 1
	// Claims are not part of the key, because a caller could change them with each request.
	key := rejection{principal: cmp.Or(e.Identity, source), reason: e.Reason, verified: e.Identity != ""}
	a.mu.Lock()
	toReport := 0
	if e.Result == Rejected {
		toReport = a.reports.admit(key, e.Time)
	}
	if e.Reason.floodable() {
		if toReport == 0 {
			a.mu.Unlock()
			return
		}
		e.Count = toReport
	}
	switch {
	case e.Result == Issued:
		a.issued.add(e)
	case key.verified:
		a.verified.add(e)
	default:
		a.unverified.add(e)
	}
	a.mu.Unlock()
	a.write(ctx, e)
	if toReport > 0 && a.events != nil {
		e.Count = toReport
		a.events.BootstrapRejected(e.principal(source), e)
	}
}

func (a *audit) write(ctx context.Context, e Entry) {
	attrs := []slog.Attr{
		slog.String(logkey.Addr, e.Addr), slog.String(logkey.Identity, e.Identity), slog.String(logkey.Pod, e.Pod),
		slog.String(logkey.PodUID, e.PodUID), slog.String(logkey.Node, e.Node),
	}
	if e.Result == Issued {
		a.log.LogAttrs(ctx, slog.LevelInfo, "SVID issued", append(attrs,
			slog.String(logkey.Serial, e.Serial), slog.Time(logkey.NotAfter, e.NotAfter), slog.String(logkey.KeyID, e.KeyID))...)
		return
	}
	attrs = append(attrs, slog.String(logkey.Reason, string(e.Reason)),
		slog.String(logkey.Error, e.Error), slog.Int(logkey.Count, e.Count))
	if e.ClaimedIdentity != "" {
		attrs = append(attrs, slog.String(logkey.ClaimedIdentity, e.ClaimedIdentity), slog.String(logkey.ClaimedPod, e.ClaimedPod))
	}
	if e.Result == Failed {
		a.log.LogAttrs(ctx, slog.LevelError, "bootstrap failed", attrs...)
		return
	}
	a.log.LogAttrs(ctx, slog.LevelWarn, "bootstrap rejected", attrs...)
}

// entries returns the stored audit records, oldest first.
func (a *audit) entries() []Entry {
	a.mu.Lock()
	out := slices.Concat(a.issued.list(), a.verified.list(), a.unverified.list())
	a.mu.Unlock()
	slices.SortStableFunc(out, func(x, y Entry) int { return cmp.Compare(x.Time.UnixNano(), y.Time.UnixNano()) })
	return out
}

// ring is a ring buffer of the last auditCapacity entries.
type ring struct {
	entries []Entry
	next    int // index of the oldest entry, which is overwritten next once the buffer is full
}

func (r *ring) add(e Entry) {
	if len(r.entries) < auditCapacity {
		r.entries = append(r.entries, e)
		return
	}
	r.entries[r.next] = e
	r.next = (r.next + 1) % auditCapacity
}

func (r *ring) list() []Entry { return append(slices.Clone(r.entries[r.next:]), r.entries[:r.next]...) }

// rejection is the key by which rejected requests are aggregated.
type rejection struct {
	principal string // the SPIFFE ID if verified, otherwise the source address
	reason    Reason
	verified  bool
}

// Rate limits for reporting rejections.
const (
	reportInterval = time.Minute
	maxReports     = 60 // per reportInterval
	maxUnverified  = 30 // the share of maxReports that unverified callers can use
)

type lastReport struct {
	at         time.Time
	suppressed int // rejections suppressed since the last report
}

// aggregator rate-limits reports of rejections. It tracks only keys that were reported within the last
// three windows, so it never holds more than 3*maxReports entries.
type aggregator struct {
	last   map[rejection]*lastReport
	window time.Time // start of the current one-minute window
	count  int       // reports made in the current window

	unverified int // the part of count that is for unverified callers
}

// admit counts a rejection. It returns the number of rejections with this key to report now, or 0 if
// the report is suppressed.
func (g *aggregator) admit(r rejection, now time.Time) int {
	if now.Sub(g.window) >= reportInterval {
		g.window, g.count, g.unverified = now, 0, 0
		for k, t := range g.last { // drop entries older than the previous window
			if now.Sub(t.at) >= 2*reportInterval {
				delete(g.last, k)
			}
		}
	}
	t := g.last[r]
	switch {
	case t != nil && now.Sub(t.at) < reportInterval, g.count >= maxReports, !r.verified && g.unverified >= maxUnverified:
		if t != nil {
			t.suppressed++
		}
		return 0
	case t == nil:
		t = &lastReport{}
		g.last[r] = t
	}
	n := t.suppressed + 1
	t.at, t.suppressed = now, 0
	g.count++
	if !r.verified {
		g.unverified++
	}
	return n
}
