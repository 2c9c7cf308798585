// Package waf is the web application firewall. It runs the OWASP Core Rule Set in Coraza, as an external processor
// of the local Envoy (ADR 0098).
//
// Each stream carries one request and the [firewall.Settings] of its route, and gets one answer. No error or
// overload allows a request, except in audit mode. Only aether-proxy links this package.
package waf

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/process/logkey"
)

// A request waits this long for its body, and then for a worker. Audit mode gives up early, and lets it pass.
const (
	enforceBodyWait, enforceWorkerWait = time.Minute, 10 * time.Second
	auditBodyWait, auditWorkerWait     = 500 * time.Millisecond, 100 * time.Millisecond
)

// logInterval limits the failures that are logged, because clients can repeat them.
const logInterval = 10 * time.Second

// Config configures a Server. Its fields are optional.
type Config struct {
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Server implements Envoy's external processing service. Use New.
type Server struct {
	rules    func() (ruleSet, error)
	queue    *queue
	backlogs *semaphore.Weighted

	log                        *slog.Logger
	logLimit                   rate.Sometimes
	requests, matches, seconds *prometheus.CounterVec
}

// New returns a Server without loading the rules.
func New(c Config) (*Server, error) {
	s := &Server{
		queue: newQueue(runtime.GOMAXPROCS(0)), backlogs: semaphore.NewWeighted(backlogBudget),
		log: cmp.Or(c.Log, slog.New(slog.DiscardHandler)), logLimit: rate.Sometimes{Interval: logInterval},
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_firewall_requests_total",
			Help: "Requests that reached the firewall, by result (allowed, partial, denied, audited, overloaded).",
		}, []string{"route_namespace", "result"}),
		matches: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_firewall_rule_matches_total", Help: "Requests that a rule of the firewall matched.",
		}, []string{"rule"}),
		seconds: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_firewall_evaluation_seconds_total", Help: "Time that the firewall spent on evaluating rules.",
		}, []string{"route_namespace"}),
	}
	s.rules = sync.OnceValues(s.loadAndLog)
	if c.Registerer == nil {
		return s, nil
	}
	for _, counter := range []*prometheus.CounterVec{s.requests, s.matches, s.seconds} {
		err := c.Registerer.Register(counter)
		if err != nil {
			return nil, fmt.Errorf("firewall: %w", err)
		}
	}
	return s, nil
}

// Load returns once the rules are loaded. Without it, the first request waits for them. If they cannot be loaded, each
// request reports the error.
func (s *Server) Load() { _, _ = s.rules() }

func (s *Server) loadAndLog() (ruleSet, error) {
	started := time.Now()
	rules, err := loadRules()
	if err != nil {
		return rules, err
	}
	s.log.Info("loaded the firewall's rules", logkey.Duration, time.Since(started))
	return rules, nil
}

// Process decides about one request. Envoy lets a request pass if its stream ends without an error, so Process
// returns nil only after it has sent a verdict.
func (s *Server) Process(call processv3.ExternalProcessor_ProcessServer) error {
	value := func(key string) string {
		return strings.Join(metadata.ValueFromIncomingContext(call.Context(), key), "")
	}
	settings, err := firewall.ParseSettings(value(firewall.SettingsKey))
	if err != nil {
		return s.fail(fmt.Errorf("read the settings: %w", err))
	}
	backlog, err := strconv.ParseInt(value(firewall.BacklogKey), 10, 64)
	if err != nil {
		return s.fail(fmt.Errorf("read the size of the backlog: %w", err))
	}
	stream := &bodyStream{ExternalProcessor_ProcessServer: call, backlogs: s.backlogs, backlog: backlog}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	r := newRequest(settings, value(firewall.ProtocolKey), first.GetRequestHeaders())
	v, err := s.inspect(stream, r, proto.Size(first))
	switch {
	case errors.Is(err, errOverloaded) && r.Enforce:
		v = verdict{result: firewall.Overloaded, status: http.StatusServiceUnavailable}
	case errors.Is(err, errOverloaded):
		v = verdict{result: firewall.Overloaded}
	case errors.Is(err, errSlowBody):
		v = verdict{result: firewall.Denied, status: http.StatusRequestTimeout}
	case err != nil:
		return err
	}
	s.requests.WithLabelValues(r.Namespace, string(v.result)).Inc()
	for _, rule := range v.rules {
		s.matches.WithLabelValues(rule).Inc()
	}
	err = stream.Send(v.encode(r))
	if err != nil || v.status != 0 {
		return err
	}
	return r.handBack(stream)
}

// inspect reads the body and runs the rules, within the share of the request's namespace.
func (s *Server) inspect(stream *bodyStream, r *request, headerBytes int) (verdict, error) {
	bodyWait, workerWait := auditBodyWait, auditWorkerWait
	if r.Enforce {
		bodyWait, workerWait = enforceBodyWait, enforceWorkerWait
	}
	t := &ticket{queue: s.queue, namespace: r.Namespace}
	defer t.release()
	held := requestOverhead + headerBytes
	if r.incomplete {
		held += firewall.StreamWindow
	}
	err := t.charge(held)
	if err != nil {
		return verdict{}, err
	}
	err = r.readBody(stream, t, bodyWait)
	if err != nil && (r.Enforce || !errors.Is(err, errSlowBody)) {
		return verdict{}, err
	}
	rules, err := s.rules()
	if err != nil {
		return verdict{}, s.fail(err)
	}
	done, err := t.wait(stream.Context(), headerBytes+len(r.body), workerWait)
	if err != nil {
		return verdict{}, err
	}
	defer done()
	started := time.Now()
	v, err := rules.evaluate(r)
	s.seconds.WithLabelValues(r.Namespace).Add(time.Since(started).Seconds())
	if err != nil {
		return verdict{}, s.fail(err)
	}
	return v, nil
}

// fail logs a fault of the firewall itself, and returns the status for Envoy.
func (s *Server) fail(err error) error {
	s.logLimit.Do(func() { s.log.Error("the firewall cannot inspect a request", logkey.Error, err) })
	return status.Error(codes.Internal, "the firewall cannot inspect the request")
}
