//go:build component

package envoy_test

import (
	"context"
	"fmt"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	grpcstatus "google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"aether.io/aether/internal/envoy"
)

func TestGRPCRouteWithoutValidBackendIsUnavailable(t *testing.T) {
	f := serveFiltered(t,
		envoy.Route{Name: "ns/r/0/0", Path: at("/NoBackends"), GRPC: true},
		envoy.Route{Name: "ns/r/1/0", Path: at("/InvalidBackend"), GRPC: true, Backends: to("")},
		envoy.Route{Name: "ns/r/2/0", Path: at("/ZeroWeight"), GRPC: true, Backends: []envoy.WeightedBackend{{Cluster: "ns/a/80"}}},
		envoy.Route{Name: "ns/r/3/0", Path: at("/HTTPRoute")},
	)
	for mode, port := range f.ports {
		for kind, host := range f.hosts {
			t.Run(mode+", "+kind, func(t *testing.T) {
				conn, err := grpc.NewClient(fmt.Sprintf("127.0.0.1:%d", port), grpc.WithAuthority(host), grpc.WithTransportCredentials(insecure.NewCredentials()))
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
				defer cancel()
				for method, want := range map[string]codes.Code{
					"/NoBackends/Get":     codes.Unavailable,
					"/InvalidBackend/Get": codes.Unavailable,
					"/ZeroWeight/Get":     codes.Unavailable,
					// These two show that UNAVAILABLE comes from the route and not from a failed connection.
					"/HTTPRoute/Get": codes.Unknown,
					"/NoRoute/Get":   codes.Unimplemented,
				} {
					if err := conn.Invoke(ctx, method, &emptypb.Empty{}, &emptypb.Empty{}); grpcstatus.Code(err) != want {
						t.Errorf("%s: got %v, want %s", method, err, want)
					}
				}
			})
		}
	}
}
