// Package bootstrap serves the Bootstrap RPC, which exchanges a token for an SVID.
//
// The listener uses server-only TLS, so a request is untrusted until its token has been attested.
// Attestation, authorization and signing are provided through interfaces. Outcomes are recorded in an
// in-memory audit log, the process log and a metric, and rejections also in Events.
package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
)

// Attester resolves a token to a workload identity.
type Attester interface {
	// Attest returns svid.ErrUnauthenticated for an invalid token, as a *svid.TokenError if it knows
	// the cause. Any other error means that the token could not be checked. Errors must not contain
	// the token.
	Attest(ctx context.Context, token svid.Token) (svid.Workload, error)
}

// Recognizer is implemented by an Attester that can check tokens locally, for example against a file.
// Each recognized token gets its own rate limit. In standalone mode all clients share one address, so
// an unauthenticated client could otherwise exhaust the proxies' limit.
type Recognizer interface {
	// Recognizes reports whether the token is valid. It must be cheap.
	Recognizes(token svid.Token) bool
}

// Allower decides which workloads may receive an SVID.
type Allower interface {
	// Allow returns nil to allow the workload and svid.ErrNotAllowed to deny it. Any other error means
	// that no decision could be made.
	Allow(ctx context.Context, w svid.Workload) error
}

// Authority signs SVIDs and provides the trust bundle that is returned with them.
type Authority interface {
	// Sign returns svid.ErrUnusable while it cannot sign.
	Sign(ctx context.Context, req svid.Request) (svid.Issued, error)
	Roots() svid.Bundle
}

// Config configures a Server.
type Config struct {
	Attester    Attester              // required
	Allow       Allower               // required
	CA          Authority             // required
	TrustDomain svid.TrustDomain      // required
	Denials     func() deny.List      // returns the current denial list; default: an empty list
	Limits      Limits                // zero fields take their defaults
	Events      Events                // optional
	Calls       stats.Handler         // optional gRPC instrumentation
	Now         func() time.Time      // default time.Now
	Log         *slog.Logger          // default: none
	Registerer  prometheus.Registerer // default: no metrics

	// Pods returns the namespace of each proxy, agent and registrar pod by its addresses. It selects rate limits
	// and grants nothing. It is optional.
	Pods func() map[netip.Addr]string
}

// Server implements the Bootstrap RPC. All other RPCs return Unimplemented.
type Server struct {
	discoveryv1.UnimplementedDiscoveryServer

	cfg   Config
	limit *limiter // for all clients but known pods
	known *knownPods
	audit *audit
}

// New validates cfg and returns a Server. Call Serve to start it.
func New(cfg Config) (*Server, error) {
	if cfg.Attester == nil || cfg.Allow == nil || cfg.CA == nil || cfg.TrustDomain.IsZero() {
		return nil, errors.New("bootstrap server: Attester, Allow, CA and TrustDomain are required")
	}
	if cfg.Denials == nil {
		cfg.Denials = func() deny.List { return deny.List{} }
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	cfg.Limits = cfg.Limits.withDefaults()
	a, err := newAudit(cfg.Log, cfg.Events, cfg.Registerer)
	if err != nil {
		return nil, err
	}
	known := &knownPods{list: cfg.Pods, limits: cfg.Limits, limiters: map[string]*limiter{}}
	return &Server{cfg: cfg, limit: newLimiter(cfg.Limits), known: known, audit: a}, nil
}

// Audit returns the last 512 issuances, the last 512 rejections or failures of authenticated callers and
// the last 512 of other callers, oldest first.
func (s *Server) Audit() []Entry { return s.audit.entries() }

// Bootstrap implements the RPC.
func (s *Server) Bootstrap(ctx context.Context, req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.RPC)
	defer cancel()
	c := callOf(ctx)
	c.handled = true
	resp, e, err := s.exchange(ctx, c, req)
	e.Time, e.Addr = s.cfg.Now(), c.addr
	s.audit.record(ctx, c.source, e)
	return resp, err
}

// exchange rate-limits, authenticates and then issues. This order runs the cheapest check first, and
// reveals nothing to an unauthenticated client except that its token was rejected.
func (s *Server) exchange(ctx context.Context, c *call, req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, Entry, error) {
	token := svid.TokenFromString(req.GetSaToken())
	limit, source := s.limiterOf(c)
	wait, refundable := s.reserve(limit, source, token)
	if wait > 0 {
		return nil, Entry{Result: Rejected, Reason: ReasonRateLimited}, retryAfter(wait)
	}
	w, err := s.cfg.Attester.Attest(ctx, token)
	if errors.Is(err, svid.ErrUnauthenticated) {
		return nil, s.rejectedToken(err), status.Error(codes.Unauthenticated, "not authenticated")
	} else if err != nil {
		return nil, failed(ReasonNoAttestation, err), status.Error(codes.Unavailable, "token review is temporarily unavailable")
	}
	resp, e, err := s.issue(ctx, w, req.GetCsrDer())
	e.Pod, e.PodUID, e.Node = w.Pod.Name, w.Pod.UID, w.Pod.Node
	if err == nil && refundable {
		limit.refund(source, w.Pod.UID, s.cfg.Now())
	}
	return resp, e, err
}

// limiterOf returns the limiter of a call and its source there. A known pod's source is its exact address, because
// all pods of a node usually share an IPv6 /64.
func (s *Server) limiterOf(c *call) (limit *limiter, source string) {
	if from, err := netip.ParseAddrPort(c.addr); err == nil {
		ip := from.Addr().Unmap()
		if own := s.known.limiterOf(ip, s.cfg.Now()); own != nil {
			return own, ip.String()
		}
	}
	return s.limit, c.source
}

// reserve applies the rate limit and returns the time to wait, or 0 if the request may proceed.
// Unrecognized tokens are limited by source, because a client could send a new one each time.
func (s *Server) reserve(limit *limiter, source string, token svid.Token) (wait time.Duration, refundable bool) {
	if r, ok := s.cfg.Attester.(Recognizer); ok && r.Recognizes(token) {
		return limit.reserveSourceOnly(fmt.Sprintf("token %x", token.Hash()), s.cfg.Now()), false
	}
	return limit.reserve(source, s.cfg.Now()), true
}

// issue authorizes an authenticated workload and signs its SVID.
func (s *Server) issue(ctx context.Context, w svid.Workload, csr []byte) (*discoveryv1.BootstrapResponse, Entry, error) {
	id, err := w.ID(s.cfg.TrustDomain)
	if err != nil { // the attester returned an invalid ServiceAccount name
		return nil, failed(ReasonInternal, err), status.Error(codes.Internal, "internal error")
	}
	as := func(e Entry) Entry { e.Identity = id.String(); return e }
	if target, denied := s.cfg.Denials().Match(deny.Client{Identity: id.String(), PodUID: w.Pod.UID}); denied {
		return nil, as(rejected(ReasonDenied, fmt.Errorf("%s is on the denial list", target))), discovery.Denied().Err()
	}
	if err := s.cfg.Allow.Allow(ctx, w); errors.Is(err, svid.ErrNotAllowed) {
		return nil, as(rejected(ReasonNotAllowed, err)), status.Errorf(codes.PermissionDenied, "%s may not have an SVID", id)
	} else if err != nil {
		return nil, as(failed(ReasonNoDecision, err)), status.Error(codes.Unavailable, "authorization is temporarily unavailable")
	}
	pub, err := svid.ParseCSR(csr)
	if errors.Is(err, svid.ErrWeakKey) {
		return nil, as(rejected(ReasonWeakKey, err)), status.Error(codes.InvalidArgument, err.Error())
	} else if err != nil {
		return nil, as(rejected(ReasonMalformedCSR, err)), status.Error(codes.InvalidArgument, svid.ErrCSR.Error())
	}
	out, err := s.cfg.CA.Sign(ctx, svid.Request{ID: id, Pod: w.Pod, PublicKey: pub})
	roots := s.cfg.CA.Roots()
	if errors.Is(err, svid.ErrUnusable) || ctx.Err() != nil || (err == nil && roots.IsZero()) {
		return nil, as(failed(ReasonCAUnusable, errors.Join(err, ctx.Err()))), status.Error(codes.Unavailable, "the CA is temporarily unable to sign")
	} else if err != nil {
		return nil, as(failed(ReasonInternal, err)), status.Error(codes.Internal, "internal error")
	}
	resp := &discoveryv1.BootstrapResponse{
		SvidChainDer: out.Chain, TrustBundleDer: roots.DER(),
		NotAfter: timestamppb.New(out.NotAfter), WireVersion: discovery.WireVersion,
	}
	return resp, as(Entry{Result: Issued, Serial: out.Serial, NotAfter: out.NotAfter, KeyID: out.KeyID}), nil
}

// rejectedToken returns the audit entry for an invalid token. Only an identity that the API server has
// authenticated becomes the entry's Identity.
func (s *Server) rejectedToken(err error) Entry {
	e := rejected(tokenReason(err), err)
	detail, ok := errors.AsType[*svid.TokenError](err)
	if !ok {
		return e
	}
	e.Error = detail.Detail
	w := detail.Workload
	switch id, err := w.ID(s.cfg.TrustDomain); {
	case err != nil: // the token names no ServiceAccount
	case detail.Verified:
		e.Identity, e.Pod, e.PodUID, e.Node = id.String(), w.Pod.Name, w.Pod.UID, w.Pod.Node
	default:
		e.ClaimedIdentity, e.ClaimedPod = id.String(), w.Pod.Name
	}
	return e
}

func rejected(r Reason, err error) Entry {
	return Entry{Result: Rejected, Reason: r, Error: err.Error()}
}

func failed(r Reason, err error) Entry {
	e := Entry{Result: Failed, Reason: r}
	if err != nil {
		e.Error = err.Error()
	}
	return e
}

// retryAfter returns a RESOURCE_EXHAUSTED error with a google.rpc.RetryInfo detail.
func retryAfter(wait time.Duration) error {
	st := status.New(codes.ResourceExhausted, "too many requests")
	if with, err := st.WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(wait)}); err == nil {
		st = with
	}
	return st.Err()
}

// call holds the request metadata that is available before the message is read.
type call struct {
	addr    string
	source  string
	handled bool // written by the handler, read when the RPC has ended
}

type callKey struct{}

func newCall(ctx context.Context) *call {
	var addr net.Addr
	if p, ok := peer.FromContext(ctx); ok {
		addr = p.Addr
	}
	c := &call{source: sourceOf(addr)}
	if addr != nil {
		c.addr = addr.String()
	}
	return c
}

func callOf(ctx context.Context) *call {
	if c, ok := ctx.Value(callKey{}).(*call); ok {
		return c
	}
	return newCall(ctx)
}
