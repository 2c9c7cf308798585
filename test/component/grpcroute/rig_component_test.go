//go:build component

// Package grpcroute_test runs examples/features/grpc-route with a real gRPC client and servers.
package grpcroute_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

const example = "../../../examples/features/grpc-route"

// server identifies itself in its responses.
type server struct {
	pb.UnimplementedTestServiceServer
	name  string
	port  string
	calls chan string // the payloads of unary calls that have one
}

func startServer(t *testing.T, name string) *server {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	s := &server{name: name, port: strconv.Itoa(l.Addr().(*net.TCPAddr).Port), calls: make(chan string, 8)}
	g := grpc.NewServer()
	pb.RegisterTestServiceServer(g, s)
	go g.Serve(l)
	t.Cleanup(g.Stop)
	return s
}

func (s *server) EmptyCall(ctx context.Context, _ *pb.Empty) (*pb.Empty, error) {
	return &pb.Empty{}, grpc.SetTrailer(ctx, metadata.Pairs("server", s.name))
}

func (s *server) UnaryCall(ctx context.Context, r *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	if r.Payload != nil {
		s.calls <- string(r.Payload.Body)
	}
	experiment := strings.Join(metadata.ValueFromIncomingContext(ctx, "x-experiment"), ",")
	return &pb.SimpleResponse{ServerId: s.name, Username: experiment}, status.Error(codes.Code(r.ResponseStatus.GetCode()), r.ResponseStatus.GetMessage())
}

func (*server) StreamingOutputCall(r *pb.StreamingOutputCallRequest, stream pb.TestService_StreamingOutputCallServer) error {
	for _, p := range r.ResponseParameters {
		if err := stream.Send(&pb.StreamingOutputCallResponse{Payload: &pb.Payload{Body: make([]byte, p.Size)}}); err != nil {
			return err
		}
	}
	return nil
}

func (*server) StreamingInputCall(stream pb.TestService_StreamingInputCallServer) error {
	for size := 0; ; {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return stream.SendAndClose(&pb.StreamingInputCallResponse{AggregatedPayloadSize: int32(size)})
		} else if err != nil {
			return err
		}
		size += len(r.Payload.Body)
	}
}

func (*server) FullDuplexCall(stream pb.TestService_FullDuplexCallServer) error {
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := stream.Send(&pb.StreamingOutputCallResponse{Payload: r.Payload}); err != nil {
			return err
		}
	}
}

// gateway is a standalone instance that serves the example.
type gateway struct {
	*instance.Instance
	offset int
	canary *server
}

func startGateway(t *testing.T) *gateway {
	t.Helper()
	g, dir := &gateway{canary: startServer(t, "canary")}, t.TempDir()
	ports := strings.NewReplacer("18081", startServer(t, "stable").port, "18082", g.canary.port)
	for _, name := range []string{"gateway.yaml", "backends.yaml", "route.yaml"} {
		text, err := os.ReadFile(filepath.Join(example, name))
		must.NoError(t, err)
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(ports.Replace(string(text))), 0o600))
	}
	var err error
	g.offset, err = freeport.Offset(8080, 8443)
	must.NoError(t, err)
	g.Instance, err = instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t),
		Dir: dir, StateDir: filepath.Join(t.TempDir(), "state"), Offset: g.offset,
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(g.Dump())
		}
		must.NoError(t, g.Stop())
	})
	return g
}

func (g *gateway) dial(t *testing.T, host string, port int, creds credentials.TransportCredentials) pb.TestServiceClient {
	t.Helper()
	conn, err := grpc.NewClient(fmt.Sprintf("127.0.0.1:%d", port+g.offset), grpc.WithAuthority(fmt.Sprintf("%s:%d", host, port)),
		grpc.WithTransportCredentials(creds), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	must.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return pb.NewTestServiceClient(conn)
}

// addRoute adds a GRPCRoute for the host <name>.test and waits until it is live.
func (g *gateway) addRoute(t *testing.T, name, parent, rules string) {
	t.Helper()
	_, err := g.Apply(t.Context(), name+".yaml", fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: %s}
spec: {parentRefs: [{name: %s}], hostnames: [%[1]s.test], rules: [%[3]s]}
`, name, parent, rules))
	must.NoError(t, err)
}

func deadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}
