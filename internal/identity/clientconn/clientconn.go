// Package clientconn tracks the connections of a mutual TLS server, because TLS checks a client
// certificate only once. Its inputs are handshakes and the current roots. It closes the connections whose
// root is retired, which ends all of their streams and prevents new calls on them.
package clientconn

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/logkey"
)

// Tracker holds the open connections. The zero value is ready for concurrent use.
type Tracker struct {
	mu   sync.Mutex
	open map[net.Conn][]*x509.Certificate // the CA certificates that verified each client
}

// Track makes config record conn once its client is verified. config must belong to that connection
// alone, as a result of GetConfigForClient does, and must have a VerifyConnection function.
func (c *Tracker) Track(conn net.Conn, config *tls.Config) {
	verify := config.VerifyConnection
	config.VerifyConnection = func(cs tls.ConnectionState) error {
		if err := verify(cs); err != nil {
			return err
		}
		c.add(conn, cs.VerifiedChains)
		return nil
	}
}

func (c *Tracker) add(conn net.Conn, verified [][]*x509.Certificate) {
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

// CloseUntrusted closes the connections that roots would not verify, and forgets closed connections.
func (c *Tracker) CloseUntrusted(roots svid.Bundle, log *slog.Logger) {
	anchors := roots.Certificates()
	trusted := func(cert *x509.Certificate) bool {
		return slices.ContainsFunc(anchors, func(root *x509.Certificate) bool { return svid.SameCA(root, cert) })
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
