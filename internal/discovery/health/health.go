// Package health derives a proxy's state (NotReady, Ready or Degraded), reason and checks from facts
// supplied by the caller, and serves the result on /readyz.
package health

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/model/fleet"
)

// The states of a proxy.
const (
	NotReady = "NotReady" // Envoy is not connected, is unresponsive or has not applied its first snapshot
	Ready    = "Ready"    // Envoy is configured and the discovery stream is up
	Degraded = "Degraded" // Envoy is serving the last known good configuration
)

// Reasons for a state other than Ready, most severe first. Draining overrides all others.
const (
	EnvoyUnresponsive   = "EnvoyUnresponsive"
	WireVersionMismatch = "WireVersionMismatch"
	Denied              = "Denied"
	SVIDExpired         = "SVIDExpired"
	NoIdentity          = "NoIdentity"
	Disconnected        = "Disconnected"
	EnvoyDisconnected   = "EnvoyDisconnected"
	AwaitingSnapshot    = "AwaitingSnapshot"
	Draining            = "Draining"
)

// The names and states of checks.
const (
	CheckIdentity      = "identity"
	CheckStream        = "stream"
	CheckEnvoy         = "envoy"
	CheckConfiguration = "configuration"

	OK     = fleet.CheckOK
	Failed = fleet.CheckFailed
)

// States lists the states.
func States() []string { return []string{NotReady, Ready, Degraded} }

// State is a proxy's self-reported health.
type State struct {
	State   string        `json:"state"`
	Reason  string        `json:"reason,omitempty"`
	Since   time.Time     `json:"since"` // when State or Reason last changed
	Version string        `json:"version,omitempty"`
	Checks  []fleet.Check `json:"checks"`
	// MeshCertificates is nil if the proxy does not know which certificates Envoy has, or is too old to report them.
	MeshCertificates *MeshCertificates `json:"meshCertificates,omitempty"`
}

// MeshCertificates describes the SVIDs from the built-in CA that Envoy uses for mesh connections.
type MeshCertificates struct {
	NotAfter time.Time `json:"notAfter,omitzero"` // when the first of them expires; zero if there is none
}

// Facts holds the inputs that determine a State.
type Facts struct {
	Configured   bool   // the running Envoy has applied a full snapshot, either received or restored
	Version      string // latest version that Envoy has responded to
	Rejected     int    // number of rejected resources
	Envoy        bool   // Envoy is connected
	Unresponsive bool   // Envoy's workers do not answer probes
	Streaming    bool   // the controller has accepted the subscription
	Skewed       bool   // the wire versions differ
	HasSVID      bool
	Expired      bool  // the SVID has expired
	SVIDErr      error // error from the last bootstrap attempt
	StreamErr    error // why there is no stream

	MeshCertificates *MeshCertificates // passed through

	ExtraChecks []fleet.Check // checks from other components; passed through without affecting the state
}

// denied reports whether there is no stream because the client is on the denial list.
func (f Facts) denied() bool {
	if !f.HasSVID || f.Expired { // no stream is attempted, so StreamErr is outdated
		return discovery.IsDenied(f.SVIDErr)
	}
	return !f.Streaming && discovery.IsDenied(f.StreamErr)
}

// reason returns the most severe problem, or "" if there is none.
func (f Facts) reason() string {
	switch {
	case f.Unresponsive:
		return EnvoyUnresponsive
	case f.Skewed && !f.Streaming:
		return WireVersionMismatch
	case f.denied():
		return Denied
	case f.Expired:
		return SVIDExpired
	case !f.HasSVID && !f.Configured:
		return NoIdentity
	case !f.Streaming:
		return Disconnected
	case !f.Envoy:
		return EnvoyDisconnected
	case !f.Configured:
		return AwaitingSnapshot
	}
	return ""
}

// Next returns the state that follows s, given f. Unchanged states and checks keep their timestamps.
func (s State) Next(f Facts, now time.Time) State {
	next := State{State: Ready, Reason: f.reason(), Since: s.Since, Version: f.Version, MeshCertificates: f.MeshCertificates}
	switch {
	case !f.Configured || !f.Envoy || f.Unresponsive:
		next.State = NotReady
	case next.Reason != "":
		next.State = Degraded
	}
	if next.State != s.State || next.Reason != s.Reason {
		next.Since = now
	}
	for _, c := range f.checks() {
		c.Since = now
		if i := slices.IndexFunc(s.Checks, func(o fleet.Check) bool { return o.Name == c.Name }); i >= 0 &&
			s.Checks[i].State == c.State && s.Checks[i].Reason == c.Reason {
			c.Since = s.Checks[i].Since
		}
		next.Checks = append(next.Checks, c)
	}
	next.Checks = append(next.Checks, f.ExtraChecks...)
	return next
}

// WhileDraining returns a copy of s that is NotReady with reason Draining as of since.
func (s State) WhileDraining(since time.Time) State {
	s.State, s.Reason, s.Since = NotReady, Draining, since
	return s
}

// checks returns the identity, stream, Envoy and configuration checks.
func (f Facts) checks() []fleet.Check {
	var identity, stream, envoy, configuration string
	switch {
	case f.Expired:
		identity = because(SVIDExpired, f.SVIDErr)
	case !f.HasSVID:
		identity = because(NoIdentity, f.SVIDErr)
	}
	switch {
	case f.Streaming:
	case f.Skewed:
		stream = because(WireVersionMismatch, f.StreamErr)
	case discovery.IsDenied(f.StreamErr):
		stream = because(Denied, f.StreamErr)
	default:
		stream = because(Disconnected, f.StreamErr)
	}
	switch {
	case f.Unresponsive:
		envoy = EnvoyUnresponsive
	case !f.Envoy:
		envoy = EnvoyDisconnected
	}
	switch {
	case !f.Configured:
		configuration = AwaitingSnapshot
	case f.Rejected > 0:
		configuration = fmt.Sprintf("%d refused", f.Rejected)
	}
	return []fleet.Check{
		check(CheckIdentity, identity), check(CheckStream, stream),
		check(CheckEnvoy, envoy), check(CheckConfiguration, configuration),
	}
}

func because(reason string, err error) string {
	if err == nil {
		return reason
	}
	return reason + ": " + err.Error()
}

func check(name, reason string) fleet.Check {
	if reason != "" {
		return fleet.Check{Name: name, State: Failed, Reason: reason}
	}
	return fleet.Check{Name: name, State: OK}
}

// Handler serves the current state as JSON for /readyz, with status 503 while NotReady.
func Handler(current func() State) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			w.WriteHeader(http.StatusMethodNotAllowed)
			return
		}
		s := current()
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		if s.State == NotReady {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(s) // fails only if the client has disconnected
	})
}
