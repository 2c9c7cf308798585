package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc/stats"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/run"
)

// sessionEvent is a notification from a session to the supervisor. A session emits connectedEvent,
// then acceptedEvent, then any of the others, and finally endedEvent.
type sessionEvent interface{ isSessionEvent() }

type (
	// connectedEvent means that the controller is authenticated and Subscribe can be sent.
	connectedEvent struct{}
	// acceptedEvent means that the controller has sent its first message.
	acceptedEvent struct{}
	// snapshotEvent carries a complete snapshot whose hashes have been verified.
	snapshotEvent struct{ snap snapshot.Snapshot }
	// inventoryEvent means that the controller requests the list of the client's resources.
	inventoryEvent struct{}
	// renewEvent means that the controller asks the client to renew its SVID.
	renewEvent struct{ reason string }
	// goodbyeEvent announces the end of the stream and the delay before reconnecting.
	goodbyeEvent struct {
		reason string
		after  time.Duration
	}
	// endedEvent carries the error that ended the stream.
	endedEvent struct{ err error }
)

func (connectedEvent) isSessionEvent() {}
func (acceptedEvent) isSessionEvent()  {}
func (snapshotEvent) isSessionEvent()  {}
func (inventoryEvent) isSessionEvent() {}
func (renewEvent) isSessionEvent()     {}
func (goodbyeEvent) isSessionEvent()   {}
func (endedEvent) isSessionEvent()     {}

// errEnded replaces the io.EOF that gRPC returns when the server ends a stream without an error.
var errEnded = errors.New("the controller closed the stream")

// session is a single stream on its own connection. It converts incoming messages to events and queues
// outgoing messages without blocking. It cannot be reused, and reconnecting is left to the supervisor.
type session struct {
	endpoint dial.Endpoint
	config   *tls.Config
	calls    stats.Handler
	out      outbox
}

// newSession returns an unconnected session. config must require TLS 1.3 and verify the controller.
// calls is optional gRPC instrumentation.
func newSession(endpoint dial.Endpoint, config *tls.Config, calls stats.Handler) *session {
	return &session{endpoint: endpoint, config: config, calls: calls, out: outbox{wake: run.NewSignal()}}
}

// run connects and reads until the stream ends or ctx is done. It calls emit for each event from a
// single goroutine. emit blocks until the event is consumed, or returns false to stop the session.
func (s *session) run(ctx context.Context, emit func(sessionEvent) bool) {
	conn, err := dial.New(s.endpoint, s.config, s.calls)
	if err != nil {
		emit(endedEvent{err})
		return
	}
	defer func() { _ = conn.Close() }() // the stream has already ended
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	stream, err := discoveryv1.NewDiscoveryClient(conn).Stream(ctx)
	if err != nil {
		emit(endedEvent{conn.Explain(err)})
		return
	}
	if !emit(connectedEvent{}) {
		return
	}
	var writer sync.WaitGroup
	writer.Go(func() { s.out.drain(ctx, stream) })
	if err := read(stream, emit); err != nil {
		emit(endedEvent{conn.Explain(err)})
	}
	stop() // stops the writer
	writer.Wait()
}

// read converts incoming messages to events. It returns nil only if emit returns false.
func read(stream discoveryv1.Discovery_StreamClient, emit func(sessionEvent) bool) error {
	var chunks discovery.Assembler
	for first := true; ; first = false {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return errEnded
		}
		if err != nil {
			return err
		}
		if first && !emit(acceptedEvent{}) {
			return nil
		}
		var ev sessionEvent
		switch m := m.GetMessage().(type) {
		case *discoveryv1.ServerMessage_Snapshot:
			snap, done, err := chunks.Add(m.Snapshot)
			if err != nil {
				return err
			}
			if !done {
				continue
			}
			ev = snapshotEvent{snap}
		case *discoveryv1.ServerMessage_InventoryRequest:
			ev = inventoryEvent{}
		case *discoveryv1.ServerMessage_Renew:
			ev = renewEvent{m.Renew.GetReason()}
		case *discoveryv1.ServerMessage_Goodbye:
			ev = goodbyeEvent{m.Goodbye.GetReason(), time.Duration(m.Goodbye.GetRetryAfterMs()) * time.Millisecond}
		default:
			return fmt.Errorf("%w: unknown message type", discovery.ErrProtocol)
		}
		if !emit(ev) {
			return nil
		}
	}
}
