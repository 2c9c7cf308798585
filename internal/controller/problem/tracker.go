// Package problem tracks what is currently wrong with the manifests and with the controller.
// Components report through the Set methods of a [Tracker]. The admin API lists the open problems,
// and the journal records when they appear and when they are resolved.
package problem

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/source"
)

// maxNamed limits how many documents or proxies one message names.
const maxNamed = 5

// category groups problems. They are listed in this order.
type category int

const (
	caFault category = iota
	caRotation
	releaseOverlap
	leaderLease
	ownershipLeases
	newerProxies
	trustConflict
	denials
	collector
	limitStore
	persistence
	manifests
)

// topic identifies a set of problems that are replaced together.
type topic struct {
	category category
	object   string // set in categories that track objects separately
}

// Config configures a Tracker.
type Config struct {
	Directory        string // manifest directory; empty in a cluster
	ReleaseNamespace string
	Journal          *journal.Journal // required
	Log              *slog.Logger     // required
}

// Tracker holds the open problems. It is safe for concurrent use. It logs problems with manifests,
// persistence and trust bundles; the reporting component logs all others.
type Tracker struct {
	c Config

	mu   sync.Mutex
	open map[topic][]source.Problem // exactly one problem per topic, except for manifests
}

// New returns a Tracker with no problems.
func New(c Config) *Tracker { return &Tracker{c: c, open: map[topic][]source.Problem{}} }

// List returns the open problems, the controller's own first. The result is never nil.
func (t *Tracker) List() []source.Problem {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := []source.Problem{}
	for _, k := range t.topics() {
		out = append(out, t.open[k]...)
	}
	return out
}

// topics returns the open topics in listing order. The caller holds mu.
func (t *Tracker) topics() []topic {
	return slices.SortedFunc(maps.Keys(t.open), func(a, b topic) int {
		return cmp.Or(cmp.Compare(a.category, b.category), cmp.Compare(a.object, b.object))
	})
}

// report opens a new problem and records it in the journal. The caller holds mu.
func (t *Tracker) report(k topic, p source.Problem) {
	p.Since = time.Now()
	t.open[k] = []source.Problem{p}
	t.c.Journal.Add(p.Since, journal.Problem, p.String(), p)
}

// update is like report, but if the problem is already open it keeps the start time and skips the
// journal. The caller holds mu.
func (t *Tracker) update(k topic, p source.Problem) {
	old, ok := t.open[k]
	if !ok {
		t.report(k, p)
		return
	}
	p.Since = old[0].Since
	t.open[k] = []source.Problem{p}
}

// resolve closes a problem, if it is open, and records message in the journal. The caller holds mu.
func (t *Tracker) resolve(k topic, kind journal.Kind, message string) {
	if _, ok := t.open[k]; ok {
		delete(t.open, k)
		t.c.Journal.Add(time.Now(), kind, message, nil)
	}
}
