//go:build component && linux

package transfer_test

import (
	"errors"
	"slices"
	"syscall"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/test/framework/exchange"
	"aether.io/aether/test/framework/testbed"
)

// accepted lists the known differences, as docs/reference/transfers.md does. The first two are silent losses in Envoy.
var accepted = []struct {
	name    string
	shows   []difference
	applies func(result) bool
}{
	{"a cut looks like the end of a body that a close delimits", []difference{silentResponse}, func(r result) bool {
		backendHasHTTP1 := r.route.Backend == testbed.HTTP1 || r.http1() && !r.route.Path.HasGateway() // the mesh keeps the version
		fromBackend := r.Response.Framing == exchange.UntilClose && backendHasHTTP1
		toClient := r.protocol == exchange.BlockingHTTP10 && (r.Response.Framing != exchange.Length || r.route.Policy == testbed.Processing)
		cut := r.Ending == exchange.ServerAborts || r.Ending == exchange.ServerDies || r.Ending == exchange.ClientHalfCloses
		return r.route.Path.ParsesHTTP() && (fromBackend && r.Ending == exchange.ServerAborts || toClient && cut)
	}},
	{"a TCP backend that half-closes after its client loses unread bytes", []difference{silentRequest, cutRequest}, func(r result) bool {
		return r.protocol == exchange.TCP && r.Order == exchange.Duplex && r.through.Response.Err == nil
	}},
	{"an HTTP/1 client that half-closes gets no further response", []difference{noResponse, cutResponse}, func(r result) bool {
		return r.route.Path.ParsesHTTP() && r.Ending == exchange.ClientHalfCloses
	}},
	{"a WebSocket client that disconnects first loses its last messages", []difference{cutRequest}, func(r result) bool {
		return r.route.Path.ParsesHTTP() && r.protocol == exchange.WebSocket && r.Order != exchange.InTurn
	}},
	{"a TLS alert for a TCP backend that has closed causes a reset", []difference{noResponse, cutResponse}, func(r result) bool {
		sendsAlert := r.route.Transport == testbed.TLS && r.Ending == exchange.ClientHalfCloses
		return !r.route.Path.ParsesHTTP() && sendsAlert && errors.Is(r.through.Response.Err, syscall.ECONNRESET)
	}},
	{"an early answer at a pod's address can collide with a slow upload", []difference{noResponse, cutResponse}, func(r result) bool {
		slow := r.Request.Write != exchange.Pace{} || r.Response.Write != exchange.Pace{} || r.route.ClientLink != r.route.BackendLink
		return r.route.Path == testbed.MeshPodIP && r.http1() && r.earlyAnswer() && slow
	}},
	{"a gRPC response that ends before its request is reset", []difference{noResponse, cutResponse}, func(r result) bool {
		return r.route.Path.ParsesHTTP() && r.Ending == exchange.ClientStaysOpen && status.Code(r.through.Response.Err) == codes.Internal
	}},
	{"an early answer to an HTTP/3 upload with a length is reset", []difference{noResponse, cutResponse}, func(r result) bool {
		reset, ok := errors.AsType[*http3.Error](r.through.Response.Err)
		return ok && reset.ErrorCode == http3.ErrCodeGeneralProtocolError && r.earlyAnswer() && r.Request.Framing == exchange.Length
	}},
	{"an HTTP/3 client discards unread bytes when the proxy exits", []difference{cutResponse}, func(r result) bool {
		closed, ok := errors.AsType[*quic.TransportError](r.through.Response.Err)
		return ok && closed.Remote && closed.ErrorCode == quic.InternalError && r.event == testbed.Shutdown
	}},
	{"a proxy that has exited takes no new request", []difference{noResponse}, func(r result) bool {
		return r.event == testbed.Shutdown && r.late && !r.through.Arrived
	}},
	{"request buffering drops the trailers for an HTTP/1 backend", []difference{requestTrailer}, func(r result) bool {
		return r.route.Policy == testbed.Buffering && r.route.Backend == testbed.HTTP1
	}},
}

// acceptedAs returns the name of the matching entry, or "".
func (r result) acceptedAs() string {
	for _, entry := range accepted {
		if slices.Contains(entry.shows, r.difference()) && entry.applies(r) {
			return entry.name
		}
	}
	return ""
}
