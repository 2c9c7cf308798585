package xds

import (
	"context"
	"fmt"
	"log/slog"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/proxy/xds/kind"
)

// outboxSize exceeds the maximum number of in-flight responses: one of each kind, plus the extra
// secret and cluster responses that package delta allows.
const outboxSize = 32

// stream is one xDS stream from Envoy. The loop decides which stream is active.
type stream struct {
	outbox  chan *discoveryv3.DeltaDiscoveryResponse // from the loop
	aborted chan struct{}                            // closed by the loop when the stream is replaced or stuck
	known   bool                                     // Envoy has sent its node information; owned by the loop
}

// fromEnvoy is a request and the stream it arrived on.
type fromEnvoy struct {
	stream *stream
	req    *discoveryv3.DeltaDiscoveryRequest
}

// service implements the aggregated discovery service (ADS).
type service struct {
	discoveryv3.UnimplementedAggregatedDiscoveryServiceServer
	*Server
}

// DeltaAggregatedResources serves one stream. A new stream replaces the previous one, because Envoy
// uses only one and may reconnect before the server notices the disconnect.
func (s service) DeltaAggregatedResources(g discoveryv3.AggregatedDiscoveryService_DeltaAggregatedResourcesServer) error {
	ctx := g.Context()
	st := &stream{outbox: make(chan *discoveryv3.DeltaDiscoveryResponse, outboxSize), aborted: make(chan struct{})}
	select {
	case s.opened <- st:
	case <-s.stopped:
		return status.Error(codes.Unavailable, "stopped")
	case <-ctx.Done():
		return ctx.Err() //nolint:wrapcheck // returned to gRPC unchanged
	}
	defer func() {
		select {
		case s.closed <- st:
		case <-s.stopped:
		}
	}()
	received := make(chan error, 1)
	// The goroutine exits when this function returns, which ends the stream.
	go func() { received <- s.receive(ctx, st, g.Recv) }()
	// Runs until Envoy disconnects, another stream takes over, or the server stops.
	for {
		select {
		case r := <-st.outbox:
			s.cfg.configureSockets(r)
			if err := g.Send(r); err != nil {
				return err //nolint:wrapcheck // returned to gRPC unchanged
			}
		case err := <-received:
			return err
		case <-st.aborted:
			return status.Error(codes.Aborted, "another stream has taken over")
		case <-s.stopped:
			return status.Error(codes.Unavailable, "stopped")
		}
	}
}

// receive forwards requests to the loop until the stream ends.
func (s service) receive(ctx context.Context, st *stream, recv func() (*discoveryv3.DeltaDiscoveryRequest, error)) error {
	for {
		req, err := recv()
		if err != nil {
			return err
		}
		if req.GetTypeUrl() == kind.Listeners.TypeURL() && s.cfg.OnListeners != nil {
			s.cfg.OnListeners()
		}
		select {
		case s.inbox <- fromEnvoy{stream: st, req: req}:
		case <-ctx.Done():
			return ctx.Err() //nolint:wrapcheck // returned to gRPC unchanged
		case <-s.stopped:
			return status.Error(codes.Unavailable, "stopped")
		}
	}
}

// envoyVersion returns the version that a node reports, such as "1.40.0".
func envoyVersion(n *corev3.Node) string {
	v := n.GetUserAgentBuildVersion().GetVersion()
	if v == nil {
		return n.GetUserAgentVersion()
	}
	return fmt.Sprintf("%d.%d.%d", v.GetMajorNumber(), v.GetMinorNumber(), v.GetPatch())
}

// request and response format xDS messages for the debug log, without resource payloads.
type (
	request struct {
		*discoveryv3.DeltaDiscoveryRequest
	}
	response struct {
		*discoveryv3.DeltaDiscoveryResponse
	}
)

// LogValue implements slog.LogValuer.
func (r request) LogValue() slog.Value {
	return slog.StringValue(fmt.Sprintf("%s nonce=%s subscribe=%q unsubscribe=%q has=%d error=%q", r.GetTypeUrl(), r.GetResponseNonce(),
		r.GetResourceNamesSubscribe(), r.GetResourceNamesUnsubscribe(), len(r.GetInitialResourceVersions()), r.GetErrorDetail().GetMessage()))
}

// LogValue implements slog.LogValuer.
func (r response) LogValue() slog.Value {
	return slog.StringValue(fmt.Sprintf("%s nonce=%s resources=%d removed=%q", r.GetTypeUrl(), r.GetNonce(), len(r.GetResources()), r.GetRemovedResources()))
}
