// Package enrollment handles the requests that an agent sends about a pod on its node: to sign the pod's SVID,
// to write its Meshed condition, and to record an Event. It authorizes them against the controller's own
// view of the pod, so a compromised node gains only the identities of the meshed pods that run on it.
// Every controller replica handles requests. Package discovery/server authenticates the caller. On a node
// without an agent, the leader writes the conditions by itself.
package enrollment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/lru"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
)

// Objects is the controller's view of the cluster.
type Objects interface {
	// Object returns the latest version of an object, or nil.
	Object(k object.Key) object.Object
	// Select returns the objects of a kind that keep accepts. keep must not call these methods.
	Select(kind object.Kind, keep func(object.Object) bool) []object.Object
	// Synced reports whether the initial list of objects is complete.
	Synced() bool
}

// Gateways looks up dedicated Gateways.
type Gateways interface {
	// HasAccount reports whether a dedicated Gateway in the namespace uses the ServiceAccount.
	HasAccount(namespace, account string) bool
}

// Authority signs SVIDs.
type Authority interface {
	// Sign returns svid.ErrUnusable while it cannot sign.
	Sign(ctx context.Context, req svid.Request) (svid.Issued, error)
}

// Conditions stores the Meshed condition of pods. [API] implements it.
type Conditions interface {
	// Set stores a pod's condition, or removes it if want has no reason, and reports whether that
	// changed more than its SandboxIPs. It returns ErrGone if no pod has that name and UID.
	Set(ctx context.Context, pod *corev1.Pod, want Condition) (changed bool, err error)
	// Replace is like Set, but changes nothing if the stored condition differs from that of pod.
	Replace(ctx context.Context, pod *corev1.Pod, want Condition) (changed bool, err error)
}

// Config configures a Service. All fields except SPIRE, Successors, Log and Registerer are required.
type Config struct {
	TrustDomain svid.TrustDomain
	Policy      mesh.Policy // its Removing field is ignored and read from Objects
	SPIRE       bool        // SPIRE issues the SVIDs of pods, so the CA must sign none
	Objects     Objects
	Gateways    Gateways
	CA          Authority
	Conditions  Conditions
	Successors  Successors
	Denials     func() deny.List                                        // returns the current denial list
	Warn        func(about corev1.ObjectReference, reason, note string) // records a Warning Event; must not block
	Log         *slog.Logger
	Registerer  prometheus.Registerer
}

// Service handles the requests. It is safe for concurrent use.
type Service struct {
	c         Config
	agentID   string // the SPIFFE ID of all agents
	requests  *prometheus.CounterVec
	agentless *prometheus.GaugeVec // written only by Sweep

	mu      sync.Mutex // makes looking up and creating a bucket atomic
	buckets *lru.Cache // maps a bucketKey to its *rate.Limiter
}

// New validates c, registers the metrics and returns a Service.
func New(c Config) (*Service, error) {
	if c.Objects == nil || c.Gateways == nil || c.CA == nil || c.Conditions == nil || c.Denials == nil || c.Warn == nil {
		return nil, errors.New("enrollment: Objects, Gateways, CA, Conditions, Denials and Warn are required")
	}
	agent, err := svid.ForServiceAccount(c.TrustDomain, c.Policy.ReleaseNamespace, svid.AgentAccount)
	if err != nil {
		return nil, fmt.Errorf("enrollment: %w", err)
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	s := &Service{c: c, agentID: agent.String(), buckets: lru.New(maxBuckets), requests: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "aether_mesh_workload_requests_total", Help: "Requests from agents to sign a pod's SVID, write its Meshed condition or record an Event, by method and gRPC status code.",
	}, []string{"method", "code"})}
	s.agentless = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "aether_mesh_pods_without_agent", Help: "Running pods that need an agent, on each node that has none. Only the leader reports it.",
	}, []string{"pod_node"})
	if c.Registerer != nil {
		if err := errors.Join(c.Registerer.Register(s.requests), c.Registerer.Register(s.agentless)); err != nil {
			return nil, fmt.Errorf("register enrollment metrics: %w", err)
		}
	}
	return s, nil
}

// maxLoggedName bounds the names that a caller can write to the log. It is the Kubernetes name limit.
const maxLoggedName = 253

// logFor returns a logger that names the caller and the pod of a request.
func (s *Service) logFor(caller fleet.Peer, ref *discoveryv1.PodRef) *slog.Logger {
	return s.c.Log.With(
		logkey.Addr, caller.Addr, logkey.NodeID, caller.ID, logkey.Node, caller.Node, logkey.Namespace, truncate(ref.GetNamespace(), maxLoggedName),
		logkey.Pod, truncate(ref.GetName(), maxLoggedName), logkey.PodUID, truncate(ref.GetUid(), maxLoggedName))
}

// handle rate-limits and authorizes a request and calls serve with its pod. It counts the result and
// logs a failure.
func (s *Service) handle(ctx context.Context, method string, caller fleet.Peer, ref *discoveryv1.PodRef, serve func(*corev1.Pod) error) (err error) {
	defer func() { s.requests.WithLabelValues(method, status.Code(err).String()).Inc() }()
	if err := s.limit(caller); err != nil {
		return err // not logged, so that the limit also bounds the log
	}
	pod, err := s.authorize(caller, ref)
	if err == nil {
		err = serve(pod)
	}
	if err == nil {
		return nil
	}
	level := slog.LevelWarn
	if code := status.Code(err); code == codes.NotFound || code == codes.FailedPrecondition {
		level = slog.LevelInfo // the pod changed during the request, or this replica has not seen it yet
	}
	s.logFor(caller, ref).Log(ctx, level, "workload request failed", logkey.Type, method, logkey.Identity, caller.Identity,
		logkey.Code, status.Code(err).String(), logkey.Error, status.Convert(err).Message())
	return err
}
