package nginx

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"k8s.io/utils/ptr"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// streamsBodies reads proxy-request-buffering.
func (r *reader) streamsBodies() bool {
	const name = "proxy-request-buffering"
	value := canonical(cmp.Or(r.text(name), "on"))
	if value != "true" && value != "false" {
		r.differs(name, "%q is neither on nor off, so bodies are streamed", r.text(name))
	}
	return value != "true"
}

// readBuffering reads the directive proxy_request_buffering.
func (b *block) readBuffering(args []string) {
	b.streams = new(strings.EqualFold(strings.Join(args, " "), "off"))
}

// limitBody gives a forwarding rule the size limit and the buffering of its location.
func (x *run) limitBody(s state, r *expansion.Rule) {
	in, own := s.at.ingress, s.blocks[0]
	limit := ptr.Deref(own.maxBody, in.maxBody)
	if limit > 0 {
		r.Traffic.MaxRequestBodyKiB = new(int32(min((limit+1023)>>10, math.MaxInt32)))
		r.Options.MaxBodyBytes = limit
	}
	if r.HTTP2 || ptr.Deref(own.streams, in.streams) { // grpc_pass never buffers
		r.Traffic.RequestBuffering = trafficv1.BufferingDisabled
		return
	}
	size := x.env.RequestBuffer()
	if limit > 0 && limit <= size {
		r.Traffic.RequestBuffering = trafficv1.BufferingFull
		return
	}
	// Envoy cannot start to stream a body that outgrows the buffer.
	r.Traffic.RequestBuffering = trafficv1.BufferingKnownLength
	if x.owns(s) {
		x.note(finding(report.ReasonBehaviorDiffers, in.field("proxy-body-size"), 0, "%s", unbuffered(limit, size)))
	}
}

// The default and the maximum of backends.requestBufferKiB, in bytes.
const (
	defaultRequestBuffer = 1 << 20
	maxRequestBuffer     = 128 << 20
)

// unbuffered explains a body limit that exceeds the size of the buffer.
func unbuffered(limit, size uint64) string {
	fix := fmt.Sprintf("raise backends.requestBufferKiB in the GatewayParameters to %d", (limit+1023)>>10)
	if limit == 0 || limit > maxRequestBuffer {
		fix = "set a limit within backends.requestBufferKiB of the GatewayParameters"
	}
	return fmt.Sprintf("chunked request bodies and those above %d KiB are streamed; if the backend needs a Content-Length, as Django does, %s; "+
		"otherwise set proxy-request-buffering to off", size>>10, fix)
}

// buffering reports a default limit that exceeds the default buffer. A larger buffer needs more memory, so the operator decides.
func (r *configReader) buffering() {
	const name = "proxy-body-size"
	limit, err := parseSize(cmp.Or(r.text(name), "1m"))
	buffers := canonical(r.text("proxy-request-buffering")) != "false"
	if err == nil && buffers && (limit == 0 || limit > defaultRequestBuffer) {
		r.differs(name, "by default, %s", unbuffered(limit, defaultRequestBuffer))
	}
}
