// Package server is the controller's side of the discovery stream. It authenticates and authorizes
// each proxy, sends it snapshots from a Subscription in chunks, and passes ACKs, NACKs and status
// reports back. It stores no configuration itself.
//
// Each stream uses three goroutines: a receiver, a sender, and the RPC handler, which decides when the
// stream ends. A slow client can block only the sender, which then holds one chunk. Ending a stream
// never waits for the sender.
package server

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Subscription is one stream's view of its scope in the snapshot cache. Its methods are safe for
// concurrent use, but only one goroutine may call Next. Its errors are defined in package snapshot.
type Subscription interface {
	// Next returns the next snapshot, or a channel that signals when to call it again.
	// ErrUnknownVersion means that the caller must request the client's inventory.
	Next() (snap snapshot.Snapshot, wait <-chan struct{}, err error)
	Inventory(refs []snapshot.Ref) error
	Answer(a snapshot.Response) error
	Report(ports []uint32, status fleet.Status)
	Close()
}

// Authorizer decides whether a peer may currently subscribe to a scope. Its errors are logged but
// never sent to the client. [Rule] implements it.
type Authorizer interface {
	Authorize(p fleet.Peer, s scope.Scope) error
}

// Config configures a Server. TrustDomain, Subscribe and Authorizer are required.
type Config struct {
	TrustDomain svid.TrustDomain
	Authorizer  Authorizer
	// Subscribe opens a subscription, blocking until the snapshot cache can serve it. If ctx is done
	// first, it returns snapshot.ErrNotSynced or snapshot.ErrBehind. It calls superseded, which does
	// not block, when a newer stream from the same pod takes over.
	Subscribe func(ctx context.Context, s scope.Scope, p fleet.Peer, have snapshot.ClientState, superseded func()) (Subscription, error)
	Workloads Workloads            // optional; without it, the unary RPCs return Unimplemented
	Roster    Roster               // optional; without it, the Roster RPC returns Unimplemented
	Proxies   func() []fleet.Proxy // optional; enables the metric for lagging proxies
	Calls     stats.Handler        // optional gRPC instrumentation
	Tracer    trace.Tracer         // optional; traces each snapshot until its ACK or NACK

	Handshake        time.Duration // timeout from TCP accept to the HTTP/2 preface; default 10s
	FirstMessage     time.Duration // timeout for receiving Subscribe; default 10s
	SubscribeWait    time.Duration // time to wait for the snapshot cache to be ready; default 3s
	MaxConnectionAge time.Duration // age, before jitter, at which a client is asked to reconnect; default 30m
	GoodbyeGrace     time.Duration // time from that request until the stream is closed; default 15s
	MaxStreams       int           // maximum concurrent streams; default 10000

	Now        func() time.Time // clock for certificate expiry; default time.Now
	Log        *slog.Logger     // optional
	Registerer prometheus.Registerer
}

// Server serves streams and the agents' unary RPCs. It implements discoveryv1.DiscoveryServer;
// Bootstrap is unimplemented here.
type Server struct {
	discoveryv1.UnimplementedDiscoveryServer

	cfg     Config
	metrics *metrics
	recheck run.Signal    // Recheck sends, Serve receives
	stopped chan struct{} // closed when the server starts to stop

	denials   atomic.Pointer[deny.List] // nil until SetDenials is called
	deniedLog rate.Sometimes            // limits the log lines about workload RPCs of denied callers

	mu       sync.Mutex // guards the fields below
	streams  map[*stream]struct{}
	stopping bool
}

// New validates cfg, registers metrics and returns a Server. Call Serve to start it.
func New(cfg Config) (*Server, error) {
	switch {
	case cfg.TrustDomain.IsZero():
		return nil, errors.New("discovery server: a trust domain is required")
	case cfg.Authorizer == nil:
		return nil, errors.New("discovery server: an authorizer is required")
	case cfg.Subscribe == nil:
		return nil, errors.New("discovery server: a Subscribe function is required")
	}
	orDefault(&cfg.Handshake, 10*time.Second)
	orDefault(&cfg.FirstMessage, 10*time.Second)
	orDefault(&cfg.SubscribeWait, 3*time.Second)
	orDefault(&cfg.MaxConnectionAge, 30*time.Minute)
	orDefault(&cfg.GoodbyeGrace, 15*time.Second)
	if cfg.MaxStreams <= 0 {
		cfg.MaxStreams = 10_000
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Tracer == nil {
		cfg.Tracer = noop.NewTracerProvider().Tracer("")
	}
	s := &Server{cfg: cfg, recheck: run.NewSignal(), stopped: make(chan struct{}), streams: make(map[*stream]struct{})}
	s.deniedLog.Interval = time.Second
	s.metrics = newMetrics(cfg.Proxies)
	if cfg.Registerer != nil {
		if err := s.metrics.register(cfg.Registerer); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func orDefault(d *time.Duration, value time.Duration) {
	if *d <= 0 {
		*d = value
	}
}

// Stream implements discoveryv1.DiscoveryServer.
func (s *Server) Stream(rpc grpc.BidiStreamingServer[discoveryv1.ClientMessage, discoveryv1.ServerMessage]) error {
	began := s.cfg.Now()
	st := newStream(s, rpc)
	err := st.serve(rpc.Context())
	code := statusOf(err)
	s.metrics.streams.WithLabelValues(code.Code().String()).Inc()
	s.cfg.Log.Log(rpc.Context(), levelOf(err), "stream ended",
		logkey.Addr, st.peer.Addr, logkey.Identity, st.peer.Identity, logkey.NodeID, st.peer.ID, logkey.Scope, st.scope.String(),
		logkey.Duration, s.cfg.Now().Sub(began), logkey.Code, code.Code().String(), logkey.Error, err)
	return code.Err()
}

// Recheck schedules reauthorization of all streams without blocking. Call it whenever an input of the
// Authorizer changes.
func (s *Server) Recheck() { s.recheck.Send() }

// recheckLoop closes streams that are no longer authorized after each Recheck call. It runs until ctx
// is done.
func (s *Server) recheckLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.recheck:
		}
		for _, st := range s.all() {
			if err := st.authorize(); err != nil {
				st.end(err)
			}
		}
	}
}

// Renew asks the client of each matching stream to renew its SVID, and returns the number of requests
// queued.
func (s *Server) Renew(reason string, match func(fleet.Peer) bool) int {
	n := 0
	m := &discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_Renew{Renew: &discoveryv1.Renew{Reason: reason}}}
	for _, st := range s.all() {
		if match(st.peer) && st.enqueue(notice{message: m}) {
			n++
		}
	}
	return n
}

// register adds a stream to the set that Recheck and stop act on.
func (s *Server) register(st *stream) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.stopping:
		return errStopping
	case len(s.streams) >= s.cfg.MaxStreams:
		return errBusy
	}
	s.streams[st] = struct{}{}
	return nil
}

func (s *Server) unregister(st *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.streams, st)
}

func (s *Server) all() []*stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.streams))
}

// stop sends Goodbye to every client. It immediately closes streams whose send queue is full.
func (s *Server) stop() {
	s.mu.Lock()
	s.stopping = true
	s.mu.Unlock()
	close(s.stopped)
	for _, st := range s.all() {
		if !st.enqueue(notice{message: goodbye(errStopping.Error()), then: errStopping}) {
			st.end(errStopping)
		}
	}
}

func goodbye(reason string) *discoveryv1.ServerMessage {
	return &discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_Goodbye{Goodbye: &discoveryv1.Goodbye{Reason: reason}}}
}
