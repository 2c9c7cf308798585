package problem

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/source"
)

const (
	// lintDelay lets a change reach the proxies before the linter competes for the CPU.
	lintDelay = 250 * time.Millisecond
	// lintRest is the pause after a background pass, as a multiple of its duration.
	lintRest = 50
)

// Entry is a problem as the admin API lists it.
type Entry struct {
	source.Problem
	Code    code.ID  `json:"code,omitempty"`    // set for the analyzer's warnings
	Affects []string `json:"affects,omitempty"` // the served objects on which Object has no effect
}

// LinterConfig configures a Linter.
type LinterConfig struct {
	Analysis analyze.Config
	Journal  *journal.Journal // required
	Log      *slog.Logger     // required
}

// Linter keeps the analyzer's warnings up to date. The source only hands it changes, and never waits
// for an analysis. It is safe for concurrent use.
type Linter struct {
	c    LinterConfig
	wake run.Signal

	listing  sync.Mutex // held during an analysis, and acquired before mu
	warnings []Entry

	mu      sync.Mutex // guards the fields below
	objects map[object.Key]object.Object
	foreign map[string][]*foreign.Object // by file
	stale   bool

	candidates int // the objects that can cause a warning
}

// NewLinter returns a Linter without objects.
func NewLinter(c LinterConfig) *Linter {
	return &Linter{c: c, wake: run.NewSignal(), objects: map[object.Key]object.Object{}, foreign: map[string][]*foreign.Object{}}
}

// Observe applies changes to the supported objects.
func (l *Linter) Observe(changes []object.Change) {
	l.update(func() {
		for _, c := range changes {
			l.countCandidate(c)
			if l.objects[c.Key] = c.Object; c.Object == nil {
				delete(l.objects, c.Key)
			}
		}
	})
}

// countCandidate updates candidates for a change that is about to be applied. The caller holds mu.
func (l *Linter) countCandidate(c object.Change) {
	if analyze.MayWarn(l.objects[c.Key]) {
		l.candidates--
	}
	if analyze.MayWarn(c.Object) {
		l.candidates++
	}
}

// SetForeign replaces the foreign objects of a file.
func (l *Linter) SetForeign(file string, objects []*foreign.Object) {
	l.update(func() {
		if l.foreign[file] = objects; len(objects) == 0 {
			delete(l.foreign, file)
		}
	})
}

func (l *Linter) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	l.stale = true
	l.wake.Send()
}

// Run records new and resolved warnings in the journal until ctx is done.
func (l *Linter) Run(ctx context.Context) error {
	var rested time.Time
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-l.wake:
		}
		if err := run.Sleep(ctx, max(lintDelay, time.Until(rested))); err != nil {
			return err
		}
		start := time.Now()
		l.List()
		rested = time.Now().Add(lintRest * time.Since(start))
	}
}

// List returns the warnings for all changes so far. The caller must not modify the result.
func (l *Linter) List() []Entry {
	l.listing.Lock()
	defer l.listing.Unlock()
	if documents, changed := l.snapshot(); changed {
		l.replace(analyze.Warnings(l.c.Analysis, documents))
	}
	return l.warnings
}

// snapshot returns the objects to analyze, if any changed since the last call. It returns none if no object
// can cause a warning, because an analysis reads every route.
func (l *Linter) snapshot() (documents []analyze.Document, changed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.stale {
		return nil, false
	}
	l.stale = false
	if len(l.foreign) == 0 && l.candidates == 0 {
		return nil, true
	}
	documents = make([]analyze.Document, 0, len(l.objects)+len(l.foreign))
	for k, o := range l.objects {
		documents = append(documents, analyze.Document{Key: k, Object: o})
	}
	for file, objects := range l.foreign {
		for _, o := range objects {
			documents = append(documents, analyze.Document{File: file, Foreign: o})
		}
	}
	return documents, true
}

// replace sets the warnings and reports the differences. The caller holds listing.
func (l *Linter) replace(findings []analyze.Finding) {
	previous, since, now := l.warnings, map[string]time.Time{}, time.Now()
	for _, e := range previous {
		since[e.String()] = e.Since
	}
	l.warnings = nil
	open := map[string]bool{} // by object
	for _, f := range findings {
		e := Entry{
			Problem: source.Problem{Severity: source.Warning, File: f.File, Object: f.Object, Path: f.Path, Message: f.Message},
			Code:    f.Code, Affects: f.Affects,
		}
		if e.Since = since[e.String()]; e.Since.IsZero() {
			e.Since = now
			l.c.Journal.Add(now, journal.Problem, e.String(), e)
			l.c.Log.Warn("configuration has no effect", logkey.File, e.File, logkey.Object, e.Object, logkey.Path, e.Path, logkey.Reason, e.Message)
		}
		l.warnings, open[e.Object] = append(l.warnings, e), true
	}
	for _, e := range previous {
		if !open[e.Object] {
			l.c.Journal.Add(now, journal.Resolved, e.Object+": "+e.Path+": warning resolved", nil)
		}
	}
}
