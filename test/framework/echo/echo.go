// Package echo is the backend for the feature examples and tests. It is an HTTP server that records
// requests and responds with a JSON description of each one. It serves HTTP/1.0, HTTP/1.1, HTTP/2 and
// WebSocket on one port, with or without TLS. It does not depend on Aether.
//
// These request headers control the response:
//
//	echo-status: 503           respond with this status instead of 200
//	echo-fail: 2               respond 503 to the first two requests with the same echo-id
//	echo-drop: 2               abort the first two requests with the same echo-id without a response
//	echo-delay: 2s             delay the response
//	echo-header: name: value   add a response header; may be repeated
//	echo-trailer: name: value  add a response trailer; may be repeated
//	echo-body: text            respond with this body instead of the JSON
//	echo-id: text              record the request under this ID
//
// Every response carries the server's name in the echo-backend header. An application/grpc request
// receives the JSON as a single message, followed by the trailer grpc-status: 0.
package echo

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Headers that identify the responding backend and the request.
const (
	BackendHeader = "echo-backend"
	IDHeader      = "echo-id"
)

// Config configures a Server.
type Config struct {
	Name    string      // required
	Address string      // IP address; defaults to 127.0.0.1
	Port    int         // 0 picks a free port
	TLS     *tls.Config // nil disables TLS; NextProtos is overridden
	// Handler replaces the echo behavior, for a backend that plays another role. It may be nil.
	Handler http.Handler
}

// Server is a running backend.
type Server struct {
	Name string
	Port int
	srv  *http.Server

	mu       sync.Mutex
	byID     map[string][]Seen // requests with an echo-id
	recorded chan struct{}     // closed and replaced when a request is recorded
	socket   map[net.Conn]bool // WebSocket connections, which http.Server does not close
}

// Start starts a server that runs until Close is called.
func Start(ctx context.Context, c Config) (*Server, error) {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", net.JoinHostPort(cmp.Or(c.Address, "127.0.0.1"), strconv.Itoa(c.Port)))
	if err != nil {
		return nil, fmt.Errorf("listen for backend %s: %w", c.Name, err)
	}
	s := &Server{
		Name: c.Name, Port: l.Addr().(*net.TCPAddr).Port,
		byID: map[string][]Seen{}, recorded: make(chan struct{}), socket: map[net.Conn]bool{},
	}
	config := c.TLS
	if config != nil {
		config = config.Clone()
		config.NextProtos = []string{"h2", "http/1.1"}
	}
	s.srv = &http.Server{
		Handler: s, ReadHeaderTimeout: time.Minute, Protocols: &http.Protocols{}, TLSConfig: config,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo), // aborted client connections are expected
	}
	if c.Handler != nil {
		s.srv.Handler = c.Handler
	}
	s.srv.Protocols.SetHTTP1(true)
	s.srv.Protocols.SetHTTP2(true)
	s.srv.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = s.srv.Serve(sniff(l, config)) }() // stopped by Close
	return s, nil
}

// Close stops the server and closes all its connections.
func (s *Server) Close() {
	_ = s.srv.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.socket {
		_ = c.Close()
	}
}

// Shutdown stops listening at once, and returns when all requests and WebSocket sessions have ended or
// ctx is done.
func (s *Server) Shutdown(ctx context.Context) error {
	if err := s.srv.Shutdown(ctx); err != nil {
		return err
	}
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		s.mu.Lock()
		open := len(s.socket)
		s.mu.Unlock()
		if open == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// Requests returns the requests with that echo-id, oldest first.
func (s *Server) Requests(id string) []Seen {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Seen(nil), s.byID[id]...)
}

// Recorded returns a channel that is closed when the next request with an echo-id arrives.
func (s *Server) Recorded() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.recorded
}

// record stores a request and returns the number of earlier requests with the same ID.
func (s *Server) record(id string, seen Seen) int {
	if id == "" {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	before := len(s.byID[id])
	s.byID[id] = append(s.byID[id], seen)
	close(s.recorded)
	s.recorded = make(chan struct{})
	return before
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.EqualFold(r.Header.Get("upgrade"), "websocket") {
		s.serveSocket(w, r)
		return
	}
	seen, err := readRequest(s.Name, r)
	if err != nil {
		return // the client disconnected or sent a malformed body
	}
	before := s.record(r.Header.Get(IDHeader), seen)
	if drop, err := strconv.Atoi(r.Header.Get("echo-drop")); err == nil && before < drop {
		panic(http.ErrAbortHandler) // the server closes the connection or resets the stream
	}
	if !pause(r) {
		return
	}
	out := w.Header()
	out.Set(BackendHeader, s.Name)
	for _, line := range r.Header.Values("echo-header") {
		name, value, _ := strings.Cut(line, ":")
		out.Add(strings.TrimSpace(name), strings.TrimSpace(value))
	}
	status := http.StatusOK
	if want, err := strconv.Atoi(r.Header.Get("echo-status")); err == nil {
		status = want
	}
	if fail, err := strconv.Atoi(r.Header.Get("echo-fail")); err == nil && before < fail {
		status = http.StatusServiceUnavailable
	}
	body, err := json.MarshalIndent(seen, "", "  ")
	if err != nil {
		return // unreachable: Seen holds only strings and numbers
	}
	body = append(body, '\n')
	if text, given := r.Header["Echo-Body"]; given {
		body = []byte(text[0])
	} else if out.Get("content-type") == "" {
		out.Set("content-type", "application/json")
	}
	if strings.HasPrefix(r.Header.Get("content-type"), "application/grpc") {
		out.Set("content-type", "application/grpc")
		out.Set(http.TrailerPrefix+"grpc-status", "0")
		body = message(body)
	}
	for _, line := range r.Header.Values("echo-trailer") {
		name, value, _ := strings.Cut(line, ":")
		out.Add(http.TrailerPrefix+strings.TrimSpace(name), strings.TrimSpace(value))
	}
	w.WriteHeader(status)
	if status != http.StatusNoContent && status != http.StatusNotModified {
		_, _ = w.Write(body) // the client may have disconnected
	}
}

// pause waits for the request's echo-delay. It returns false if the client disconnects first.
func pause(r *http.Request) bool {
	delay, err := time.ParseDuration(r.Header.Get("echo-delay"))
	if err != nil {
		return true
	}
	t := time.NewTimer(delay)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-r.Context().Done():
		return false
	}
}

// message frames a gRPC message.
func message(body []byte) []byte {
	head := make([]byte, 5, 5+len(body))
	binary.BigEndian.PutUint32(head[1:], uint32(len(body)))
	return append(head, body...)
}
