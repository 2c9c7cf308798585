package client

import (
	"context"
	"slices"
	"sync"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/run"
)

// sendSubscribe queues the stream's first message.
func (s *session) sendSubscribe(m *discoveryv1.Subscribe) {
	s.out.put(func(o *outbox) {
		o.subscribe = &discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Subscribe{Subscribe: m}}
	})
}

// sendInventory queues an inventory. The caller must not modify refs afterward.
func (s *session) sendInventory(refs []snapshot.Ref) {
	s.out.put(func(o *outbox) { o.inventory, o.hasInventory = refs, true })
}

// sendAnswer queues an ACK or NACK, replacing any unsent one.
func (s *session) sendAnswer(a snapshot.Response) {
	s.out.put(func(o *outbox) { o.answer = discovery.AnswerToProto(a) })
}

// sendStatus queues a status report, replacing any unsent one.
func (s *session) sendStatus(m *discoveryv1.NodeStatus) {
	s.out.put(func(o *outbox) {
		o.status = &discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_NodeStatus{NodeStatus: m}}
	})
}

// outbox holds at most one unsent message of each kind. This is sufficient because in the protocol a
// newer ACK, NACK or status supersedes the previous one.
type outbox struct {
	wake run.Signal // put sends, drain receives

	mu           sync.Mutex // guards the fields below
	subscribe    *discoveryv1.ClientMessage
	inventory    []snapshot.Ref
	hasInventory bool // an inventory is queued, possibly an empty one
	answer       *discoveryv1.ClientMessage
	status       *discoveryv1.ClientMessage
}

// put modifies the outbox under its lock and wakes the writer.
func (o *outbox) put(change func(*outbox)) {
	o.mu.Lock()
	change(o)
	o.mu.Unlock()
	o.wake.Send()
}

// take removes and returns the queued messages in protocol order.
func (o *outbox) take() []*discoveryv1.ClientMessage {
	o.mu.Lock()
	defer o.mu.Unlock()
	var out []*discoveryv1.ClientMessage
	if o.subscribe != nil {
		out = append(out, o.subscribe)
	}
	if o.hasInventory {
		out = slices.AppendSeq(out, discovery.InventoryChunks(slices.Values(o.inventory)))
	}
	if o.answer != nil {
		out = append(out, o.answer)
	}
	if o.status != nil {
		out = append(out, o.status)
	}
	o.subscribe, o.inventory, o.hasInventory, o.answer, o.status = nil, nil, false, nil, nil
	return out
}

// drain sends queued messages until ctx is done or a send fails. It discards the send error, because
// the reader receives the stream's final status.
func (o *outbox) drain(ctx context.Context, stream discoveryv1.Discovery_StreamClient) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.wake:
		}
		for _, m := range o.take() {
			if stream.Send(m) != nil {
				return
			}
		}
	}
}
