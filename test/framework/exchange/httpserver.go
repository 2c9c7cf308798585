package exchange

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

const eventStream = "text/event-stream"

// connectionWindow is so large that the paused streams of a shared connection do not stall the others.
const connectionWindow = 1 << 30

type connKey struct{}

// ServeWeb serves HTTP/1, HTTP/2 and WebSocket. The listener may come from tls.NewListener.
func (s *Server) ServeWeb(t testing.TB, l net.Listener) {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	server := &http.Server{
		Handler: s.handler(t.Context()), Protocols: &protocols, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerConnection: connectionWindow},
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, conn)
		},
	}
	go server.Serve(l)
	t.Cleanup(func() { _ = server.Close() })
}

// ServeHTTP3 serves HTTP/3. The caller closes the socket.
func (s *Server) ServeHTTP3(t testing.TB, socket net.PacketConn, secure *tls.Config) {
	server := &http3.Server{Handler: s.handler(t.Context()), TLSConfig: secure, QUICConfig: quicConfig()}
	go server.Serve(socket)
	t.Cleanup(func() { _ = server.Close() })
}

// quicConfig tolerates long pauses and a busy machine.
func quicConfig() *quic.Config {
	return &quic.Config{HandshakeIdleTimeout: time.Minute, MaxIdleTimeout: time.Minute, KeepAlivePeriod: 5 * time.Second}
}

// handler ignores the request's context, which a half-close cancels.
func (s *Server) handler(ctx context.Context) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		e, result := s.attempt(r.URL.Path)
		switch {
		case result == nil:
			http.NotFound(w, r)
		case websocket.IsWebSocketUpgrade(r):
			result <- e.serveWebSocket(ctx, w, r)
		default:
			request, err := e.serveHTTP(ctx, w, r)
			result <- request
			if err != nil {
				panic(http.ErrAbortHandler)
			}
		}
	}
}

// serveHTTP returns an error if the response must not end normally.
func (e Exchange) serveHTTP(ctx context.Context, w http.ResponseWriter, r *http.Request) (request Received, err error) {
	if e.Order == Early && r.ProtoMajor > 1 {
		return Received{Err: errUnread}, e.respond(ctx, w, r)
	}
	if e.Order != InTurn {
		_ = http.NewResponseController(w).EnableFullDuplex() // only HTTP/1 needs it
	}
	e.Order.run(func() {
		request = e.Request.receive(ctx, r.Body)
		request.Trailer = r.Trailer.Get(trailerName)
	}, func() {
		if e.Order != InTurn || request.Err == nil {
			err = e.respond(ctx, w, r)
		}
	})
	return request, cmp.Or(err, request.Err)
}

func (e Exchange) respond(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	body, format := e.download(ctx), "%s"
	w.Header().Set("Content-Type", "text/plain")
	switch framing := e.Response.Framing; {
	case framing == Length:
		w.Header().Set("Content-Length", strconv.Itoa(e.Response.Size))
		body = io.LimitReader(body, int64(e.Response.Size)) // a pause after the end would delay the connection's next request
	case framing == Trailers:
		w.Header().Set("Trailer", trailerName)
		defer w.Header().Set(trailerName, trailerValue)
	case framing == UntilClose && r.ProtoMajor == 1:
		w.Header().Set("Transfer-Encoding", "identity") // net/http removes it, and closes the connection
	case framing == Events:
		w.Header().Set("Content-Type", eventStream)
		format = "data: %s\n\n"
	}
	w.WriteHeader(cmp.Or(e.Status, http.StatusOK))
	flush := w.(http.Flusher).Flush
	flush()
	err := send(func(p []byte) (int, error) {
		_, err := fmt.Fprintf(w, format, p)
		flush()
		return len(p), err
	}, body)
	if err != nil && r.ProtoMajor == 1 {
		e.Ending.interrupt(r.Context().Value(connKey{}).(net.Conn))
	}
	return err
}
