package exchange

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const (
	maxMessage = 64 << 20
	unaryKey   = "x-exchange-unary"
)

// ServeGRPC serves gRPC. The listener may come from tls.NewListener.
func (s *Server) ServeGRPC(t testing.TB, l net.Listener) {
	server := grpc.NewServer(grpc.UnknownServiceHandler(s.serveStream), grpc.MaxRecvMsgSize(maxMessage))
	go server.Serve(l)
	t.Cleanup(server.Stop)
}

func (s *Server) serveStream(_ any, stream grpc.ServerStream) (err error) {
	ctx := stream.Context()
	method, _ := grpc.Method(ctx)
	e, result := s.attempt(method)
	if result == nil {
		return status.Error(codes.NotFound, "unknown exchange")
	}
	m := messages{stream: stream, unary: len(metadata.ValueFromIncomingContext(ctx, unaryKey)) > 0}
	body := m.reader()
	if e.Ending == ClientStaysOpen {
		body = io.LimitReader(body, int64(e.Request.Size))
	}
	request := Received{Err: errUnread}
	e.Order.run(func() {
		if e.Order != Early {
			request = e.Request.receive(ctx, body)
		}
	}, func() {
		err = m.send(e.download(ctx))
	})
	result <- request
	stream.SetTrailer(metadata.Pairs(trailerName, trailerValue))
	if e.Status >= http.StatusBadRequest {
		return status.Error(codes.Unauthenticated, "denied")
	}
	return err
}

func (c *Client) runGRPC(ctx context.Context, call *call) (int, Received) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.newStream(ctx, call)
	if err != nil {
		return 0, Received{Err: err}
	}
	m := messages{stream: stream, unary: c.Protocol == GRPCUnary}
	var response Received
	Duplex.run(func() {
		err := m.send(call.upload(ctx))
		if errors.Is(err, errCut) {
			cancel()
		}
		if err == nil && call.Ending != ClientStaysOpen {
			_ = stream.CloseSend() // never fails
		}
	}, func() {
		response = call.receiveResponse(ctx, m.reader())
		cancel()
	})
	switch status.Code(response.Err) {
	case codes.OK:
		response.Trailer = strings.Join(stream.Trailer().Get(trailerName), ",")
		return http.StatusOK, response
	case codes.Unauthenticated, codes.PermissionDenied:
		response.Err = nil
		return http.StatusUnauthorized, response
	default:
		return 0, response
	}
}

func (c *Client) newStream(ctx context.Context, call *call) (grpc.ClientStream, error) {
	if c.channel == nil {
		options := []grpc.DialOption{
			grpc.WithTransportCredentials(insecure.NewCredentials()), // connect adds TLS
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: time.Minute}),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return c.connect(ctx, "h2") }),
		}
		if c.Window > 0 {
			options = append(options, grpc.WithStaticStreamWindowSize(int32(c.Window)))
		}
		channel, err := grpc.NewClient("passthrough:///"+c.Host, options...)
		if err != nil {
			return nil, err
		}
		c.channel = channel
		c.onClose(channel.Close)
	}
	for name := range c.Header {
		ctx = metadata.AppendToOutgoingContext(ctx, name, c.Header.Get(name))
	}
	streams := c.Protocol == GRPCStream
	if !streams {
		ctx = metadata.AppendToOutgoingContext(ctx, unaryKey, "true")
	}
	description := &grpc.StreamDesc{ClientStreams: streams, ServerStreams: streams}
	return c.channel.NewStream(ctx, description, call.path(), grpc.MaxCallRecvMsgSize(maxMessage))
}

// messages carries a body with one message per piece, or in a single message.
type messages struct {
	stream interface {
		SendMsg(m any) error
		RecvMsg(m any) error
	}
	unary bool
}

func (m messages) send(body io.Reader) error {
	if !m.unary {
		return send(func(p []byte) (int, error) { return len(p), m.stream.SendMsg(wrapperspb.Bytes(p)) }, body)
	}
	whole, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	return m.stream.SendMsg(wrapperspb.Bytes(whole))
}

func (m messages) reader() io.Reader {
	return joinMessages(func() ([]byte, error) {
		var message wrapperspb.BytesValue
		err := m.stream.RecvMsg(&message)
		return message.GetValue(), err
	})
}
