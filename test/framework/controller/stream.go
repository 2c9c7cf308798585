package controller

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/snapshot"
)

// Stream is the server side of a discovery stream, driven by the test.
type Stream struct {
	Subscribe *discoveryv1.Subscribe
	Serial    string        // decimal serial number of the client's SVID
	Gone      chan struct{} // closed when the client disconnects or End is called

	t        testing.TB
	server   discoveryv1.Discovery_StreamServer
	received chan *discoveryv1.ClientMessage
	end      chan error
}

type streamServer struct {
	discoveryv1.UnimplementedDiscoveryServer
	c *Controller
}

func (s *streamServer) Stream(server discoveryv1.Discovery_StreamServer) error {
	first, err := server.Recv()
	if err != nil {
		return err
	}
	st := &Stream{
		Subscribe: first.GetSubscribe(), Gone: make(chan struct{}), t: s.c.t, server: server,
		received: make(chan *discoveryv1.ClientMessage, 4096), end: make(chan error, 1),
	}
	p, _ := peer.FromContext(server.Context())
	st.Serial = svid.Serial(p.AuthInfo.(credentials.TLSInfo).State.PeerCertificates[0])
	go func() { // returns when the stream closes
		for {
			m, err := server.Recv()
			if err != nil {
				return
			}
			select {
			case st.received <- m:
			default:
				s.c.t.Error("the client sent more messages than the receive buffer holds")
				return
			}
		}
	}()
	s.c.Opened <- st
	defer close(st.Gone)
	select {
	case err := <-st.end:
		return err
	case <-server.Context().Done():
		return server.Context().Err()
	}
}

// Next waits for the next stream.
func (c *Controller) Next(t testing.TB) *Stream {
	t.Helper()
	return Wait(t, "a stream", c.Opened)
}

// End closes the stream with err, which may be nil.
func (s *Stream) End(err error) {
	s.end <- err
	<-s.Gone
}

// Send sends one message. It ignores errors because the client may have disconnected.
func (s *Stream) Send(m *discoveryv1.ServerMessage) { _ = s.server.Send(m) }

// Snapshot sends a snapshot and returns the number of chunks sent.
func (s *Stream) Snapshot(snap snapshot.Snapshot) int {
	n := 0
	for m := range discovery.Chunks(snap) {
		s.Send(m)
		n++
	}
	return n
}

// Renew asks the client to renew its SVID.
func (s *Stream) Renew() {
	s.Send(&discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_Renew{Renew: &discoveryv1.Renew{Reason: "test"}}})
}

// Goodbye announces that the stream will close and asks the client to reconnect after the delay.
func (s *Stream) Goodbye(after time.Duration) {
	s.Send(&discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_Goodbye{
		Goodbye: &discoveryv1.Goodbye{Reason: "test", RetryAfterMs: uint32(after.Milliseconds())},
	}})
}

// AskInventory requests and returns the list of resources that the client has.
func (s *Stream) AskInventory(t testing.TB) []snapshot.Ref {
	t.Helper()
	s.Send(&discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_InventoryRequest{InventoryRequest: &discoveryv1.InventoryRequest{}}})
	var all discovery.InventoryAssembler
	for {
		refs, done, err := all.Add(s.Message(t, "an inventory", func(m *discoveryv1.ClientMessage) bool { return m.GetInventory() != nil }).GetInventory())
		if err != nil {
			t.Fatal(err)
		}
		if done {
			return refs
		}
	}
}

// Answer waits for the next Ack or Nack.
func (s *Stream) Answer(t testing.TB) snapshot.Response {
	t.Helper()
	m := s.Message(t, "an answer", func(m *discoveryv1.ClientMessage) bool { return m.GetAck() != nil || m.GetNack() != nil })
	a, err := discovery.AckFromProto(m.GetAck())
	if m.GetNack() != nil {
		a, err = discovery.NackFromProto(m.GetNack())
	}
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// Status waits for a NodeStatus that satisfies the predicate.
func (s *Stream) Status(t testing.TB, what string, match func(*discoveryv1.NodeStatus) bool) *discoveryv1.NodeStatus {
	t.Helper()
	return s.Message(t, "a status: "+what, func(m *discoveryv1.ClientMessage) bool {
		return m.GetNodeStatus() != nil && match(m.GetNodeStatus())
	}).GetNodeStatus()
}

// Message waits for a message that satisfies the predicate and discards earlier messages.
func (s *Stream) Message(t testing.TB, what string, match func(*discoveryv1.ClientMessage) bool) *discoveryv1.ClientMessage {
	t.Helper()
	timeout := time.After(Timeout)
	var skipped []string
	for {
		select {
		case m := <-s.received:
			if match(m) {
				return m
			}
			skipped = append(skipped, fmt.Sprint(m))
		case <-s.Gone:
			t.Fatalf("the stream ended before %s; received instead: %v", what, skipped)
		case <-timeout:
			t.Fatalf("timed out waiting for %s; received instead: %v", what, skipped)
		}
	}
}

// Wait receives a value from the channel, or fails the test on timeout.
func Wait[T any](t testing.TB, what string, from <-chan T) T {
	t.Helper()
	select {
	case v := <-from:
		return v
	case <-time.After(Timeout):
		t.Fatalf("timed out waiting for %s after %s", what, Timeout)
		panic("unreachable")
	}
}
