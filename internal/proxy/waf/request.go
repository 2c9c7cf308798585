package waf

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"

	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/envoy/hcm"
)

var grpcType = regexp.MustCompile(`^application/grpc(?:\+proto)?$`)

var errSlowBody = errors.New("the body did not arrive in time")

// request is the part of an HTTP request that the rules see, with the settings of its route.
type request struct {
	firewall.Settings
	method, target, protocol string
	header                   http.Header
	body                     []byte

	incomplete bool // More data may follow the body.
	ended      bool // Envoy has sent the end of the request.
	tooLarge   bool // The body is known to be above the limit.
	endless    bool // The body has trailers and no length. Envoy withholds trailers until the verdict, so its end is unknown.

	emptyChunks int  // These chunks preceded the first byte of the body.
	mayClose    bool // See [request.handBack].
}

// newRequest restores the headers that the client sent.
func newRequest(s firewall.Settings, protocol string, in *processv3.HttpHeaders) *request {
	r := &request{Settings: s, protocol: protocol, header: http.Header{}, incomplete: !in.GetEndOfStream()}
	for _, h := range in.GetHeaders().GetHeaders() {
		switch name, value := h.GetKey(), string(h.GetRawValue()); {
		case name == ":method":
			r.method = value
		case name == ":path":
			r.target = value
		case name == ":authority":
			r.header.Add("Host", value)
		case name == hcm.ScopeHeader, strings.HasPrefix(name, "x-envoy-"), strings.HasPrefix(name, ":"):
			// The listener has set these, and has removed those of the client.
		default:
			r.header.Add(name, value)
		}
	}
	if protocol == "HTTP/1.1" && r.incomplete && !r.isUpgrade() && r.header.Get("Content-Length") == "" {
		r.header.Set("Transfer-Encoding", "chunked")
	}
	r.ended = in.GetEndOfStream()
	r.mayClose = !r.incomplete || r.isUpgrade()
	return r
}

func (r *request) isUpgrade() bool { return r.header.Get("Upgrade") != "" }

// isGRPC excludes application/grpc+json, which many web frameworks would parse as JSON.
func (r *request) isGRPC() bool {
	return r.GRPC && r.method == http.MethodPost && grpcType.MatchString(r.header.Get("Content-Type"))
}

// readBody receives the body up to the limit, and charges it to the ticket. It skips upgrades and gRPC calls, whose
// clients may wait for a response before they send more.
func (r *request) readBody(stream *bodyStream, t *ticket, timeout time.Duration) error {
	if !r.incomplete || r.BodyLimit == 0 || r.isUpgrade() || r.isGRPC() {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(stream.Context(), timeout, errSlowBody)
	defer cancel()
	length, _ := strconv.Atoi(r.header.Get("Content-Length")) // Envoy has validated it, if it is present.
	r.tooLarge = length > r.BodyLimit
	hasTrailers := r.header.Get("Trailer") != ""
	r.endless = hasTrailers && length == 0
	for r.incomplete && !r.endless {
		message, err := r.nextChunk(ctx, stream)
		if err != nil {
			return err
		}
		chunk := message.GetBody()
		fits := min(len(chunk), r.BodyLimit-len(r.body))
		err = t.charge(fits)
		if err != nil {
			return err
		}
		r.body = append(r.body, chunk[:fits]...)
		if fits < len(chunk) {
			r.tooLarge = true
			break
		}
		r.ended = message.GetEndOfStream()
		r.incomplete = !r.ended && (!hasTrailers || len(r.body) < length)
	}
	return nil
}

func (r *request) nextChunk(ctx context.Context, stream *bodyStream) (*processv3.HttpBody, error) {
	message, err := stream.receive(ctx)
	chunk := message.GetRequestBody()
	empty := err == nil && len(chunk.GetBody()) == 0
	if empty && !r.mayClose {
		r.emptyChunks++
	}
	r.mayClose = r.mayClose || !empty || chunk.GetEndOfStream()
	return chunk, err
}

// handBack prepares the end of an allowed request's stream. Envoy then forwards the chunks that have no answer, but
// only if they hold data. It would lose the end of an empty body, which HTTP/3 sends with every GET.
func (r *request) handBack(stream *bodyStream) error {
	ctx, cancel := context.WithTimeout(stream.Context(), time.Second)
	defer cancel()
	for !r.mayClose {
		_, _ = r.nextChunk(ctx, stream) // An error sets mayClose.
	}
	for range r.emptyChunks {
		err := stream.Send(&processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_RequestBody{RequestBody: &processv3.BodyResponse{}}})
		if err != nil {
			return err
		}
	}
	return nil
}
