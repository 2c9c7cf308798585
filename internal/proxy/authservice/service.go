// Package authservice makes the checks of AuthPolicies that Envoy's own filters cannot: salted passwords, logins,
// tokens whose keys are fetched, and forward authentication (ADR 0061).
//
// Envoy calls it over a Unix socket with a request's headers and the name of an [auth.Check]. The service
// keeps nothing but caches, and no error or overload allows a request.
//
// In aether-agent, a [Mesh] checks the tokens and asks the authorization services of AccessPolicies.
package authservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	rlsv3 "github.com/envoyproxy/go-control-plane/envoy/service/ratelimit/v3"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"k8s.io/utils/lru"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/unixsocket"
	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/proxy/ratelimit"
)

const (
	// maxChecks limits the decoded checks that are kept.
	maxChecks = 512
	// logInterval limits the failures that are logged for one check, because clients can cause them.
	logInterval = 10 * time.Second
)

// Config configures a Service.
type Config struct {
	Socket     string // where to serve
	CallSocket string // where Envoy forwards requests to clusters
	// Secret returns the resource of a check, or nil. A name always has the same content.
	Secret       func(name string) *resource.Resource
	Log          *slog.Logger          // optional
	Registerer   prometheus.Registerer // optional
	ForwardProxy provider.ForwardProxy // optional
	SharedLimits ratelimit.SharedStore // optional

	// Firewall is served on the same socket. It is optional.
	Firewall processv3.ExternalProcessorServer
}

// Service implements Envoy's external authorization protocol.
type Service struct {
	authv3.UnimplementedAuthorizationServer
	config    Config
	checks    *lru.Cache // *check by name
	client    *provider.Client
	passwords *passwords
	refreshes *refreshes
	budget    budget
	results   *prometheus.CounterVec
	logLoad   rate.Sometimes
}

// New returns a Service. It does no I/O.
func New(c Config) (*Service, error) {
	if c.Socket == "" || c.CallSocket == "" || c.Secret == nil {
		return nil, errors.New("auth service: Socket, CallSocket and Secret are required")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	s := &Service{
		config: c, checks: lru.New(maxChecks), client: provider.New(c.CallSocket, c.ForwardProxy),
		passwords: newPasswords(), refreshes: newRefreshes(),
		logLoad: rate.Sometimes{Interval: logInterval},
		results: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_auth_checks_total",
			Help: "Checks of AuthPolicies that Envoy passed to the proxy, by result (allowed, denied, failed).",
		}, []string{"result"}),
	}
	if c.Registerer != nil {
		if err := c.Registerer.Register(s.results); err != nil {
			return nil, fmt.Errorf("auth service: %w", err)
		}
	}
	return s, nil
}

// Run serves until ctx is done.
func (s *Service) Run(ctx context.Context) error {
	defer s.client.Close()
	return serve(ctx, s.config.Socket, func(server *grpc.Server) {
		authv3.RegisterAuthorizationServer(server, s)
		rlsv3.RegisterRateLimitServiceServer(server, ratelimit.New(s.config.SharedLimits)) // Envoy uses one cluster for all three
		processv3.RegisterExternalProcessorServer(server, processors{limits: ratelimit.NewActive(), firewall: s.config.Firewall})
	})
}

func serve(ctx context.Context, path string, register func(*grpc.Server)) (err error) {
	socket, err := unixsocket.Listen(path)
	if err != nil {
		return fmt.Errorf("auth service: %w", err)
	}
	defer func() { err = errors.Join(err, socket.Release()) }()
	server := grpc.NewServer(grpc.MaxRecvMsgSize(maxMessage),
		grpc.StaticStreamWindowSize(firewall.StreamWindow), grpc.StaticConnWindowSize(connectionWindow),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Nanosecond, PermitWithoutStream: true}))
	register(server)
	defer context.AfterFunc(ctx, server.Stop)()
	if err := server.Serve(socket); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
		return fmt.Errorf("auth service: serve %s: %w", path, err)
	}
	return nil
}

// Check decides about one request.
func (s *Service) Check(ctx context.Context, in *authv3.CheckRequest) (*authv3.CheckResponse, error) {
	value := func(key string) string { return strings.Join(metadata.ValueFromIncomingContext(ctx, key), "") }
	name := cmp.Or(value(auth.NewerCheckKey), value(auth.CheckKey))
	a := s.answer(ctx, name, in)
	s.results.WithLabelValues(a.result()).Inc()
	return a.encode(name), nil
}

func (s *Service) answer(ctx context.Context, name string, in *authv3.CheckRequest) answer {
	c, err := s.load(name)
	if err != nil {
		s.logLoad.Do(func() {
			s.config.Log.Error("cannot load an AuthPolicy; its requests fail", logkey.Resource, name, logkey.Error, err)
		})
		return fail(http.StatusServiceUnavailable, "The access policy is unavailable.", err)
	}
	a := overloaded(errBudget)
	if release, admitted := s.budget.take(c.owner, proto.Size(in)); admitted {
		defer release()
		a = c.decide(ctx, readRequest(ctx, in))
	}
	if ctx.Err() != nil { // the client has left
		a.err = nil
	}
	if a.err != nil {
		c.log.Do(func() {
			s.config.Log.Warn("a check of an AuthPolicy failed", logkey.Object, c.owner.policy, logkey.Error, a.err)
		})
	}
	return a
}
