// Package requesttap makes Envoy stream single requests while "aetherctl tap" reads them, and keeps the latest that
// match each reader's filter. Queries, headers and credentials never leave it. ADR 0057 explains the design.
package requesttap

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strconv"
	"sync"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	maxTaps = 16
	maxName = 64 // longest name of a tap, in bytes
	// checkInterval is the time between checks for expired taps, and for a restart of Envoy or a loss during a tap.
	checkInterval = 2 * time.Second

	unknown = "unknown" // differs from each value of the runtime key
)

// Envoy is the part of [envoyadmin.Client] that a Hub uses.
type Envoy interface {
	Runtime(ctx context.Context, key string) (string, error)
	SetRuntime(ctx context.Context, key, value string) error
}

// Config configures a Hub. All fields are required.
type Config struct {
	Envoy  Envoy
	Losses func(context.Context) (uint64, error) // see calllog.Server
	Log    *slog.Logger
}

// Hub holds the taps of one Envoy. It is safe for concurrent use.
type Hub struct {
	c Config

	io      sync.Mutex // held during calls to Envoy; guards the fields below, and is taken before mu
	applied string     // Envoy's value of hcm.TapMinStatus, or unknown
	losses  uint64     // the last result of Config.Losses

	mu      sync.Mutex // guards the fields below, and the taps
	taps    map[key]*tap
	gaps    uint64 // how often requests were lost for all taps
	failure error  // the result of the last attempt to update Envoy
}

type key struct {
	name   string
	filter inspect.RequestFilter
}

// New returns a Hub. It does no I/O.
func New(c Config) *Hub {
	return &Hub{c: c, applied: unknown, taps: map[key]*tap{}} // a previous process may have left the key set
}

// Read returns the requests after the query's cursor. It starts the tap or postpones its end.
func (h *Hub) Read(ctx context.Context, q inspect.TapQuery) (inspect.Requests, error) {
	if q.Name == "" || len(q.Name) > maxName {
		return inspect.Requests{}, fmt.Errorf("parameter tap: must have 1 to %d bytes", maxName)
	}
	from, err := parseCursor(q.Cursor)
	if err := errors.Join(q.Filter.Validate(), err); err != nil {
		return inspect.Requests{}, err
	}
	t, changed, err := h.use(key{q.Name, q.Filter}, q.Stop)
	if err != nil {
		return inspect.Requests{}, err
	}
	if changed {
		h.update(ctx)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	reading := t.read(from, h.gaps)
	if h.failure != nil {
		reading.Problem = "cannot make Envoy report requests: " + h.failure.Error()
	}
	return reading, nil
}

// use returns a tap, and reports whether it has started or ended it.
func (h *Hub) use(k key, stop bool) (t *tap, changed bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t = h.taps[k]; t == nil {
		if len(h.taps) == maxTaps && !stop {
			return nil, false, fmt.Errorf("the pod already has %d taps; stop one, or wait until it expires", maxTaps)
		}
		t, changed = &tap{id: time.Now().UnixNano()}, true
	}
	t.used, h.taps[k] = time.Now(), t
	if stop {
		delete(h.taps, k)
	}
	return t, changed || stop, nil
}

// Record adds the entries of a serialized StreamAccessLogsMessage to the taps that select them.
func (h *Hub) Record(message calllog.Raw) {
	entries := decode(message)
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range entries {
		var complete *inspect.Request
		for k, t := range h.taps {
			if !k.filter.Matches(&entries[i].outcome) {
				continue
			}
			if complete == nil {
				complete = entries[i].request()
			}
			t.add(complete)
		}
	}
}

// Run ends the taps that nobody reads, and keeps Envoy's runtime key in line with the others, until ctx is done.
func (h *Hub) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(run.UntilTick(checkInterval)):
			h.update(ctx)
		}
	}
}

// wanted ends the expired taps, and returns the value of the runtime key for the others.
func (h *Hub) wanted() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.taps, func(_ key, t *tap) bool { return time.Since(t.used) > inspect.TapExpiry })
	if len(h.taps) == 0 {
		return ""
	}
	lowest := 999
	for k := range h.taps {
		lowest = min(lowest, k.filter.MinStatus())
	}
	return strconv.Itoa(lowest)
}

// update does not call Envoy while it is known to stream nothing and no tap exists.
func (h *Hub) update(ctx context.Context) {
	h.io.Lock()
	defer h.io.Unlock()
	want := h.wanted()
	if want == "" && h.applied == "" {
		return
	}
	lost, err := h.apply(ctx, want)
	if err != nil {
		h.applied = unknown
		h.c.Log.Debug("cannot update the tap in Envoy; will retry", logkey.Error, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.failure = err; lost {
		h.gaps++
	}
}

// apply sets the runtime key, and reports whether requests were lost since the last call. The caller holds io.
func (h *Hub) apply(ctx context.Context, want string) (lost bool, err error) {
	have, err := h.c.Envoy.Runtime(ctx, hcm.TapMinStatus)
	if err != nil && (want != "" || !errors.Is(err, envoyadmin.ErrAbsent)) {
		return false, err
	}
	if have != want {
		if err := h.c.Envoy.SetRuntime(ctx, hcm.TapMinStatus, want); err != nil {
			return false, err
		}
	}
	switch {
	case have == "" && want != "":
		h.c.Log.Info("streaming requests for aetherctl tap")
	case have != "" && want == "":
		h.c.Log.Info("stopped streaming requests for aetherctl tap")
	}
	before := h.applied
	if h.applied = want; want == "" {
		return false, nil
	}
	n, err := h.c.Losses(ctx)
	if err != nil {
		return false, err
	}
	lost, h.losses = before != "" && (have == "" || n != h.losses), n // a restart of Envoy removes the key
	return lost, nil
}
