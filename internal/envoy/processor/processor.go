// Package processor builds the filters that call a user's external processor. A tenant of shared proxies runs that
// service, so the filters do not trust it (ADR 0097). Package stage runs them.
package processor

import (
	"errors"
	"math"
	"time"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	bufferv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/buffer/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_proc/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// Mode selects the parts of a request or response that a processor gets.
type Mode uint8

// The modes with a body include the headers.
const (
	None Mode = iota
	Headers
	BufferedBody
	StreamedBody
)

func (m Mode) headers() processv3.ProcessingMode_HeaderSendMode {
	if m == None {
		return processv3.ProcessingMode_SKIP
	}
	return processv3.ProcessingMode_SEND
}

func (m Mode) body() processv3.ProcessingMode_BodySendMode {
	switch m {
	case BufferedBody:
		return processv3.ProcessingMode_BUFFERED
	case StreamedBody:
		return processv3.ProcessingMode_STREAMED
	default:
		return processv3.ProcessingMode_NONE
	}
}

// Settings configures the processor of a route.
type Settings struct {
	Cluster, Authority string
	Request, Response  Mode
	// Timeout applies to each message.
	Timeout  time.Duration
	FailOpen bool
	// BodyBuffer is the size of the largest buffered body, in bytes.
	BodyBuffer uint64
	// Identity holds the lower-case names of further headers that the processor cannot change.
	Identity []string
}

// Chains returns the filters, in the order of their stages. Upgrades get filters that skip the body, which never ends.
func (s Settings) Chains() ([]stage.Chain, error) {
	upgrade := s
	upgrade.Request = min(s.Request, Headers)
	upgrade.Response = min(s.Response, Headers)
	save, saveErr := stage.New(stage.Save, script("save", saveScript))
	process, processErr := stage.NewWithUpgrade(stage.Process, s.process(), upgrade.process())
	restore, restoreErr := stage.NewWithUpgrade(stage.Restore, s.restore(), append(upgrade.restore(), s.upgradeGuards()...))
	process.Replays = s.Request == StreamedBody
	protected := protectedHeaders(s.Identity)
	process.Footprint += int64(regexFootprint * len(protected))
	if s.Request == BufferedBody || s.Response == BufferedBody {
		process.BodyBuffer = s.BodyBuffer
	}
	return []stage.Chain{save.NeverPausing(), process, restore}, errors.Join(saveErr, processErr, restoreErr, check.Regex(protected))
}

func (s Settings) process() []wire.Message {
	if s.Request != BufferedBody {
		return []wire.Message{s.call()}
	}
	return []wire.Message{&headersv3.HeaderMutation{Mutations: &headersv3.Mutations{RequestMutations: removeLength()}}, s.call()}
}

// restore returns the filters on the backend's side of the processor. The buffer gives a request its new length.
func (s Settings) restore() []wire.Message {
	filters := []wire.Message{script("restore", restoreScript)}
	if s.Response == BufferedBody {
		filters = append(filters, &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{ResponseMutations: removeLength()}})
	}
	if s.Request == BufferedBody {
		filters = append(filters, &bufferv3.Buffer{MaxRequestBytes: s.maxAnswer()})
	}
	return filters
}

// upgradeGuards returns the filters that stop the bodies which the processor would get if there were no upgrade.
func (s Settings) upgradeGuards() []wire.Message {
	var filters []wire.Message
	if s.Request > Headers {
		filters = append(filters, script("handshake", handshakeScript))
	}
	if s.Response > Headers {
		filters = append(filters, script("refusal", refusalScript))
	}
	return filters
}

// removeLength lets a buffered body change its size. The processor cannot set the header, because Envoy would
// forward a wrong value.
func removeLength() []*mutationv3.HeaderMutation {
	return []*mutationv3.HeaderMutation{{Action: &mutationv3.HeaderMutation_Remove{Remove: "content-length"}}}
}

// maxAnswer returns the limit for one message of the processor, in bytes.
func (s Settings) maxAnswer() *wrapperspb.UInt32Value {
	if max(s.Request, s.Response) <= Headers {
		return wrapperspb.UInt32(wire.MaxCallResponse)
	}
	return wrapperspb.UInt32(uint32(min(s.BodyBuffer+wire.MaxCallResponse, math.MaxUint32)))
}

// call relies on Envoy's defaults, with which a processor cannot change its mode, its timeout or dynamic metadata.
func (s Settings) call() *processv3.ExternalProcessor {
	service := &corev3.GrpcService_EnvoyGrpc{ClusterName: s.Cluster, Authority: s.Authority, MaxReceiveMessageLength: s.maxAnswer()}
	return &processv3.ExternalProcessor{
		GrpcService: &corev3.GrpcService{TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{EnvoyGrpc: service}},
		ProcessingMode: &processv3.ProcessingMode{
			RequestHeaderMode: s.Request.headers(), RequestBodyMode: s.Request.body(),
			ResponseHeaderMode: s.Response.headers(), ResponseBodyMode: s.Response.body(),
		},
		StatPrefix:       "processor",
		MessageTimeout:   durationpb.New(s.Timeout),
		FailureModeAllow: s.FailOpen,
		RouteCacheAction: processv3.ExternalProcessor_RETAIN,
		MutationRules: &mutationv3.HeaderMutationRules{
			DisallowSystem: wrapperspb.Bool(true), DisallowExpression: wire.Regex(protectedHeaders(s.Identity)),
		},
		ForwardRules: &processv3.HeaderForwardingRules{
			DisallowedHeaders: &matcherv3.ListStringMatcher{Patterns: []*matcherv3.StringMatcher{wire.String(internalHeaders, true)}},
		},
	}
}
