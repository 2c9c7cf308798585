package waf

import (
	"context"

	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	"golang.org/x/sync/semaphore"

	"aether.io/aether/internal/envoy/firewall"
)

// backlogBudget limits the bytes of the backlogs that all streams receive at a time. A larger backlog is received
// alone. gRPC holds three copies of a message while it decodes it.
const backlogBudget = 8 << 20

// bodyStream receives the chunks of a body. gRPC reads a message whole, however little of it the rules need, so a
// large backlog waits in Envoy until the budget has room.
type bodyStream struct {
	processv3.ExternalProcessor_ProcessServer
	backlogs *semaphore.Weighted
	backlog  int64 // See [firewall.BacklogKey]. It is zero once those bytes have arrived.
}

// receive returns the next message, unless ctx ends first. Its goroutine ends with the stream at the latest.
func (s *bodyStream) receive(ctx context.Context) (*processv3.ProcessingRequest, error) {
	release, err := s.reserve(ctx)
	if err != nil {
		return nil, context.Cause(ctx)
	}
	var message *processv3.ProcessingRequest
	done := make(chan error, 1)
	go func() {
		defer release()
		var err error
		message, err = s.Recv()
		done <- err
	}()
	select {
	case err := <-done:
		if len(message.GetRequestBody().GetBody()) > 0 {
			s.backlog = 0
		}
		return message, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// reserve waits for room for the backlog. One that fits the stream's window has already been charged.
func (s *bodyStream) reserve(ctx context.Context) (release func(), err error) {
	if s.backlog <= firewall.StreamWindow {
		return func() {}, nil
	}
	bytes := min(s.backlog, backlogBudget)
	return func() { s.backlogs.Release(bytes) }, s.backlogs.Acquire(ctx, bytes)
}
