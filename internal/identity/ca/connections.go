package ca

import (
	"crypto/x509"
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/logkey"
)

// clientConnections tracks mutual TLS connections, because TLS checks a client certificate only once.
// Closing the connection ends all of its streams and prevents new calls on it.
type clientConnections struct {
	mu   sync.Mutex
	open map[net.Conn][]*x509.Certificate // the CA certificates that verified each client
}

func (c *clientConnections) add(conn net.Conn, verified [][]*x509.Certificate) {
	if conn == nil {
		return
	}
	var issuers []*x509.Certificate
	for _, chain := range verified {
		issuers = append(issuers, chain[1:]...)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[net.Conn][]*x509.Certificate{}
	}
	c.open[conn] = issuers
}

// closeUntrusted closes the connections that roots would not verify, and forgets closed connections.
func (c *clientConnections) closeUntrusted(roots svid.Bundle, log *slog.Logger) {
	anchors := roots.Certificates()
	trusted := func(cert *x509.Certificate) bool {
		return slices.ContainsFunc(anchors, func(root *x509.Certificate) bool { return equivalent(root, cert) })
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for conn, issuers := range c.open {
		switch {
		case isClosed(conn):
			delete(c.open, conn)
		case !slices.ContainsFunc(issuers, trusted):
			log.Info("closing a connection that was authenticated by a retired CA", logkey.Addr, conn.RemoteAddr().String())
			_ = conn.Close() // the server's read fails, and it cleans up
			delete(c.open, conn)
		}
	}
}

// isClosed reports whether the socket behind conn has been closed locally.
func isClosed(conn net.Conn) bool {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return isClosed(wrapper.NetConn())
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	return err != nil || raw.Control(func(uintptr) {}) != nil
}
