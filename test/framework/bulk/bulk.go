// Package bulk moves known bytes through a test bed at full speed, with net/http and grpc-go.
// Its HTTP server suits any client program.
package bulk

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/testbed"
)

// block is the data that all content repeats. Its length is a prime, so that the loss of a buffer shifts the rest.
var block = sync.OnceValue(func() []byte {
	data := make([]byte, 1_000_003)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return data
})

type content struct{ offset int }

func (c *content) Read(p []byte) (int, error) {
	n := copy(p, block()[c.offset:])
	c.offset = (c.offset + n) % len(block())
	return n, nil
}

// Content returns the bytes of a transfer.
func Content(size int64) io.Reader { return io.LimitReader(&content{}, size) }

// Server serves the plaintext backends of test beds until the test ends.
type Server struct {
	T testing.TB
	// Sink returns the destination of the upload with a name. Only uploads need it.
	Sink func(name string) io.Writer
}

// Serve is for [testbed.Config]. It answers HTTP on every backend but those for gRPC.
func (s Server) Serve(b testbed.Backend) {
	if b.Protocol == testbed.GRPC {
		server := grpc.NewServer(grpc.UnknownServiceHandler(s.serveGRPC))
		s.T.Cleanup(server.Stop)
		go func() { _ = server.Serve(b.Listener) }()
		return
	}
	const window = 16 << 20 // the default of 1 MiB would limit a direct upload
	server := &http.Server{Handler: s, Protocols: &http.Protocols{}, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerConnection: window, MaxReceiveBufferPerStream: window}}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	s.T.Cleanup(func() { _ = server.Close() })
	go func() { _ = server.Serve(b.Listener) }()
}

// Client makes one connection for each transfer.
type Client struct {
	Target   testbed.Target
	Protocol testbed.Protocol // HTTP1, H2C or GRPC
	Options  []grpc.DialOption
}

// Download copies the Content of a size from the Server.
func (c Client) Download(ctx context.Context, size int64, to io.Writer) error {
	if c.Protocol == testbed.GRPC {
		return c.call(ctx, fmt.Sprint(downloadMethod, size), http.NoBody, to)
	}
	return c.request(must.OrPanic(http.NewRequestWithContext(ctx, http.MethodGet, c.Target.URL()+Path(size, true), http.NoBody)), to)
}

// Upload copies the Content of a size to the Server's Sink.
func (c Client) Upload(ctx context.Context, size int64, name string) error {
	if c.Protocol == testbed.GRPC {
		return c.call(ctx, uploadMethod+name, Content(size), io.Discard)
	}
	req := must.OrPanic(http.NewRequestWithContext(ctx, http.MethodPost, c.Target.URL()+"/"+name, Content(size)))
	req.ContentLength = size
	return c.request(req, io.Discard)
}
