package traffic

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_proc/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// ActiveLimit limits the requests in progress of each client address. Envoy has no such filter, so each request holds
// a stream to aether-proxy, which counts the streams (ADR 0075).
type ActiveLimit struct {
	Owner    string // limits with the same owner share their counts
	Requests uint32
	Status   uint32 // the HTTP status for requests over the limit; 0 means 429
}

// Chain returns the filter.
func (l ActiveLimit) Chain() (stage.Chain, error) {
	if l.Requests == 0 {
		return stage.Chain{}, errors.New("the number of requests must be at least 1")
	}
	owner := base64.RawURLEncoding.EncodeToString([]byte(l.Owner))
	service := proxyService()
	service.InitialMetadata = []*corev3.HeaderValue{{
		Key:   wire.ActiveLimitKey,
		Value: fmt.Sprintf(wire.ActiveLimitFormat, l.Requests, cmp.Or(l.Status, 429), owner, "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"),
	}}
	chain, err := stage.New(stage.ClientLimit, &processv3.ExternalProcessor{
		GrpcService: service, FailureModeAllow: true, MessageTimeout: durationpb.New(counterTimeout),
		RouteCacheAction: processv3.ExternalProcessor_RETAIN,
		// Envoy closes the stream after the last message that it could send, so trailers keep it open to the end.
		ProcessingMode: &processv3.ProcessingMode{ResponseHeaderMode: processv3.ProcessingMode_SKIP, ResponseTrailerMode: processv3.ProcessingMode_SEND},
		ForwardRules: &processv3.HeaderForwardingRules{ // the service needs no header, but the list cannot be empty
			AllowedHeaders: &matcherv3.ListStringMatcher{Patterns: []*matcherv3.StringMatcher{wire.String(":method", false)}},
		},
	})
	chain.Name = "/active" // the policy's rate limits have the same stage
	return chain, err
}
