package cli

import (
	"context"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/tap"
)

// tapFleet reads a tap from the proxies and agents of an instance. It is not safe for concurrent use.
type tapFleet struct {
	instance *instance.Instance
	reader   *tap.Reader
	pods     instance.DataPlane
	started  bool
}

// newTapFleet returns a tap that starts with its first poll. The caller must close it.
func newTapFleet(i *instance.Instance, f tap.Filter) *tapFleet {
	return &tapFleet{instance: i, reader: tap.NewReader(f)}
}

// poll returns the requests since the last poll. It fails only if the filter is invalid or no source can be read.
func (f *tapFleet) poll(ctx context.Context) (tap.Batch, error) {
	if !f.started {
		if err := f.pods.Start(ctx, f.instance, f.reader.SetSources); err != nil {
			return tap.Batch{}, err
		}
		f.started = true
	}
	gaps := f.pods.Refresh(ctx, f.instance, f.reader.SetSources)
	batch, err := f.reader.Poll(ctx)
	batch.Incomplete = append(batch.Incomplete, gaps...)
	return batch, f.instance.ExplainProxy(err)
}

// close ends the tap. It takes at most a second. The next poll starts the tap again.
func (f *tapFleet) close() {
	f.reader.Close()
	f.started = false
}
