package standalone

import (
	"context"
	"errors"
	"time"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/linger"
)

// drain makes Envoy close its connections, and waits up to Config.Drain for active transfers to finish. It resets
// the others. It returns immediately if Envoy is unreachable.
func (in *Instance) drain(ctx context.Context) {
	sockets := envoyadmin.NewSocketClient(bootstrap.ShedSocket(in.c.State.AdminSocket()))
	defer sockets.Close()
	limited, cancel := context.WithTimeout(ctx, in.c.Drain)
	defer cancel()
	err := in.awaitTransfers(limited, sockets)
	if err != nil && limited.Err() != nil {
		var reset int
		reset, err = sockets.AbortAll(ctx)
		if reset > 0 {
			in.c.Log.Warn("drain timed out; reset the open connections", logkey.Count, reset)
		}
	}
	if err != nil {
		in.c.Log.Debug("drain envoy", logkey.Error, err)
	}
}

// awaitTransfers returns once no request or TCP stream is active, and the clients have received all responses.
func (in *Instance) awaitTransfers(ctx context.Context, sockets envoyadmin.SocketClient) error {
	admin := envoyadmin.New(in.c.State.AdminSocket())
	defer admin.Close()
	err := admin.StartDraining(ctx)
	if err != nil {
		return err
	}
	list, _ := sockets.List(ctx) // without the ports, only Envoy's counts decide
	// Two checks must agree, because the kernel's queue can be empty for a moment while Envoy has more.
	for quiet := 0; quiet < 2; {
		_ = linger.ExpectDrain(ctx, in.c.State.AdminSocket()) // the proxy may be down
		active, activeErr := admin.Transfers(ctx)
		undelivered, kernelErr := envoyadmin.Undelivered(list.Ports)
		sleepErr := run.Sleep(ctx, 20*time.Millisecond)
		if err := errors.Join(activeErr, kernelErr, sleepErr); err != nil {
			return err
		}
		quiet++
		if active+undelivered > 0 {
			quiet = 0
		}
	}
	return nil
}
