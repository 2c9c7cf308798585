// Package firewall builds the filter that sends requests to the web application firewall in aether-proxy, and
// defines the settings and results that the two exchange (ADR 0098). Package waf runs the rules.
package firewall

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_proc/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// Each stream has this gRPC metadata.
const (
	SettingsKey = "aether-firewall"
	ProtocolKey = "aether-protocol"
	// BacklogKey has the number of bytes of the body that arrived while earlier filters paused the request. Envoy
	// sends them in one message.
	BacklogKey = "aether-backlog"
)

// StreamWindow is the number of bytes that Envoy may send ahead of the server's reads on one stream.
const StreamWindow = 64 << 10

// MaxBodyLimit is the largest [Settings.BodyLimit].
const MaxBodyLimit = 1 << 20

// Envoy waits this long for a verdict, which includes the time in which the client sends the body.
const (
	enforceTimeout = 90 * time.Second
	auditTimeout   = 2 * time.Second
)

// Settings configures the firewall of a route. Envoy sends them with each request, so the server has no configuration.
type Settings struct {
	// Namespace selects the share of CPU time and memory that the requests use.
	Namespace     string  `json:"namespace"`
	Enforce       bool    `json:"enforce,omitempty"`
	ParanoiaLevel int     `json:"paranoiaLevel"`
	ExcludedRules []Range `json:"excludedRules,omitempty"`
	// BodyLimit is the number of bytes of a body that are inspected. The route's buffer must hold as many.
	BodyLimit    int  `json:"bodyLimit,omitempty"`
	RejectLarger bool `json:"rejectLarger,omitempty"`
	// GRPC is true if a backend can answer gRPC calls. Only then do their messages pass without inspection.
	GRPC bool `json:"grpc,omitempty"`
}

// Range holds the first and the last of consecutive rule IDs.
type Range [2]int

// HasScoring reports whether the range has one of the rules that set up the score of a request, or that evaluate it.
func (r Range) HasScoring() bool {
	overlaps := func(first, last int) bool { return r[0] <= last && first <= r[1] }
	return overlaps(901000, 901999) || overlaps(949000, 949999)
}

// ParseSettings decodes the value of SettingsKey. It rejects the fields of a newer release, which could be stricter.
func ParseSettings(text string) (Settings, error) {
	var s Settings
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&s)
	if err != nil {
		return s, err
	}
	return s, s.validate()
}

func (s Settings) validate() error {
	switch {
	case s.ParanoiaLevel < 1 || s.ParanoiaLevel > 4:
		return fmt.Errorf("paranoia level %d is not between 1 and 4", s.ParanoiaLevel)
	case s.BodyLimit < 0 || s.BodyLimit > MaxBodyLimit:
		return fmt.Errorf("body limit %d is not between 0 and %d bytes", s.BodyLimit, MaxBodyLimit)
	}
	return nil
}

// Chain returns the filter. Envoy sends the body without waiting, and holds the whole request until the server
// answers the headers. The server then ends the stream, so the rest of a body goes straight to the backend.
func (s Settings) Chain() (stage.Chain, error) {
	encoded, err := json.Marshal(s)
	err = errors.Join(err, s.validate())
	if err != nil {
		return stage.Chain{}, err
	}
	timeout := auditTimeout
	if s.Enforce {
		timeout = enforceTimeout
	}
	chain, err := stage.New(stage.Firewall, &processv3.ExternalProcessor{
		GrpcService: &corev3.GrpcService{
			TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{ClusterName: wire.AuthCluster}},
			InitialMetadata: []*corev3.HeaderValue{
				{Key: SettingsKey, Value: string(encoded)}, {Key: ProtocolKey, Value: "%PROTOCOL%"}, {Key: BacklogKey, Value: "%BYTES_RECEIVED%"},
			},
		},
		StatPrefix: "firewall", FailureModeAllow: !s.Enforce, StatusOnError: &typev3.HttpStatus{Code: typev3.StatusCode_ServiceUnavailable},
		MessageTimeout: durationpb.New(timeout), RouteCacheAction: processv3.ExternalProcessor_RETAIN,
		ProcessingMode: &processv3.ProcessingMode{
			RequestBodyMode: processv3.ProcessingMode_STREAMED, ResponseHeaderMode: processv3.ProcessingMode_SKIP,
		},
		SendBodyWithoutWaitingForHeaderResponse: true,
		AllowContentLengthHeader:                true, // The server never changes a body.
		MetadataOptions: &processv3.MetadataOptions{
			ReceivingNamespaces: &processv3.MetadataOptions_MetadataNamespaces{Untyped: []string{Metadata}},
		},
	})
	chain.Replays = true
	return chain, err
}
