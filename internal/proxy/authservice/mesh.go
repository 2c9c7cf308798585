package authservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/authservice/provider"
)

// MeshConfig configures a Mesh.
type MeshConfig struct {
	Socket string // where to serve
	// Secret returns the resource of an [auth.Pod], or nil. A name always has the same content.
	Secret     func(name string) *resource.Resource
	Network    func(path string) (provider.Network, error)
	Log        *slog.Logger          // optional
	Registerer prometheus.Registerer // optional
}

// Mesh is the auth service of a node. It tells Envoy which checks of a pod's AccessPolicies a request has passed
// (ADR 0093).
type Mesh struct {
	authv3.UnimplementedAuthorizationServer
	config            MeshConfig
	clients           provider.Pods
	enforced, audited budget // separate, so that an audit cannot fail a request
	results           *prometheus.CounterVec
	logLoad           rate.Sometimes

	mu   sync.Mutex            // guards pods, and the time of their last use
	pods map[string]*podChecks // by the name of the resource
}

// retention is how long replaced checks stay after their last use, for Envoy's workers that still name them.
const retention = 5 * time.Second

// NewMesh returns a Mesh. It does no I/O.
func NewMesh(c MeshConfig) (*Mesh, error) {
	if c.Socket == "" || c.Secret == nil || c.Network == nil {
		return nil, errors.New("auth service: Socket, Secret and Network are required")
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	m := &Mesh{
		config: c, pods: map[string]*podChecks{}, logLoad: rate.Sometimes{Interval: logInterval},
		enforced: budget{divisor: 2, reserve: namespaceReserve}, audited: budget{divisor: 8, reserve: namespaceReserve},
		results: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_access_checks_total",
			Help: "Tokens and authorization services that the agent checked for AccessPolicies, by result (allowed, denied, failed).",
		}, []string{"result"}),
	}
	if c.Registerer == nil {
		return m, nil
	}
	err := c.Registerer.Register(m.results)
	if err != nil {
		return nil, fmt.Errorf("auth service: %w", err)
	}
	return m, nil
}

// Run serves until ctx is done.
func (m *Mesh) Run(ctx context.Context) error {
	return serve(ctx, m.config.Socket, func(server *grpc.Server) { authv3.RegisterAuthorizationServer(server, m) })
}

// Check answers for one request. Envoy treats an error like an agent that is down.
func (m *Mesh) Check(ctx context.Context, in *authv3.CheckRequest) (*authv3.CheckResponse, error) {
	name := strings.Join(metadata.ValueFromIncomingContext(ctx, auth.CheckKey), "")
	pod, err := m.load(name)
	if err != nil {
		m.logLoad.Do(func() {
			m.config.Log.Error("cannot load the checks of a pod's AccessPolicies; no request passes them", logkey.Resource, name, logkey.Error, err)
		})
		return nil, status.Error(codes.Unavailable, "the checks are unavailable")
	}
	r := readPodRequest(ctx, in, pod.Identity)
	a := pod.enforce(ctx, r)
	state := hcm.Denied
	if a.allowed {
		state = hcm.Allowed
		pod.audit(ctx, r)
	}
	passed := &structpb.ListValue{}
	for _, rule := range r.passed {
		passed.Values = append(passed.Values, structpb.NewStringValue(rule))
	}
	out := a.encode(name)
	out.DynamicMetadata = &structpb.Struct{Fields: map[string]*structpb.Value{
		hcm.CheckState: structpb.NewStringValue(state), hcm.CheckPassed: structpb.NewListValue(passed),
	}}
	return out, nil
}

func (m *Mesh) load(name string) (*podChecks, error) {
	pod := m.use(name)
	if pod != nil {
		return pod, nil
	}
	r := m.config.Secret(name)
	if r == nil {
		return nil, errors.New("the pod's configuration has changed")
	}
	spec, err := auth.DecodePod(r)
	if err != nil {
		return nil, err
	}
	network, err := m.config.Network(spec.Netns)
	if err != nil {
		return nil, err
	}
	pod = m.prepare(spec, m.clients.Client(spec.Namespace, network))
	m.store(name, pod)
	return pod, nil
}

func (m *Mesh) use(name string) *podChecks {
	m.mu.Lock()
	defer m.mu.Unlock()
	pod := m.pods[name]
	if pod != nil {
		pod.used = time.Now()
	}
	return pod
}

// store also forgets replaced checks, so that the limits of Envoy's configuration bound their memory.
func (m *Mesh) store(name string, pod *podChecks) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.pods, func(name string, old *podChecks) bool {
		return time.Since(old.used) > retention && m.config.Secret(name) == nil
	})
	pod.used = time.Now()
	m.pods[name] = pod
}
