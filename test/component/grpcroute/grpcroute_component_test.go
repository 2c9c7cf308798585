//go:build component

package grpcroute_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

func TestUnaryCalls(t *testing.T) {
	g := startGateway(t)
	client := g.dial(t, "grpc.example.com", 8080, insecure.NewCredentials())

	t.Run("metadata selects the backend and its filters", func(t *testing.T) {
		var header metadata.MD
		got, err := client.UnaryCall(metadata.AppendToOutgoingContext(deadline(t), "track", "canary"), &pb.SimpleRequest{}, grpc.Header(&header))
		must.NoError(t, err)
		if got.ServerId != "canary" || got.Username != "new-cart" || !slices.Equal(header["x-track"], []string{"canary"}) {
			t.Errorf("got %v with header %v", got, header)
		}
	})
	t.Run("a backend's error reaches the client", func(t *testing.T) {
		_, err := client.UnaryCall(deadline(t), &pb.SimpleRequest{ResponseStatus: &pb.EchoStatus{Code: int32(codes.NotFound), Message: "no cart"}})
		if s := status.Convert(err); s.Code() != codes.NotFound || s.Message() != "no cart" {
			t.Errorf("got %v", err)
		}
	})
	t.Run("weights split the calls of one connection", func(t *testing.T) {
		count := map[string]int{}
		for range 600 {
			var trailer metadata.MD
			_, err := client.EmptyCall(deadline(t), &pb.Empty{}, grpc.Trailer(&trailer))
			must.NoError(t, err)
			count[trailer["server"][0]]++
		}
		if n := count["canary"]; n < 80 || n > 220 { // more than six standard deviations
			t.Errorf("got %v, want about 150 calls to the canary", count)
		}
	})
	t.Run("a mirror receives a copy", func(t *testing.T) {
		g.addRoute(t, "mirror", "web", `{backendRefs: [{name: stable, port: 80}], filters: [{type: RequestMirror, requestMirror: {backendRef: {name: canary, port: 80}}}]}`)
		ctx := deadline(t)
		got, err := g.dial(t, "mirror.test", 8080, insecure.NewCredentials()).UnaryCall(ctx, &pb.SimpleRequest{Payload: &pb.Payload{Body: []byte("copy")}})
		must.NoError(t, err)
		select {
		case body := <-g.canary.calls:
			if body != "copy" || got.ServerId != "stable" {
				t.Errorf("the mirror got %q and the client got %v", body, got)
			}
		case <-ctx.Done():
			t.Error("the mirror received no call")
		}
	})
	const stable = "backendRefs: [{name: stable, port: 80}]"
	for name, c := range map[string]struct {
		rule string
		want []codes.Code
	}{
		"method-only":     {`matches: [{method: {method: UnaryCall}}], ` + stable, []codes.Code{codes.OK}},
		"regex":           {`matches: [{method: {type: RegularExpression, service: "^grpc[.].*$", method: "^Unary.+"}}], ` + stable, []codes.Code{codes.OK}},
		"no-match":        {`matches: [{method: {method: Unary}}], ` + stable, []codes.Code{codes.Unimplemented}},
		"no-backend":      {``, []codes.Code{codes.Unavailable}},
		"missing-backend": {`backendRefs: [{name: stable, port: 80}, {name: missing, port: 80}]`, []codes.Code{codes.OK, codes.Unavailable}},
		"unknown-filter":  {`filters: [{type: ExtensionRef, extensionRef: {group: example.com, kind: Auth, name: a}}], ` + stable, []codes.Code{codes.Unavailable}},
	} {
		t.Run(name, func(t *testing.T) {
			g.addRoute(t, name, "web", "{"+c.rule+"}")
			client := g.dial(t, name+".test", 8080, insecure.NewCredentials())
			var got []codes.Code
			for range 40 {
				_, err := client.UnaryCall(deadline(t), &pb.SimpleRequest{})
				got = append(got, status.Code(err))
			}
			slices.Sort(got)
			if got = slices.Compact(got); !slices.Equal(got, c.want) {
				t.Errorf("got codes %v, want %v", got, c.want)
			}
		})
	}
	t.Run("unmatched calls fall through to an HTTPRoute without hostnames", func(t *testing.T) {
		g.addRoute(t, "partial", "web", `{matches: [{method: {method: UnaryCall}}], `+stable+`}`)
		_, err := g.Apply(t.Context(), "default.yaml", `apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: default}
spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: missing, port: 80}]}]}
`)
		must.NoError(t, err)
		client := g.dial(t, "partial.test", 8080, insecure.NewCredentials())
		_, err = client.UnaryCall(deadline(t), &pb.SimpleRequest{})
		must.NoError(t, err)
		if _, err = client.EmptyCall(deadline(t), &pb.Empty{}); status.Code(err) != codes.Unknown {
			t.Errorf("got %v, want the HTTPRoute's status 500 as code Unknown", err)
		}
	})
}

func TestStreams(t *testing.T) {
	g := startGateway(t)
	ca := keypair.Authority(t, "ca", nil)
	leaf := keypair.New(t, &x509.Certificate{DNSNames: []string{"tls.test"}}, ca)
	_, err := g.Apply(t.Context(), "https.yaml", fmt.Sprintf(`apiVersion: v1
kind: Secret
metadata: {name: tls}
type: kubernetes.io/tls
stringData: {tls.crt: %q, tls.key: %q}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: secure}
spec:
  gatewayClassName: coxswain
  listeners: [{name: https, protocol: HTTPS, port: 8443, tls: {certificateRefs: [{name: tls}]}}]
`, leaf.CertPEM(), leaf.KeyPEM(t)))
	must.NoError(t, err)
	g.addRoute(t, "tls", "secure", `{backendRefs: [{name: canary, port: 80}]}`)

	const messages, size = 8, 1 << 20 // each message exceeds the HTTP/2 stream window
	for name, client := range map[string]pb.TestServiceClient{
		"h2c": g.dial(t, "grpc.example.com", 8080, insecure.NewCredentials()),
		"tls": g.dial(t, "tls.test", 8443, credentials.NewClientTLSFromCert(ca.Pool(), "")),
	} {
		t.Run(name+" server stream", func(t *testing.T) {
			stream, err := client.StreamingOutputCall(deadline(t), &pb.StreamingOutputCallRequest{
				ResponseParameters: slices.Repeat([]*pb.ResponseParameters{{Size: size}}, messages),
			})
			must.NoError(t, err)
			for range messages {
				if got, err := stream.Recv(); len(got.GetPayload().GetBody()) != size {
					t.Fatalf("got %d bytes and error %v", len(got.GetPayload().GetBody()), err)
				}
			}
			if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
				t.Errorf("the stream ended with %v", err)
			}
		})
		t.Run(name+" client stream", func(t *testing.T) {
			stream, err := client.StreamingInputCall(deadline(t))
			must.NoError(t, err)
			for range messages {
				must.NoError(t, stream.Send(&pb.StreamingInputCallRequest{Payload: &pb.Payload{Body: make([]byte, size)}}))
			}
			if got, err := stream.CloseAndRecv(); got.GetAggregatedPayloadSize() != messages*size {
				t.Errorf("got %v and error %v", got, err)
			}
		})
		t.Run(name+" bidirectional stream survives route changes", func(t *testing.T) {
			stream, err := client.FullDuplexCall(deadline(t))
			must.NoError(t, err)
			for i := range 3 { // each reply arrives before the next request, so nothing is buffered
				text := fmt.Sprintf("%s-%d", name, i)
				must.NoError(t, stream.Send(&pb.StreamingOutputCallRequest{Payload: &pb.Payload{Body: []byte(text)}}))
				if got, err := stream.Recv(); string(got.GetPayload().GetBody()) != text {
					t.Fatalf("got %v and error %v, want %q", got, err, text)
				}
				g.addRoute(t, text, map[string]string{"h2c": "web", "tls": "secure"}[name], "{}")
			}
			must.NoError(t, stream.CloseSend())
			if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
				t.Errorf("the stream ended with %v", err)
			}
		})
	}
}
