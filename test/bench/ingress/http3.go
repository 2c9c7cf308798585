package ingress

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

// awaitHTTP3 waits for a host's first 200 response over HTTP/3. It returns at once if the server has HTTP/3 off.
func (s *Server) awaitHTTP3(ctx context.Context, h Host, began time.Time) error {
	if !s.http3 {
		return nil
	}
	for {
		failure := s.getHTTP3(ctx, h)
		if failure == nil {
			return nil
		}
		if err := pause(ctx, began); err != nil {
			return fmt.Errorf("%s is not live over HTTP/3: %w: %w", h.Name, err, failure)
		}
	}
}

// getHTTP3 sends one request on a new connection.
func (s *Server) getHTTP3(ctx context.Context, h Host) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	transport := &http3.Transport{
		TLSClientConfig: h.TLS(),
		Dial: func(ctx context.Context, _ string, t *tls.Config, q *quic.Config) (*quic.Conn, error) {
			return quic.DialAddr(ctx, s.quic, t, q)
		},
	}
	defer func() { _ = transport.Close() }()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+h.Name+"/", http.NoBody)
	if err != nil {
		return err
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%w %d", errStatus, resp.StatusCode)
	}
	return nil
}
