// Package state persists the file source's state across restarts. Watermark positions are reserved on
// disk before they are used. Object creation times, generations and the last good copy of each file
// are written in the background. The package does not interpret objects.
package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/routing"
)

// reservationSize is the number of positions reserved per write. Reserving ahead ensures that a killed
// process never restarts below a position that proxies have seen. At this size, the write at startup
// is normally the only one.
const reservationSize = 1 << 20

// Backoff limits for failed writes.
const (
	firstRetry = time.Second
	lastRetry  = 10 * time.Second
)

// ErrUnsafe means that the position file can be neither read nor replaced. Continuing could reuse a
// position, or an epoch lower than the one proxies have seen.
var ErrUnsafe = errors.New("cannot determine which watermark positions are already used")

// Position allocates watermark positions for a state directory. All kinds share one sequence, so the
// stored format does not depend on the list of kinds. It is not safe for concurrent use.
//
// If a reservation fails, for example on a full disk, the position stops at the reserved ceiling. This
// is safe, because no proxy has seen a higher position and the next process starts at or above it.
// Until a reservation succeeds, new changes have equal positions and cannot be ordered.
type Position struct {
	Epoch   uint64 `json:"epoch"`
	Ceiling uint64 `json:"ceiling"` // no position above it has been used

	path string
	next uint64 // the last position used
	mark resource.Watermark

	fault   error // error from the last reservation
	retryAt time.Time
	delays  backoff.Backoff
	now     func() time.Time                                       // replaced in tests
	write   func(path string, data []byte, mode os.FileMode) error // replaced in tests
}

// OpenPosition resumes after all previously used positions. If the file is missing or corrupt, it
// starts a new epoch from the current time, which exceeds earlier epochs. For a corrupt or unreadable
// file, lost holds the cause. A non-nil err wraps ErrUnsafe.
func OpenPosition(path string, now time.Time) (p *Position, lost, err error) {
	p = &Position{path: path, now: time.Now, write: atomicfile.Write}
	return p.open(now)
}

func (p *Position) open(now time.Time) (opened *Position, lost, err error) {
	p.delays = backoff.Exact(firstRetry, lastRetry)
	data, readErr := os.ReadFile(p.path)
	err = readErr
	if err == nil {
		err = json.Unmarshal(data, p)
	}
	if err == nil && p.Epoch == 0 {
		err = errors.New("no epoch in " + p.path)
	}
	absent := errors.Is(err, fs.ErrNotExist)
	if err != nil {
		if !absent {
			lost = err
		}
		p.Epoch, p.Ceiling = uint64(max(now.UnixMilli(), 1)), 0
	}
	p.next = p.Ceiling
	p.Reserve()
	if p.fault != nil && readErr != nil && !absent { // a later start might read the old file and return to its epoch
		return nil, lost, fmt.Errorf("%w: %w; %w", ErrUnsafe, readErr, p.fault)
	}
	if p.fault == nil {
		p.next++ // manifests may have changed while the source was stopped
	} else {
		p.next = max(p.next, 1)
		p.Ceiling = p.next
	}
	p.mark = resource.Watermark{Epoch: p.Epoch, Positions: map[string]uint64{}}
	for _, k := range routing.Kinds() {
		p.mark.Positions[string(k.Kind)] = p.next
	}
	return p, lost, nil
}

// Reserve writes a reservation if the current one is exhausted or is not on disk. It does nothing
// during the backoff after a failure.
func (p *Position) Reserve() {
	if p.fault == nil && p.next < p.Ceiling || p.now().Before(p.retryAt) {
		return
	}
	ceiling := p.Ceiling
	if p.next >= p.Ceiling {
		ceiling = p.next + reservationSize
	}
	if p.fault = p.record(ceiling); p.fault != nil {
		p.retryAt = p.now().Add(p.delays.Next())
		return
	}
	p.Ceiling, p.retryAt = ceiling, time.Time{}
	p.delays.Reset()
}

// Rewrite writes the current reservation again. Call it if the file may have been deleted.
func (p *Position) Rewrite() {
	p.fault, p.retryAt = errRewrite, time.Time{} // if the write never succeeds, the next process starts a higher epoch
	p.Reserve()
}

var errRewrite = errors.New("the position reservation must be rewritten")

// record writes the epoch and ceiling to disk.
func (p *Position) record(ceiling uint64) error {
	data, err := json.Marshal(Position{Epoch: p.Epoch, Ceiling: ceiling})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(p.path), 0o700); err != nil {
		return err
	}
	return p.write(p.path, append(data, '\n'), 0o600)
}

// Fault returns the error from the last reservation, or nil.
func (p *Position) Fault() error { return p.fault }

// Retry returns when Reserve should be called again, or the zero time if there is no fault.
func (p *Position) Retry() time.Time { return p.retryAt }

// Mark returns a copy of the current watermark.
func (p *Position) Mark() resource.Watermark { return p.mark.Clone() }

// Advance allocates the next position for a change to the given kind. It repeats the last position if
// no more can be reserved.
func (p *Position) Advance(k object.Kind) uint64 {
	p.Reserve()
	if p.next < p.Ceiling {
		p.next++
	}
	p.mark.Positions[string(k)] = p.next
	return p.next
}
