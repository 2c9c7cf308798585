package standalone

import (
	"context"
	"time"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// drain drains Envoy's listeners and waits up to Config.Drain for active requests to finish. It
// returns immediately if Envoy is unreachable.
func (in *Instance) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, in.c.Drain)
	defer cancel()
	admin := envoyadmin.New(in.c.State.AdminSocket())
	defer admin.Close()
	if err := admin.DrainListeners(ctx); err != nil {
		in.c.Log.Debug("drain envoy", logkey.Error, err)
		return
	}
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		active, err := admin.Requests(ctx)
		if err != nil || active == 0 {
			return
		}
		select {
		case <-ctx.Done():
			in.c.Log.Warn("drain timed out with requests still active", logkey.Count, active)
			return
		case <-tick.C:
		}
	}
}
