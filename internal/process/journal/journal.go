// Package journal holds a process's recent notable events in memory and lets callers watch for new
// ones. The events are shown to users as progress, so they must not contain secrets.
package journal

import (
	"context"
	"sync"
	"time"

	"aether.io/aether/internal/process/run"
)

// Size is the number of events retained.
const Size = 512

// Kind classifies an event.
type Kind string

// Event kinds. The values appear in JSON output and must not change.
const (
	CAReady        Kind = "ca-ready"
	CARotation     Kind = "ca-rotation"
	SVIDIssued     Kind = "svid-issued"
	EnvoyConnected Kind = "envoy-connected"
	SnapshotLive   Kind = "snapshot-live"
	State          Kind = "state"   // a proxy changed state
	Change         Kind = "change"  // the configuration changed; Detail is a propagation.Entry
	Problem        Kind = "problem" // an input has an error
	Ignored        Kind = "unread"  // an input was ignored because Aether does not handle it
	Progress       Kind = "progress"
	Resolved       Kind = "mended" // an earlier Problem was resolved
)

// Event is one journal entry.
type Event struct {
	Seq     uint64    `json:"seq"` // starts at 1 in each process and has no gaps
	At      time.Time `json:"at"`
	Kind    Kind      `json:"kind"`
	Message string    `json:"message"`
	Detail  any       `json:"detail,omitempty"` // encodes as JSON; immutable
}

// Journal is a bounded list of events. The zero Journal is empty and ready for use.
type Journal struct {
	mu     sync.Mutex
	events []Event       // at most Size, oldest first
	last   uint64        // Seq of the newest event
	grown  run.Broadcast // sent when an event is added
}

// Add appends an event. If the journal is full, the oldest event is dropped.
func (j *Journal) Add(at time.Time, kind Kind, message string, detail any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.last++
	j.events = append(j.events, Event{Seq: j.last, At: at, Kind: kind, Message: message, Detail: detail})
	if len(j.events) > Size {
		j.events = append([]Event(nil), j.events[len(j.events)-Size:]...)
	}
	j.grown.Send()
}

// Since returns the retained events after seq, oldest first.
func (j *Journal) Since(seq uint64) []Event {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.since(seq)
}

func (j *Journal) since(seq uint64) []Event {
	for i, e := range j.events {
		if e.Seq > seq {
			return append([]Event(nil), j.events[i:]...)
		}
	}
	return nil
}

// Wait is like Since, but blocks until there is at least one event or ctx is done.
func (j *Journal) Wait(ctx context.Context, seq uint64) ([]Event, error) {
	for {
		j.mu.Lock()
		if found := j.since(seq); len(found) > 0 {
			j.mu.Unlock()
			return found, nil
		}
		grown := j.grown.Next()
		j.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-grown:
		}
	}
}
