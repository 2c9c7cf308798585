package rig

import (
	"errors"
	"io"
	"net"
	"net/http"
	"time"
)

// Backend is an HTTP server on a non-loopback address of this host. The API server rejects loopback
// addresses in EndpointSlices.
type Backend struct {
	IP   string
	Port int32
	Body string // sent in every response
	srv  *http.Server
}

// AddBackend starts a backend, which runs until Close.
func (r *Rig) AddBackend(body string) (*Backend, error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	for _, a := range addresses {
		ip, _, err := net.ParseCIDR(a.String())
		if err != nil || ip.To4() == nil || !ip.IsGlobalUnicast() {
			continue
		}
		l, err := net.Listen("tcp", net.JoinHostPort(ip.String(), "0"))
		if err != nil {
			return nil, err
		}
		b := &Backend{IP: ip.String(), Port: int32(l.Addr().(*net.TCPAddr).Port), Body: body}
		b.srv = &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, body)
		})}
		go func() { _ = b.srv.Serve(l) }() // ends with close
		r.stop = append(r.stop, b.close)
		return b, nil
	}
	return nil, errors.New("the backend needs a non-loopback IPv4 address, and this host has none")
}

func (b *Backend) close() { _ = b.srv.Close() }
