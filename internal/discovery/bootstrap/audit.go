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

// auditCapacity is the number of entries in each of the audit log's two ring buffers.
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

// Events records BootstrapRejected Kubernetes Events.
type Events interface {
	// BootstrapRejected must not block. It is called at most once per minute for each principal and
	// reason, and at most 60 times per minute in total. e.Count is the number of aggregated
	// rejections.
	BootstrapRejected(principal string, e Entry)
}

// audit records request outcomes in a metric, the log and memory.
type audit struct {
	log    *slog.Logger
	events Events
	total  *prometheus.CounterVec

	mu       sync.Mutex // guards the fields below
	issued   ring
	rejected ring // separate, so that a flood of rejections cannot evict issuance records
	reports  aggregator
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
	principal := e.Identity
	if principal == "" {
		principal = "unknown (" + source + ")"
	}
	a.mu.Lock()
	toReport := 0
	if e.Result == Rejected {
		toReport = a.reports.admit(rejection{principal, e.Reason}, e.Time)
	}
	if e.Reason.floodable() {
		if toReport == 0 {
			a.mu.Unlock()
			return
		}
		e.Count = toReport
	}
	if e.Result == Issued {
		a.issued.add(e)
	} else {
		a.rejected.add(e)
	}
	a.mu.Unlock()
	a.write(ctx, e)
	if toReport > 0 && a.events != nil {
		e.Count = toReport
		a.events.BootstrapRejected(principal, e)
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
	if e.Result == Failed {
		a.log.LogAttrs(ctx, slog.LevelError, "bootstrap failed", attrs...)
		return
	}
	a.log.LogAttrs(ctx, slog.LevelWarn, "bootstrap rejected", attrs...)
}

// entries returns the stored audit records, oldest first.
func (a *audit) entries() []Entry {
	a.mu.Lock()
	out := append(a.issued.list(), a.rejected.list()...)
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
	principal string
	reason    Reason
}

// Rate limits for reporting rejections.
const (
	reportInterval = time.Minute
	maxReports     = 60 // per reportInterval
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
}

// admit counts a rejection. It returns the number of rejections with this key to report now, or 0 if
// the report is suppressed.
func (g *aggregator) admit(r rejection, now time.Time) int {
	if now.Sub(g.window) >= reportInterval {
		g.window, g.count = now, 0
		for k, t := range g.last { // drop entries older than the previous window
			if now.Sub(t.at) >= 2*reportInterval {
				delete(g.last, k)
			}
		}
	}
	t := g.last[r]
	switch {
	case t != nil && now.Sub(t.at) < reportInterval, g.count >= maxReports:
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
	return n
}
