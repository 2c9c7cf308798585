package flood

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"aether.io/aether/test/framework/traffic"
)

const (
	// head is the number of bytes that a transfer moves at full speed, which makes the kernel grow its buffers.
	// It is a little less than Envoy keeps for a retry.
	head = 960 << 10
	// After that, a transfer moves trickleBytes in each trickleInterval.
	trickleBytes    = 8 << 10
	trickleInterval = 4 * time.Second
)

// Transfer is a request to a Server that starts fast, calls slowed, and continues slowly until it fails or ctx ends.
type Transfer func(ctx context.Context, via http.RoundTripper, url string, slowed func())

// Start starts n transfers, of which atOnce are fast at a time. It returns when all have slowed down or failed, with the
// number that slowed down.
func (transfer Transfer) Start(ctx context.Context, via http.RoundTripper, url string, n, atOnce int) int {
	var count atomic.Int64
	var pending sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for range n {
		slots <- struct{}{}
		pending.Add(1)
		release := sync.OnceFunc(func() {
			<-slots
			pending.Done()
		})
		go func() { // ends with ctx
			defer release()
			transfer(ctx, via, url, func() {
				count.Add(1)
				release()
			})
		}()
	}
	pending.Wait()
	return int(count.Load())
}

// Transport returns a transport for plaintext HTTP/1 or HTTP/2 that buffers little itself.
func Transport(dial traffic.Dial, http2 bool) *http.Transport {
	t := &http.Transport{Protocols: &http.Protocols{}, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: socketBuffer}}
	t.Protocols.SetHTTP1(!http2)
	t.Protocols.SetUnencryptedHTTP2(http2)
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err == nil {
			limitBuffers(conn)
		}
		return conn, err
	}
	return t
}

// SlowDownload is a Transfer whose client reads slowly.
func SlowDownload(ctx context.Context, via http.RoundTripper, url string, slowed func()) {
	send(ctx, via, url+Endless, nil, func(body io.Reader) { copySlowly(ctx, io.Discard, body, slowed) })
}

// SlowUpload is a Transfer whose client sends slowly.
func SlowUpload(ctx context.Context, via http.RoundTripper, url string, slowed func()) {
	upload(ctx, via, url+Sink, func(w io.Writer) { copySlowly(ctx, w, filler{}, slowed) })
}

// BlockedUpload is a Transfer whose server reads slowly.
func BlockedUpload(ctx context.Context, via http.RoundTripper, url string, slowed func()) {
	upload(ctx, via, url+slowSink, func(w io.Writer) {
		if _, err := io.CopyN(w, filler{}, head); err != nil {
			return
		}
		slowed()
		_, _ = io.Copy(w, filler{})
	})
}

func upload(ctx context.Context, via http.RoundTripper, url string, write func(io.Writer)) {
	r, w := io.Pipe()
	defer w.CloseWithError(io.ErrUnexpectedEOF)
	go func() { // ends with ctx
		send(ctx, via, url, r, func(io.Reader) {})
		_ = r.Close()
	}()
	write(w)
}

// send ignores errors, which are the expected result of a flood.
func send(ctx context.Context, via http.RoundTripper, url string, body io.Reader, read func(io.Reader)) {
	method := http.MethodGet
	if body != nil {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return
	}
	resp, err := via.RoundTrip(req)
	if err != nil {
		return
	}
	defer resp.Body.Close()
	read(resp.Body)
}

func copySlowly(ctx context.Context, to io.Writer, from io.Reader, slowed func()) {
	_, err := io.CopyN(struct{ io.Writer }{to}, from, head) // io.Discard would read in small pieces
	if err != nil {
		return
	}
	slowed()
	for err == nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(trickleInterval):
			_, err = io.CopyN(to, from, trickleBytes)
		}
	}
}

// filler is an endless reader that leaves the buffer as it is.
type filler struct{}

func (filler) Read(p []byte) (int, error) { return len(p), nil }
