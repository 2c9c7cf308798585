package instance

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// Backend is an HTTP server on 127.0.0.1 that responds with its name.
type Backend struct {
	Name string
	Port int
	srv  *http.Server
}

// StartBackend starts a Backend. It picks a free port if port is 0 or in use.
func StartBackend(name string, port int) (*Backend, error) {
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		l, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		return nil, err
	}
	b := &Backend{Name: name, Port: l.Addr().(*net.TCPAddr).Port}
	b.srv = &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, name)
	})}
	go func() { _ = b.srv.Serve(l) }() // stopped by Close
	return b, nil
}

// Close stops the server.
func (b *Backend) Close() { _ = b.srv.Close() }
