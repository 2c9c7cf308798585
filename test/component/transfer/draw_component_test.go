//go:build component && linux

package transfer_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/test/framework/exchange"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/testbed"
)

const noEvent testbed.Event = "no-event"

// scenario is one exchange with its circumstances.
type scenario struct {
	exchange.Exchange
	index    int
	route    testbed.Route
	protocol exchange.Protocol
	window   int
	reused   bool // the connection has carried a request before
	event    testbed.Event
	late     bool          // starts after the event
	held     bool          // its pauses last until after the event
	delay    time.Duration // before the start
}

func (s scenario) String() string {
	return fmt.Sprintf("%s over %s, %s, late=%t held=%t delay=%s reused=%t window=%d\n%+v",
		s.protocol, s.route, s.event, s.late, s.held, s.delay, s.reused, s.window, s.Exchange)
}

func (s scenario) http1() bool { return s.protocol.Blocking() || s.protocol == exchange.HTTP11 }

func (s scenario) stopsProxy() bool { return s.event == testbed.Drain || s.event == testbed.Shutdown }

type generator struct{ *rand.Rand }

func pick[T any](g generator, values ...T) T { return values[g.IntN(len(values))] }

func (g generator) percent(n int) bool { return g.IntN(100) < n }

func (g generator) milliseconds(from, to int) time.Duration {
	return time.Duration(from+g.IntN(to-from)) * time.Millisecond
}

// draw depends only on its arguments, so that one scenario can run alone.
func draw(seed uint64, index int, event testbed.Event) scenario {
	g := generator{rand.New(rand.NewPCG(seed, uint64(index)))}
	s := scenario{index: index, event: event, route: g.route(seed, event), window: pick(g, 0, 0, 64<<10)}
	s.protocol = g.protocol(s.route)
	s.Request, s.Response = g.bodies(s.protocol)
	s.Close = s.http1() && g.percent(40)
	s = g.withOrder(s)
	s = g.withEnding(s)
	s = withoutLateTrailers(s)
	s = g.withPaces(s)
	s = g.withStart(s)
	return g.withStalledEnd(s)
}

// withStalledEnd often makes a client pause while the end of its response is in a proxy's buffer. Independent sizes and
// paces rarely put it there.
func (g generator) withStalledEnd(s scenario) scenario {
	if !s.http1() || s.Status != 0 || s.Ending != exchange.Orderly || g.percent(65) {
		return s
	}
	s.Close = true
	s.Response.Size = 150<<10 + g.IntN(250<<10)
	s.Response.Write, s.Response.Read = exchange.Pace{}, exchange.Pace{Pause: g.milliseconds(2000, 4000)}
	return s
}

func (g generator) route(seed uint64, event testbed.Event) testbed.Route {
	// HTTPRoutes have most policies, and the mesh has most connection managers.
	paths := append(testbed.Paths(), testbed.HTTPRoute, testbed.HTTPRoute, testbed.HTTPRoute, testbed.HTTPRoute, testbed.MeshHTTP)
	if event == testbed.MaximumAge {
		paths = slices.DeleteFunc(paths, testbed.Path.HasGateway)
	}
	path, plain := pick(g, paths...), g.percent(25)
	routes := slices.DeleteFunc(testbed.Routes(), func(r testbed.Route) bool {
		return r.Path != path || plain && r.Policy != testbed.NoPolicy
	})
	r := pick(g, routes...)
	if r.Policy == testbed.Deny || r.Backend == testbed.H2C { // makes both rarer
		r = pick(g, routes...)
	}
	lossy := netns.Link{RoundTrip: 20 * time.Millisecond, Loss: 0.01, Seed: seed}
	slow := netns.Link{RoundTrip: 100 * time.Millisecond, Rate: 2_500_000}
	switch g.IntN(10) {
	case 0, 1:
		r.ClientLink = pick(g, lossy, slow)
	case 2:
		r.BackendLink = pick(g, lossy, slow)
	}
	return r
}

func (g generator) protocol(r testbed.Route) exchange.Protocol {
	switch {
	case r.Transport == testbed.QUIC:
		return exchange.HTTP3
	case r.Backend == testbed.TCP:
		return exchange.TCP
	case r.Backend == testbed.GRPC:
		return pick(g, exchange.GRPCUnary, exchange.GRPCStream, exchange.GRPCStream)
	case r.Backend == testbed.H2C:
		return pick(g, exchange.BlockingHTTP10, exchange.BlockingHTTP11, exchange.HTTP11, exchange.HTTP2, exchange.HTTP2, exchange.HTTP2)
	}
	return pick(g, exchange.BlockingHTTP10, exchange.BlockingHTTP11, exchange.HTTP11, exchange.HTTP11, exchange.HTTP2, exchange.WebSocket)
}

// size is mostly small, to save CPU time.
func (g generator) size() int {
	switch n := g.IntN(100); {
	case n < 8:
		return g.IntN(2)
	case n < 50:
		return g.IntN(8 << 10)
	case n < 75: // the sizes of buffers and windows
		return pick(g, 4, 16, 16, 32, 32, 64, 64, 128, 256, 1024)<<10 + g.IntN(3) - 1
	case n < 97:
		return g.IntN(800 << 10)
	}
	return g.IntN(4 << 20)
}

func (g generator) bodies(p exchange.Protocol) (request, response exchange.Body) {
	response.Size = g.size()
	upload := g.percent(50)
	if upload {
		request.Size = g.size()
	}
	if p.GRPC() || p.Tunnel() {
		return request, response
	}
	request.Framing = exchange.Length
	if upload && p != exchange.BlockingHTTP10 {
		request.Framing = pick(g, exchange.Length, exchange.Length, exchange.Chunks, exchange.Trailers)
	}
	response.Framing = pick(g, exchange.Length, exchange.Length, exchange.Chunks, exchange.Trailers, exchange.UntilClose, exchange.Events)
	return request, response
}

func (g generator) withOrder(s scenario) scenario {
	switch {
	case s.route.Policy == testbed.Deny && s.route.Path == testbed.HTTPRoute:
		return g.withEarlyAnswer(s, http.StatusUnauthorized)
	case s.route.Policy == testbed.Deny:
		return g.withEarlyAnswer(s, http.StatusForbidden)
	case s.protocol.Tunnel():
		s.Order = pick(g, exchange.InTurn, exchange.Duplex, exchange.Early)
	case g.percent(12):
		return g.withEarlyAnswer(s, pick(g, http.StatusOK, http.StatusUnauthorized, http.StatusRequestEntityTooLarge))
	case s.route.Policy == testbed.ErrorPages && g.percent(40):
		s.Status = testbed.ErrorPageStatus
	case s.route.Policy == testbed.Retries && !s.protocol.GRPC() && s.Request.Size < 1<<20: // the retry buffer
		s.FailsOnce = true
	case s.protocol.Blocking() || s.protocol == exchange.GRPCUnary || s.Response.Framing == exchange.Length:
		s.Order = exchange.InTurn // in duplex, a response with a length would be an early answer
	case g.percent(30):
		s.Order = exchange.Duplex
	}
	return s
}

// withEarlyAnswer draws a response that fits into the socket of a client that is still writing.
func (g generator) withEarlyAnswer(s scenario, status int) scenario {
	s.Order, s.Status = exchange.Early, status
	s.Request.Size = g.size()
	s.Response = exchange.Body{Size: pick(g, 0, 200, g.IntN(20_000)), Framing: exchange.Length}
	return s
}

func (g generator) withEnding(s scenario) scenario {
	if s.Status != 0 || g.percent(75) {
		return s
	}
	endings := []exchange.Ending{exchange.Orderly}
	if s.Request.Size > 0 {
		endings = append(endings, exchange.UploadAborted)
	}
	if s.Response.Size > 0 {
		endings = append(endings, exchange.DownloadAborted, exchange.ServerAborts)
	}
	// A FIN is the regular end of UntilClose. Only an HTTP/1 client gets that framing over a direct connection too.
	if s.Response.Size > 0 && (s.Response.Framing != exchange.UntilClose || s.http1()) {
		endings = append(endings, exchange.ServerDies)
	}
	if s.protocol.Blocking() {
		endings = append(endings, exchange.ClientHalfCloses)
	}
	if s.protocol == exchange.GRPCStream {
		endings = append(endings, exchange.ClientStaysOpen, exchange.ClientStaysOpen)
	}
	s.Ending = pick(g, endings...)
	s.CutAt = g.offset(s.Response.Size - 1)
	if s.Ending == exchange.UploadAborted {
		s.CutAt = g.offset(s.Request.Size - 1)
	}
	return s
}

// withoutLateTrailers avoids trailers that can cross the server's reset of their stream. Go's HTTP/2 server answers
// them by closing the connection, which other exchanges share behind a proxy.
func withoutLateTrailers(s scenario) scenario {
	serverResets := s.Ending == exchange.ServerAborts || s.Ending == exchange.ServerDies
	endsFirst := s.Order == exchange.Early || s.Order == exchange.Duplex && serverResets
	mayUseHTTP2 := s.route.Backend == testbed.H2C || s.protocol == exchange.HTTP2
	if endsFirst && mayUseHTTP2 && s.Request.Framing == exchange.Trailers {
		s.Request.Framing = exchange.Chunks
	}
	return s
}

// offset prefers the start and the end.
func (g generator) offset(last int) int {
	last = max(last, 0)
	return pick(g, 0, last, g.IntN(last+1), last-g.IntN(min(last, 300_000)+1))
}

// withPaces slows one or two of the four readers and writers, each by up to 4 s.
func (g generator) withPaces(s scenario) scenario {
	for range 2 {
		switch g.IntN(8) {
		case 0, 1:
			s.Request.Write = g.pace(s.Request.Size)
		case 2:
			s.Request.Read = g.pace(s.Request.Size)
		case 3:
			s.Response.Write = g.pace(s.Response.Size)
		case 4, 5, 6:
			s.Response.Read = g.pace(s.Response.Size)
		}
	}
	return s
}

func (g generator) pace(size int) exchange.Pace {
	if g.percent(60) {
		return exchange.Pace{PauseAt: g.offset(size), Pause: g.milliseconds(100, 4000)}
	}
	return g.steady(size, g.milliseconds(100, 4000))
}

func (g generator) steady(size int, total time.Duration) exchange.Pace {
	size = max(size, 200) // a policy may send its own body
	return exchange.Pace{Piece: 1 + size/(2+g.IntN(30)), Rate: 1 + int(float64(size)/total.Seconds())}
}

func (g generator) withStart(s scenario) scenario {
	reusable := !s.protocol.Tunnel() && s.protocol != exchange.BlockingHTTP10
	s.reused = reusable && (g.percent(40) || s.event == testbed.MaximumAge)
	s.late = s.event != noEvent && (s.reused || !s.stopsProxy()) && g.percent(50) // a stopping proxy closes its ports
	s.delay = g.milliseconds(0, 1000)
	switch {
	case s.event == testbed.MaximumAge && !s.late:
		s.delay = hcm.DefaultClientAge - g.milliseconds(0, 6000)
	case s.event == noEvent || s.Status != 0:
	case !s.late && g.percent(80):
		s.held = true
		side := pick(g, &s.Response.Read, &s.Response.Read, &s.Response.Write)
		*side = exchange.Pace{PauseAt: g.offset(s.Response.Size), Pause: g.milliseconds(1, 3000)}
	case !s.http1() && g.percent(40):
		// Outlives the final GOAWAY, which by default follows the first after 5 s.
		long := g.steady(s.Response.Size, g.milliseconds(6500, 8000))
		s.Request.Write, s.Request.Read = exchange.Pace{}, exchange.Pace{}
		s.Response.Write, s.Response.Read = pick(g, long, exchange.Pace{}), long
	}
	return s
}
