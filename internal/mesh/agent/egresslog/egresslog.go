// Package egresslog writes the outside connections that skip Envoy to the agent's log, with the field names of Envoy's
// access log.
package egresslog

import (
	"log/slog"
	"math/rand/v2"
	"net/netip"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/envoy/hcm"
)

// Limits of each kind of entry of a pod.
const perSecond, burst = 5, 100

// Source describes the calling pod.
type Source struct {
	Namespace, Pod, Identity string

	Enabled    bool   // its namespace has access logs
	SampleRate uint32 // percent of the successful connections
}

// Entry describes a connection.
type Entry struct {
	Client         netip.Addr
	Server         netip.AddrPort
	Host, Protocol string
	Refused        bool // by the server
}

// Logger logs the connections of one pod. It is safe for concurrent use.
type Logger struct {
	log              *slog.Logger
	allowed, audited *rate.Limiter
}

// New returns a Logger.
func New(log *slog.Logger) *Logger {
	return &Logger{log: log, allowed: rate.NewLimiter(perSecond, burst), audited: rate.NewLimiter(perSecond, burst)}
}

// Allowed logs the refused connections and a sample of the others, while access logs are enabled.
func (l *Logger) Allowed(s Source, e Entry) {
	sampled := e.Refused || rand.Uint32N(100) < s.SampleRate
	if !s.Enabled || !sampled {
		return
	}
	withinRate := l.allowed.Allow()
	if withinRate {
		l.with(s, e).Info("outside connection", "egress_policy", hcm.Allowed)
	}
}

// Audited logs a connection that enforcement would deny. The first one to a destination is exempt from the rate limit.
func (l *Logger) Audited(s Source, e Entry, first bool) {
	withinRate := l.audited.Allow()
	if withinRate || first {
		l.with(s, e).Warn("audit: enforcing the pod's policies would deny an outside connection", "egress_audit", hcm.Denied)
	}
}

func (l *Logger) with(s Source, e Entry) *slog.Logger {
	log := l.log.With("direction", "outbound", "source_identity", s.Identity, "source_namespace", s.Namespace, "source_pod", s.Pod, "client_address", e.Client.String(),
		"destination_host", e.Host, "destination_port", e.Server.Port(), "destination_address", e.Server.String(), "protocol", e.Protocol)
	if e.Refused {
		return log.With("flags", "UF") // Envoy's flag for a failure to connect
	}
	return log
}
