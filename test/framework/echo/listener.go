package echo

import (
	"bufio"
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// helloTimeout limits the wait for a connection's first byte. It is long because pooled connections
// can stay idle before their first request.
const helloTimeout = time.Hour

// sniffer accepts TLS and plaintext on one port. A TLS connection starts with the byte 0x16, which
// cannot start an HTTP request.
type sniffer struct {
	net.Listener
	config *tls.Config // nil: plain text only

	ready chan net.Conn
	mu    sync.Mutex
	open  map[net.Conn]bool // connections that have not sent a byte yet
	done  chan struct{}
	once  sync.Once
}

func sniff(l net.Listener, config *tls.Config) *sniffer {
	s := &sniffer{Listener: l, config: config, ready: make(chan net.Conn), open: map[net.Conn]bool{}, done: make(chan struct{})}
	go s.accept()
	return s
}

// accept accepts connections until the listener closes.
func (s *sniffer) accept() {
	defer s.once.Do(func() { close(s.done) })
	for {
		c, err := s.Listener.Accept()
		if err != nil {
			return
		}
		if s.config == nil {
			s.offer(c)
			continue
		}
		s.mu.Lock()
		s.open[c] = true
		s.mu.Unlock()
		go s.detect(c)
	}
}

// detect reads the first byte to determine whether the connection uses TLS.
func (s *sniffer) detect(c net.Conn) {
	_ = c.SetReadDeadline(time.Now().Add(helloTimeout)) // if this fails, Close still unblocks the read
	r := bufio.NewReader(c)
	first, err := r.Peek(1)
	s.mu.Lock()
	delete(s.open, c)
	s.mu.Unlock()
	if err != nil {
		_ = c.Close()
		return
	}
	_ = c.SetReadDeadline(time.Time{})
	var conn net.Conn = &peeked{Conn: c, r: r}
	if first[0] == 0x16 {
		conn = tls.Server(conn, s.config)
	}
	s.offer(conn)
}

func (s *sniffer) offer(c net.Conn) {
	select {
	case s.ready <- c:
	case <-s.done:
		_ = c.Close()
	}
}

// Accept returns the next connection whose protocol has been detected.
func (s *sniffer) Accept() (net.Conn, error) {
	select {
	case c := <-s.ready:
		return c, nil
	case <-s.done:
		return nil, net.ErrClosed
	}
}

// Close closes the listener and any connections that have not sent data.
func (s *sniffer) Close() error {
	s.once.Do(func() { close(s.done) })
	s.mu.Lock()
	for c := range s.open {
		_ = c.Close()
	}
	s.mu.Unlock()
	return s.Listener.Close()
}

// peeked is a connection whose first bytes are already buffered in r.
type peeked struct {
	net.Conn
	r *bufio.Reader
}

func (p *peeked) Read(b []byte) (int, error) { return p.r.Read(b) }
