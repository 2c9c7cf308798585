// Package feed receives one discovery scope for the agent. A Feed is the Applier of a discovery client.
// It hands each snapshot to one consumer, and persists it.
//
// A Feed acknowledges a snapshot once it is consumed, unless Config.AwaitEnvoy is set. It then answers
// with Envoy's verdict, which the consumer supplies through Report.
package feed

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

// Config configures a Feed.
type Config struct {
	Dir        string // dedicated directory for the persisted resources
	AwaitEnvoy bool   // Apply waits for Envoy's verdict
	Wake       func() // called when there is a snapshot to Consume; must not block
	Log        *slog.Logger
}

// Feed holds the resources of one scope. It is safe for concurrent use.
type Feed struct {
	c        Config
	observed run.Signal // returned by Observe
	progress run.Signal // wakes Apply

	mu      sync.Mutex // guards the fields below
	store   *lastgood.Store
	image   *lastgood.Image  // Refused and Fallback describe the records that the consumer rejected
	queued  *resource.Update // the snapshot of the Apply in progress, until it is consumed
	at      Position
	verdict verdict
}

// Position is how far the consumer has read.
type Position struct {
	Revision uint64 // counts consumed snapshots, including a restored one
	Live     bool   // one of them came from the server
}

// Open restores the persisted resources. Call Close when the Feed is no longer in use.
func Open(c Config) (*Feed, error) {
	store, image, lost, err := lastgood.Open(c.Dir)
	if err != nil {
		return nil, fmt.Errorf("restore %s: %w", c.Dir, err)
	}
	store.Compress = true
	if lost > 0 {
		c.Log.Warn("discarded damaged data at the end of the last known good configuration file", logkey.Count, lost, logkey.Path, c.Dir)
	}
	return &Feed{
		c: c, observed: run.NewSignal(), progress: run.NewSignal(), store: store, image: image,
		verdict: verdict{unanswered: map[resource.Name]uint64{}},
	}, nil
}

// Close closes the file of persisted resources.
func (f *Feed) Close() error { return f.store.Close() }

// Apply queues an update for the consumer, and returns the outcome for the whole scope.
func (f *Feed) Apply(ctx context.Context, u resource.Update) (resource.Outcome, error) {
	f.mu.Lock()
	f.queued = &u
	f.mu.Unlock()
	f.c.Wake()
	for {
		if outcome, ok := f.answer(); ok {
			return outcome, nil
		}
		select {
		case <-f.progress:
		case <-ctx.Done():
			return resource.Outcome{}, fmt.Errorf("apply %s: %w", u.Version, ctx.Err())
		}
	}
}

// Consume passes the restored resources and then any new snapshot to use, as deltas. use returns the
// records that are invalid, and keeps their previous versions, as a restarted Feed also does. It must not
// call the Feed.
func (f *Feed) Consume(use func(resource.Delta) []resource.Rejection) Position {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at.Revision == 0 && !f.image.IsZero() {
		f.at.Revision++
		var restored resource.Delta
		for _, name := range slices.SortedFunc(maps.Keys(f.image.Resources), resource.Name.Compare) {
			if r := f.usable(name); r != nil {
				restored.Changed = append(restored.Changed, r)
			}
		}
		use(restored)
	}
	if f.queued == nil {
		return f.at
	}
	u := *f.queued
	f.queued, f.at = nil, Position{Revision: f.at.Revision + 1, Live: true}
	rec := lastgood.Record{Version: u.Version, Mark: u.Mark, Resources: u.Changed, Removed: f.removedBy(u)}
	rec.Refused = use(resource.Delta{Changed: rec.Resources, Removed: rec.Removed})
	f.record(rec)
	f.progress.Send()
	f.observed.Send()
	return f.at
}

// usable returns the newest valid version of a resource, or nil.
func (f *Feed) usable(name resource.Name) *resource.Resource {
	if _, refused := f.image.Refused[name]; refused {
		return f.image.Fallback[name]
	}
	return f.image.Resources[name]
}

func (f *Feed) record(rec lastgood.Record) {
	for _, r := range rec.Refused {
		f.c.Log.Error("rejected an invalid mesh record", logkey.Resource, r.String(), logkey.Reason, r.Detail)
		if old := f.usable(r.Name); old != nil {
			rec.Fallback = append(rec.Fallback, old)
		}
	}
	if f.c.AwaitEnvoy {
		for _, r := range rec.Resources {
			f.verdict.unanswered[r.Name] = f.at.Revision
		}
		for _, name := range rec.Removed {
			delete(f.verdict.unanswered, name)
		}
		for _, r := range rec.Refused {
			delete(f.verdict.unanswered, r.Name)
		}
	}
	f.image.Apply(rec)
	if err := f.store.Append(rec, f.image); err != nil {
		f.c.Log.Error("cannot persist the last known good configuration", logkey.Path, f.c.Dir, logkey.Error, err)
	}
}

func (f *Feed) removedBy(u resource.Update) []resource.Name {
	if !u.Full {
		return u.Removed
	}
	gone := maps.Clone(f.image.Resources)
	for _, r := range u.Changed {
		delete(gone, r.Name)
	}
	return slices.SortedFunc(maps.Keys(gone), resource.Name.Compare)
}

// Held returns the resources as the server sent them.
func (f *Feed) Held() resource.Received {
	f.mu.Lock()
	defer f.mu.Unlock()
	rec := f.image.Record()
	return resource.Received{Version: rec.Version, Resources: rec.Resources, Refused: f.outcome().Refused, Mark: rec.Mark.Clone()}
}
