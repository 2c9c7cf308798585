package traffic

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	bufferv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/buffer/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// Buffer collects request bodies in memory, and gives them a Content-Length (ADR 0090). It skips gRPC calls, whose
// client may wait for a response before it ends the request.
type Buffer struct {
	MaxBytes      uint64 // a body with a larger Content-Length is streamed
	UnknownLength bool   // also buffer bodies without a length; those above MaxBytes get 413
	BodyLimit     uint64 // an earlier filter rejects larger bodies; 0 if there is none
	NoGRPC        bool   // no backend can answer a gRPC call; without that exception, a route needs less memory
}

// Chain returns the filter.
func (b Buffer) Chain() (stage.Chain, error) {
	var p wire.Packer
	filter := &bufferv3.Buffer{MaxRequestBytes: wrapperspb.UInt32(uint32(min(b.MaxBytes, math.MaxUint32)))}
	chain, err := stage.NewBuffer(wire.AllOf(b.fits(&p), b.notGRPC(&p)), filter)
	return chain, errors.Join(p.Err(), err)
}

func (b Buffer) notGRPC(p *wire.Packer) *wire.Predicate {
	if b.NoGRPC {
		return nil
	}
	grpc := &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Prefix{Prefix: "application/grpc"}}
	return wire.Not(p.HasHeader("grpc", "content-type", grpc))
}

// fits returns the condition on the length. Most Ingresses need none, which saves 5 kB for each route.
func (b Buffer) fits(p *wire.Packer) *wire.Predicate {
	length := func(pattern string) *wire.Predicate {
		return p.HasHeader("length", "content-length", wire.MatcherRegex(pattern))
	}
	switch {
	case !b.UnknownLength:
		return length(atMost(b.MaxBytes))
	case b.BodyLimit > 0 && b.BodyLimit <= b.MaxBytes:
		return nil
	}
	return wire.AnyOf(length(atMost(b.MaxBytes)), wire.Not(length(`\d+`)))
}

// atMost returns a regular expression for the numbers from 0 to n. Envoy's matchers cannot compare numbers.
func atMost(n uint64) string {
	digits := strconv.FormatUint(n, 10)
	branches := []string{fmt.Sprintf(`\d{0,%d}`, len(digits)-1)}
	for i, digit := range digits {
		if digit > '0' {
			branches = append(branches, fmt.Sprintf(`%s[0-%c]\d{%d}`, digits[:i], digit-1, len(digits)-i-1))
		}
	}
	return strings.Join(append(branches, digits), "|")
}
