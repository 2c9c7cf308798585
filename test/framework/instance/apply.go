package instance

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/internal/process/inspect"
)

// ApplyTimeout limits Apply. It is longer than the controller's own deadline for proxy
// acknowledgments.
const ApplyTimeout = 30 * time.Second

// Apply writes a manifest and waits until the controller reports that the change is live on every
// proxy, or why it is not. If the text changes no object, there is no report and Apply times out.
func (in *Instance) Apply(ctx context.Context, name, text string) (propagation.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, ApplyTimeout)
	defer cancel()
	before := time.Now() // the controller may notice the temporary file before the rename
	if _, err := in.Write(name, text); err != nil {
		return propagation.Entry{}, err
	}
	c := inspect.NewClient(in.State.ControllerSocket())
	defer c.Close()
	var found *propagation.Entry
	err := c.WatchEvents(ctx, 0, func(e inspect.Event) {
		var entry propagation.Entry
		if found == nil && e.Kind == "change" && json.Unmarshal(e.Detail, &entry) == nil && includes(entry, name, before) {
			found = &entry
			cancel()
		}
	})
	if found == nil {
		return propagation.Entry{}, fmt.Errorf("change to %s was not reported within %s: %w", name, ApplyTimeout, err)
	}
	return *found, nil
}

// includes reports whether a batch has the write of a file that started at the given time. A batch of several
// files may have been noticed earlier, because of a parallel test's file.
func includes(e propagation.Entry, name string, written time.Time) bool {
	at := e.At
	if len(e.Cause) > 1 {
		at = at.Add(e.Compile)
	}
	return !at.Before(written) && slices.Contains(e.Cause, name)
}
