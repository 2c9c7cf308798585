package traffic

import (
	"cmp"
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/emptypb"
)

// call performs one unary gRPC call on the client's channel, which it creates on first use.
func (c *client) call(ctx context.Context) error {
	if c.grpc == nil {
		dial := c.dial
		channel, err := grpc.NewClient("passthrough:///"+c.address,
			grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) { return dial(ctx, "tcp", address) }),
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithAuthority(cmp.Or(c.host, c.address)))
		if err != nil {
			return err
		}
		c.grpc = channel
	}
	// By default the echo server responds with JSON, which is not a protobuf message.
	ctx = metadata.AppendToOutgoingContext(ctx, "echo-body", "")
	return c.grpc.Invoke(ctx, "/echo.Echo/Call", &emptypb.Empty{}, &emptypb.Empty{})
}
