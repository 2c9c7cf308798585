// Package xds serves delta xDS to one local Envoy over a Unix socket. It reports which resources Envoy
// accepted, rejected or is still warming, and which ports it has bound. It persists the last known
// good configuration and serves it at startup, before a controller is reachable, unless Envoy has a
// newer one.
//
// The package does not translate resources or talk to the controller. Updates arrive through Apply;
// results are returned by Apply and Observed. Package delta decides what to send and when, and package
// lastgood handles persistence.
package xds

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

// ErrStopped is returned by Apply when Run has ended.
var ErrStopped = errors.New("local xDS server has stopped")

// Config configures a Server.
type Config struct {
	Socket      string // Unix socket that Envoy's xDS cluster connects to; its directory must exist
	AdminSocket string // Envoy's admin socket; if empty, warming resources are unknown
	StateDir    string // dedicated directory for the last known good configuration; empty disables persistence
	DualStack   bool   // listeners on 0.0.0.0 also accept IPv6; must not change while Envoy runs
	// LimitBuffers bounds the kernel memory of the connections that listeners accept.
	LimitBuffers bool
	// MemoryLimit is Envoy's, in bytes. If it is set, replaced listeners may use up to a third of it.
	MemoryLimit uint64
	HeapLimit   int64 // bytes of heap at which Envoy refuses connections; required with MemoryLimit

	// ExternalMeshCA means that the mesh's certificates are not from the built-in CA. Observed then omits
	// them, because a rotation of that CA would wait for them.
	ExternalMeshCA bool

	// DeferRequests passes the clusters that Envoy requests by name to Requests. The caller answers by adding
	// or removing each. Otherwise, the Server refuses a request for a cluster that it does not have.
	DeferRequests bool

	// CompressState sets [lastgood.Store.Compress].
	CompressState bool

	// Register adds further services to the socket. It is optional.
	Register func(grpc.ServiceRegistrar)

	// OnListeners is called when Envoy subscribes to listeners or has processed an update of them. It is optional, and
	// must not block.
	OnListeners func()
	// OnPort is called for each TCP listener before Envoy gets it, with the result of [kind.Listener.ForwardsBytes]. It is
	// optional, and must not block.
	OnPort func(port uint16, forwardsBytes bool)

	// WarmingTimeout is how long Apply waits without progress before it returns with resources still
	// warming. Defaults to 250ms.
	WarmingTimeout time.Duration

	Log        *slog.Logger          // optional
	Now        func() time.Time      // defaults to time.Now
	Registerer prometheus.Registerer // optional
}

// Server is the local xDS server. Use New.
type Server struct {
	cfg Config
	log *slog.Logger
	met *metrics

	applySlot chan struct{}       // semaphore that serializes Apply
	applies   chan *pendingUpdate // to the loop, unbuffered
	opened    chan *stream        // to the loop, unbuffered
	closed    chan *stream        // to the loop, unbuffered
	inbox     chan fromEnvoy      // to the loop
	changed   run.Signal          // returned by Observe
	restored  chan struct{}       // closed once restoring has finished or failed
	stopped   chan struct{}       // closed when the loop has ended

	mesh meshSecrets // owned by the loop

	mu       sync.Mutex // guards the fields below, which only the loop writes
	image    *lastgood.Image
	passing  map[string]*resource.Resource // see Secret
	observed resource.Observed
	requests []resource.Name // also emptied by Requests
}

// pendingUpdate is an update from Apply that is not committed yet. Apply may already have returned.
type pendingUpdate struct {
	update  resource.Update
	done    chan resource.Outcome // capacity 1
	replied bool                  // the outcome was sent on done; owned by the loop
}

// reply sends the outcome to Apply. Later calls have no effect.
func (a *pendingUpdate) reply(o resource.Outcome) {
	if !a.replied {
		a.replied = true
		a.done <- o
	}
}

// New returns a Server. It does no IO.
func New(cfg Config) (*Server, error) {
	if cfg.Socket == "" {
		return nil, errors.New("local xDS server: no socket path")
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.WarmingTimeout == 0 {
		cfg.WarmingTimeout = 250 * time.Millisecond
	}
	met, err := newMetrics(cfg.Registerer)
	if err != nil {
		return nil, fmt.Errorf("local xDS server: %w", err)
	}
	s := &Server{
		cfg: cfg, log: cfg.Log, met: met,
		applySlot: make(chan struct{}, 1),
		applies:   make(chan *pendingUpdate),
		opened:    make(chan *stream),
		closed:    make(chan *stream),
		inbox:     make(chan fromEnvoy, 16),
		changed:   run.NewSignal(),
		restored:  make(chan struct{}),
		stopped:   make(chan struct{}),
		image:     lastgood.NewImage(),
		mesh:      newMeshSecrets(cfg.ExternalMeshCA),
	}
	s.applySlot <- struct{}{}
	return s, nil
}

// Apply sends Envoy an update, which is relative to Held, and returns the outcome for the whole
// resulting configuration. It returns once Envoy has ACKed or NACKed everything; resources still
// warming are reported as pending.
//
// Apply waits for Envoy's first connection. After a disconnect it does not wait, and reports
// unacknowledged resources as pending, so that an update that crashes Envoy cannot block its own fix.
// The exception is a pending list too large to report.
//
// If ctx is done first, Apply returns its error. The update is still delivered and then appears in
// Held, unless another Apply supersedes it.
func (s *Server) Apply(ctx context.Context, u resource.Update) (resource.Outcome, error) {
	stop := func() (resource.Outcome, error) {
		return resource.Outcome{}, fmt.Errorf("apply %s: %w", u.Version, ctx.Err())
	}
	select {
	case <-s.applySlot:
	case <-ctx.Done():
		return stop()
	}
	defer func() { s.applySlot <- struct{}{} }()
	a := &pendingUpdate{update: u, done: make(chan resource.Outcome, 1)}
	select {
	case s.applies <- a:
	case <-s.stopped:
		return resource.Outcome{}, fmt.Errorf("apply %s: %w", u.Version, ErrStopped)
	case <-ctx.Done():
		return stop()
	}
	select {
	case o := <-a.done:
		return o, nil
	case <-s.stopped:
		return resource.Outcome{}, fmt.Errorf("apply %s: %w", u.Version, ErrStopped)
	case <-ctx.Done():
		return stop()
	}
}

// Held returns the committed configuration: the controller's resources that Envoy has ACKed or NACKed.
// It blocks until Run has restored the persisted state.
func (s *Server) Held() resource.Received {
	<-s.restored
	s.mu.Lock()
	rec := lastgood.Record{Version: s.image.Version, Mark: s.image.Mark.Clone()}
	rs := slices.Collect(maps.Values(s.image.Resources))
	rec.Refused = slices.Collect(maps.Values(s.image.Refused))
	s.mu.Unlock()
	slices.SortFunc(rs, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	slices.SortFunc(rec.Refused, func(a, b resource.Rejection) int { return a.Compare(b.Name) })
	return resource.Received{Version: rec.Version, Resources: rs, Refused: rec.Refused, Mark: rec.Mark}
}

// Holds reports whether Held includes the named resource. It returns false until Run has restored the
// persisted state.
func (s *Server) Holds(name resource.Name) bool {
	select {
	case <-s.restored:
	default:
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, held := s.image.Resources[name]
	return held
}

// Observe returns a channel that signals changes to Observed and Requests. It supports one reader, and
// coalesces signals.
func (s *Server) Observe() <-chan struct{} { return s.changed }

// Observed returns Envoy's last known state.
func (s *Server) Observed() resource.Observed {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.observed
}

// Requests returns the clusters that Envoy has requested since the last call. See Config.DeferRequests.
func (s *Server) Requests() (names []resource.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	names, s.requests = s.requests, nil
	return names
}

func (s *Server) addRequests(names []resource.Name) {
	if len(names) > 0 {
		s.mu.Lock()
		s.requests = append(s.requests, names...)
		s.mu.Unlock()
		s.changed.Send()
	}
}

// observe stores o and signals Observe if it has changed.
func (s *Server) observe(o resource.Observed) {
	s.mu.Lock()
	same := equal(s.observed, o)
	s.observed = o
	s.mu.Unlock()
	if same {
		return
	}
	s.changed.Send()
}

func equal(a, b resource.Observed) bool {
	return a.Version == b.Version && a.EnvoyConnected == b.EnvoyConnected && a.EnvoyVersion == b.EnvoyVersion &&
		a.Configured == b.Configured && a.Inherited == b.Inherited && slices.Equal(a.BoundPorts, b.BoundPorts) &&
		slices.Equal(a.Pending, b.Pending) && slices.Equal(a.Refused, b.Refused) &&
		slices.Equal(a.Mesh.Roots, b.Mesh.Roots) && slices.Equal(a.Mesh.Issuers, b.Mesh.Issuers) && a.Mesh.NotAfter.Equal(b.Mesh.NotAfter)
}
