package bulk

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A method's name ends with the size of the download, or the name of the upload.
const downloadMethod, uploadMethod = "/bulk.Download/", "/bulk.Upload/"

// messages carries bytes on either end of a gRPC stream.
type messages struct {
	stream interface {
		SendMsg(any) error
		RecvMsg(any) error
	}
}

func (m messages) Write(p []byte) (int, error) { return len(p), m.stream.SendMsg(wrapperspb.Bytes(p)) }

func (m messages) copyTo(w io.Writer) (err error) {
	for err == nil {
		var message wrapperspb.BytesValue
		err = m.stream.RecvMsg(&message)
		if err == nil {
			_, err = w.Write(message.GetValue())
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (s Server) serveGRPC(_ any, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)
	if name, ok := strings.CutPrefix(method, uploadMethod); ok {
		return messages{stream}.copyTo(s.Sink(name))
	}
	size, err := strconv.ParseInt(strings.TrimPrefix(method, downloadMethod), 10, 64)
	if err != nil {
		return err
	}
	err = messages{stream}.copyTo(io.Discard) // Envoy resets a call that ends before its request
	if err != nil {
		return err
	}
	_, err = io.Copy(messages{stream}, Content(size))
	return err
}

func (c Client) call(ctx context.Context, method string, from io.Reader, to io.Writer) error {
	options := append(slices.Clone(c.Options), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return c.Target.Dial(ctx) }))
	conn, err := grpc.NewClient("passthrough:///"+c.Target.Host, options...)
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	_, sendErr := io.Copy(messages{stream}, from)
	_ = stream.CloseSend() // it never fails
	return errors.Join(sendErr, messages{stream}.copyTo(to))
}
