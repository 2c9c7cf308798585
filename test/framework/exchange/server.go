package exchange

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"sync"
)

// Server acts out the exchanges of its clients, on any number of listeners. The zero value is ready.
// Its Serve methods return at once, and serve until the test ends.
type Server struct {
	mu    sync.Mutex // guards the fields below, and call.last
	calls map[string]*call
	count int
}

// call is an exchange in progress.
type call struct {
	Exchange
	id      string
	arrived chan struct{} // closed by the first attempt
	last    chan Received // gets the request when the latest attempt ends
}

const idLength = 8

// path is also a valid name of a gRPC method.
func (c *call) path() string { return "/exchange.Peer/" + c.id }

func (s *Server) register(e Exchange) *call {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.calls == nil {
		s.calls = map[string]*call{}
	}
	s.count++
	c := &call{Exchange: e, id: fmt.Sprintf("%0*d", idLength, s.count), arrived: make(chan struct{})}
	s.calls[c.id] = c
	return c
}

// attempt finds an exchange by its ID or path. The caller must send one result, unless the channel is nil
// because the exchange is unknown.
func (s *Server) attempt(name string) (Exchange, chan<- Received) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.calls[path.Base(name)]
	if c == nil {
		return Exchange{}, nil
	}
	first := c.last == nil
	c.last = make(chan Received, 1)
	if first {
		close(c.arrived)
	}
	if first && c.FailsOnce {
		return Exchange{Status: http.StatusServiceUnavailable, Request: Body{Size: c.Request.Size}}, c.last
	}
	return c.Exchange, c.last
}

// finish admits no more attempts, and waits for the last one.
func (s *Server) finish(ctx context.Context, c *call) Received {
	s.mu.Lock()
	delete(s.calls, c.id)
	s.mu.Unlock()
	if c.last == nil {
		return Received{Err: errUnread}
	}
	select {
	case request := <-c.last:
		return request
	case <-ctx.Done():
		return Received{Err: ctx.Err()}
	}
}
