// Package connlimit limits a listener's open connections, in total and per IP address, which bounds
// the memory that unauthenticated peers can use.
//
// A connection over the per-address limit is closed immediately. At the total limit, a new connection
// evicts the oldest connection of the busiest address. Heavy users therefore cannot lock out a light
// one, such as the kubelet.
package connlimit

import (
	"net"
	"slices"
	"sync"
)

// New wraps l so that at most total connections are open, and at most perPeer from one IP address.
// Closing the returned listener closes l.
func New(l net.Listener, total, perPeer int) net.Listener {
	return &listener{Listener: l, total: total, perPeer: perPeer, byPeer: map[string][]*trackedConn{}}
}

type listener struct {
	net.Listener

	total, perPeer int

	mu     sync.Mutex // guards the fields below
	open   int
	byPeer map[string][]*trackedConn // keyed by IP address, oldest first
}

// Accept implements net.Listener. It skips connections that exceed the limits.
func (b *listener) Accept() (net.Conn, error) {
	for {
		c, err := b.Listener.Accept()
		if err != nil {
			return nil, err
		}
		peer := c.RemoteAddr().String()
		if host, _, err := net.SplitHostPort(peer); err == nil {
			peer = host
		}
		conn := &trackedConn{Conn: c}
		conn.release = sync.OnceFunc(func() { b.release(peer, conn) })
		if b.admit(peer, conn) {
			return conn, nil
		}
		_ = c.Close()
	}
}

// admit registers c, evicting another connection if necessary. It reports whether c may stay open.
func (b *listener) admit(peer string, c *trackedConn) bool {
	// The loop terminates because each iteration returns or closes a connection.
	for {
		admitted, evict := b.tryAdmit(peer, c)
		if evict == nil {
			return admitted
		}
		_ = evict.Close()
	}
}

// tryAdmit registers c if the limits allow. At the total limit it instead returns the connection to evict
// first, or nil if none qualifies.
func (b *listener) tryAdmit(peer string, c *trackedConn) (admitted bool, evict *trackedConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case len(b.byPeer[peer]) >= b.perPeer:
		return false, nil
	case b.open >= b.total:
		return false, b.evictionCandidate(len(b.byPeer[peer]) + 1)
	}
	b.open++
	b.byPeer[peer] = append(b.byPeer[peer], c)
	return true, nil
}

// evictionCandidate returns the oldest connection of the busiest address, or nil if no address has more than
// threshold connections. The caller must hold mu.
func (b *listener) evictionCandidate(threshold int) *trackedConn {
	var oldest *trackedConn
	for _, list := range b.byPeer {
		if len(list) > threshold {
			oldest, threshold = list[0], len(list)
		}
	}
	return oldest
}

func (b *listener) release(peer string, c *trackedConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := b.byPeer[peer]
	i := slices.Index(list, c)
	if i < 0 { // never admitted
		return
	}
	b.open--
	if b.byPeer[peer] = slices.Delete(list, i, i+1); len(b.byPeer[peer]) == 0 {
		delete(b.byPeer, peer)
	}
}

// trackedConn is a connection that counts toward the limits until it is closed.
type trackedConn struct {
	net.Conn
	release func()
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}

// NetConn returns the wrapped connection.
func (c *trackedConn) NetConn() net.Conn { return c.Conn }
