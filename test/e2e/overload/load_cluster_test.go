//go:build cluster

package overload_test

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"aether.io/aether/test/framework/flood"
)

// A load returns when it has sent everything, and holds its connections open until ctx is done. It
// ignores errors, which are the expected result of an overload.
type load func(ctx context.Context, address string, config *tls.Config)

// idleConnections opens HTTP/2 connections that send no request.
func idleConnections(ctx context.Context, address string, config *tls.Config) {
	const (
		clients, each = 8, 750
		preface       = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00" // with empty SETTINGS
	)
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: waitTimeout}, Config: config.Clone()}
	dialer.Config.NextProtos = []string{"h2"}
	var all sync.WaitGroup
	for range clients {
		all.Go(func() {
			for range each {
				if conn, err := dialer.DialContext(ctx, "tcp", address); err == nil {
					context.AfterFunc(ctx, func() { _ = conn.Close() })
					_, _ = io.WriteString(conn, preface)
				}
			}
		})
	}
	all.Wait()
}

// slowUploads starts all its requests while memory is still free. Each then sends almost 1 MiB, which
// Envoy keeps for a retry, and never finishes.
func slowUploads(http2 bool) load {
	const uploads, chunks, chunkBytes = 200, 60, 16 << 10
	return func(ctx context.Context, address string, config *tls.Config) {
		transport := &http.Transport{TLSClientConfig: config.Clone(), ForceAttemptHTTP2: http2}
		context.AfterFunc(ctx, transport.CloseIdleConnections)
		chunk := make([]byte, chunkBytes)
		var bodies []io.Writer
		for range uploads {
			r, w := io.Pipe()
			context.AfterFunc(ctx, func() { _ = r.Close() })
			go func() {
				defer r.Close()
				req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+flood.Sink, r)
				if resp, err := transport.RoundTrip(req); err == nil {
					_ = resp.Body.Close()
				}
			}()
			_, _ = w.Write(chunk) // returns once the request has started
			bodies = append(bodies, w)
		}
		pace := time.NewTicker(50 * time.Millisecond)
		defer pace.Stop()
		for range chunks {
			<-pace.C
			for _, body := range bodies {
				_, _ = body.Write(chunk)
			}
		}
	}
}
