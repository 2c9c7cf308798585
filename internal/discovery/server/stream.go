package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

// stream is one RPC. Its fields are set by the handler before the sender starts.
type stream struct {
	s     *Server
	rpc   grpc.BidiStreamingServer[discoveryv1.ClientMessage, discoveryv1.ServerMessage]
	peer  fleet.Peer
	scope scope.Scope
	sub   Subscription

	cancel  context.CancelCauseFunc // ends the stream with a cause; set before register
	notices chan notice             // capacity 4; enqueue sends without blocking, the sender receives

	inventory     discovery.InventoryAssembler // used only by the handler goroutine
	wantInventory atomic.Bool                  // an inventory was requested and has not fully arrived
	sent          atomic.Pointer[sentSnapshot] // last fully sent snapshot, until its ACK or NACK arrives
}

// notice is a control message, with an optional error that ends the stream after the message is sent.
type notice struct {
	message *discoveryv1.ServerMessage
	then    error
}

type sentSnapshot struct {
	nonce uint64
	at    time.Time
	span  trace.Span // ends when the ACK or NACK arrives
}

// received is the result of one Recv call.
type received struct {
	message *discoveryv1.ClientMessage
	err     error
}

func newStream(s *Server, rpc grpc.BidiStreamingServer[discoveryv1.ClientMessage, discoveryv1.ServerMessage]) *stream {
	return &stream{s: s, rpc: rpc, notices: make(chan notice, 4)}
}

// serve runs the stream and returns the error that ended it, or nil if the client closed it.
func (st *stream) serve(ctx context.Context) error {
	ctx, st.cancel = context.WithCancelCause(ctx)
	defer st.cancel(errClosed)
	var err error
	if st.peer, err = st.s.identify(ctx); err != nil {
		return err
	}
	in := make(chan received)
	go st.receive(ctx, in)
	m, err := st.awaitSubscribe(ctx, in)
	if err != nil {
		return err
	}
	if err := st.admit(m); err != nil {
		return err
	}
	// Register before authorizing, so that a concurrent Recheck cannot miss this stream.
	if err := st.s.register(st); err != nil {
		return err
	}
	defer st.s.unregister(st)
	if err := st.authorize(); err != nil {
		return err
	}
	if err := st.subscribe(ctx, m); err != nil {
		return err
	}
	defer st.sub.Close()
	defer st.s.metrics.connected(st.scope)()
	defer st.abortSpan()
	st.s.cfg.Log.InfoContext(ctx, "stream opened", logkey.Addr, st.peer.Addr, logkey.Identity, st.peer.Identity, logkey.NodeID, st.peer.ID,
		logkey.Scope, st.scope.String(), logkey.Serial, st.peer.Serial, logkey.Version, m.GetHaveVersion())
	defer st.startTimers()()
	return st.run(ctx, in)
}

// receive forwards incoming messages until the stream fails or the handler returns.
func (st *stream) receive(ctx context.Context, in chan<- received) {
	for {
		m, err := st.rpc.Recv()
		select {
		case in <- received{m, err}:
		case <-ctx.Done():
			return
		}
		if err != nil {
			return
		}
	}
}

// awaitSubscribe waits for the first message, which must be Subscribe.
func (st *stream) awaitSubscribe(ctx context.Context, in <-chan received) (*discoveryv1.Subscribe, error) {
	timer := time.NewTimer(st.s.cfg.FirstMessage)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-timer.C:
		return nil, errSilent
	case r := <-in:
		if r.err != nil {
			return nil, ignoreEOF(r.err)
		}
		m := r.message.GetSubscribe()
		if m == nil {
			return nil, fmt.Errorf("%w: the first message is not Subscribe", discovery.ErrProtocol)
		}
		return m, nil
	}
}

// admit validates the wire version and scope, and checks the node ID against the certificate.
func (st *stream) admit(m *discoveryv1.Subscribe) error {
	if v := m.GetWireVersion(); v != discovery.WireVersion {
		return wireError{client: v}
	}
	var err error
	if st.scope, err = discovery.ScopeFromProto(m.GetScope()); err != nil {
		return err
	}
	if st.peer.ID == "" || m.GetNodeId() != st.peer.ID {
		return fmt.Errorf("%w: node_id %q does not match the pod name in the SVID", errDenied, m.GetNodeId())
	}
	st.peer.EnvoyVersion, st.peer.BuildVersion = m.GetEnvoyVersion(), m.GetBuild().GetVersion()
	return nil
}

func (st *stream) authorize() error {
	if err := st.s.checkDenials(st.peer); err != nil {
		return err
	}
	if err := st.s.cfg.Authorizer.Authorize(st.peer, st.scope); err != nil {
		return fmt.Errorf("%w: %w", errDenied, err)
	}
	return nil
}

func (st *stream) subscribe(ctx context.Context, m *discoveryv1.Subscribe) error {
	have, err := discovery.SubscribeHave(m)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, st.s.cfg.SubscribeWait)
	defer cancel()
	sub, err := st.s.cfg.Subscribe(ctx, st.scope, st.peer, have, func() { st.end(snapshot.ErrSuperseded) })
	if err != nil {
		return err
	}
	st.sub = sub
	return nil
}

// startTimers ends the stream when its SVID expires, and asks the client to reconnect when the stream
// reaches its maximum age. It returns a function that stops the timers.
func (st *stream) startTimers() (stop func()) {
	age := goodbyeAge(st.s.cfg.MaxConnectionAge)
	timers := []*time.Timer{
		time.AfterFunc(st.peer.NotAfter.Sub(st.s.cfg.Now()), func() { st.end(errExpired) }),
		time.AfterFunc(age, func() { st.enqueue(notice{message: goodbye("maximum connection age reached")}) }),
		time.AfterFunc(age+st.s.cfg.GoodbyeGrace, func() { st.end(errAged) }),
	}
	return func() {
		for _, t := range timers {
			t.Stop()
		}
	}
}

// goodbyeAge returns d plus a random 10-30%. This exceeds gRPC's own connection age limit (d ±10%), so
// the client cannot reuse the same connection after Goodbye.
func goodbyeAge(d time.Duration) time.Duration {
	return d + backoff.Spread(d/5, 0.5)
}

// end ends the stream. Only the first cause is recorded.
func (st *stream) end(cause error) { st.cancel(cause) }

// enqueue queues a control message. It returns false if the queue is full.
func (st *stream) enqueue(n notice) bool {
	select {
	case st.notices <- n:
		return true
	default:
		return false
	}
}

// run is the handler's loop. It returns when the client closes the stream, ctx is canceled or an error
// occurs. It does not wait for the sender, which is unblocked when the RPC returns.
func (st *stream) run(ctx context.Context, in <-chan received) error {
	sender := make(chan error, 1)
	go func() { sender <- st.send(ctx) }()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case err := <-sender:
			return err
		case r := <-in:
			if r.err != nil {
				return ignoreEOF(r.err)
			}
			if err := st.handle(r.message); err != nil {
				return err
			}
		}
	}
}

// ignoreEOF returns nil for io.EOF, which means that the client closed the stream normally.
func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// handle processes a message that follows Subscribe.
func (st *stream) handle(m *discoveryv1.ClientMessage) error {
	switch m := m.GetMessage().(type) {
	case *discoveryv1.ClientMessage_Ack:
		a, err := discovery.AckFromProto(m.Ack)
		if err != nil {
			return err
		}
		return st.answer(a)
	case *discoveryv1.ClientMessage_Nack:
		a, err := discovery.NackFromProto(m.Nack)
		if err != nil {
			return err
		}
		return st.answer(a)
	case *discoveryv1.ClientMessage_NodeStatus:
		ports, status, err := discovery.StatusFromProto(m.NodeStatus)
		if err != nil {
			return err
		}
		st.sub.Report(ports, status)
		return nil
	case *discoveryv1.ClientMessage_Inventory:
		if !st.wantInventory.Load() { // reject an unsolicited inventory before buffering any of it
			return fmt.Errorf("inventory: %w", snapshot.ErrUnexpectedResponse)
		}
		refs, done, err := st.inventory.Add(m.Inventory)
		if err != nil || !done {
			return err
		}
		st.wantInventory.Store(false)
		return st.sub.Inventory(refs)
	case *discoveryv1.ClientMessage_Subscribe:
		return fmt.Errorf("%w: duplicate Subscribe message", discovery.ErrProtocol)
	}
	return fmt.Errorf("%w: unknown message type", discovery.ErrProtocol)
}

func (st *stream) answer(a snapshot.Response) error {
	if err := st.sub.Answer(a); err != nil {
		return err
	}
	if d := st.sent.Load(); d != nil && d.nonce == a.Nonce && st.sent.CompareAndSwap(d, nil) {
		st.s.metrics.ack.Observe(st.s.cfg.Now().Sub(d.at).Seconds())
		d.span.SetAttributes(attribute.Int("aether.resources.refused", len(a.Refused)), attribute.Int("aether.resources.pending", len(a.Pending)))
		d.span.End()
	}
	for _, r := range a.Refused {
		st.s.metrics.nacks.WithLabelValues(typeLabel(r.Name)).Inc()
	}
	return nil
}

// abortSpan ends the span of a snapshot that is still unacknowledged when the stream ends.
func (st *stream) abortSpan() {
	if d := st.sent.Swap(nil); d != nil {
		d.span.SetStatus(codes.Error, "the stream ended before the snapshot was acknowledged")
		d.span.End()
	}
}

// send is the sender's loop. It returns when the subscription or the stream ends.
func (st *stream) send(ctx context.Context) error {
	for {
		snap, wait, err := st.sub.Next()
		switch {
		case errors.Is(err, snapshot.ErrUnknownVersion):
			st.wantInventory.Store(true)
			err = st.rpc.Send(&discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_InventoryRequest{InventoryRequest: &discoveryv1.InventoryRequest{}}})
		case err != nil:
		case wait == nil:
			err = st.sendSnapshot(ctx, snap)
		default:
			select {
			case <-ctx.Done():
				err = context.Cause(ctx)
			case <-wait:
			case n := <-st.notices:
				if err = st.rpc.Send(n.message); err == nil {
					err = n.then
				}
			}
		}
		if err != nil {
			return err
		}
	}
}

func (st *stream) sendSnapshot(ctx context.Context, snap snapshot.Snapshot) error {
	bytes := 0
	at := st.s.cfg.Now()
	// Start a new trace. The trace that opened the stream has finished, and one snapshot can combine
	// many unrelated changes.
	_, span := st.s.cfg.Tracer.Start(ctx, "push", trace.WithNewRoot(), trace.WithAttributes(
		attribute.String("aether.scope", st.scope.String()), attribute.String("aether.node_id", st.peer.ID), attribute.String("aether.version", snap.Version),
		attribute.Int("aether.resources.changed", len(snap.Changed)), attribute.Int("aether.resources.removed", len(snap.Removed))))
	for m := range discovery.Chunks(snap) {
		if ctx.Err() != nil {
			span.End()
			return context.Cause(ctx)
		}
		if m.GetSnapshot().GetLast() { // store before sending, because the ACK can arrive immediately
			st.sent.Store(&sentSnapshot{nonce: snap.Nonce, at: at, span: span})
		}
		if err := st.rpc.Send(m); err != nil {
			span.End()
			return err
		}
		bytes += proto.Size(m)
	}
	st.s.metrics.snapshot(len(snap.Changed), bytes)
	return nil
}
