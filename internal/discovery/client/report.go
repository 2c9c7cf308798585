package client

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/logkey"
)

// reportInterval is the minimum time between status reports on a stream.
const reportInterval = 50 * time.Millisecond

func (v *supervisor) facts() health.Facts {
	id := v.cfg.Identity.Current()
	var others []fleet.Check
	if v.cfg.ExtraChecks != nil {
		others = v.cfg.ExtraChecks.Checks()
	}
	var certificates *health.MeshCertificates
	if v.observed.Configured && !v.observed.Inherited {
		certificates = &health.MeshCertificates{NotAfter: v.observed.Mesh.NotAfter}
	}
	return health.Facts{
		Configured:   v.observed.Configured,
		Version:      v.observed.Version,
		Rejected:     len(v.observed.Refused) + len(v.rejected),
		Envoy:        v.observed.EnvoyConnected,
		Unresponsive: v.cfg.Liveness != nil && v.cfg.Liveness.Unresponsive(),
		Streaming:    v.current != nil,
		Skewed:       v.skew != nil,
		HasSVID:      id != nil,
		Expired:      id != nil && id.ExpiredAt(v.cfg.Now()),
		SVIDErr:      v.cfg.Identity.Failure(),
		StreamErr:    v.streamErr,
		ExtraChecks:  others,

		MeshCertificates: certificates,
	}
}

// publish recomputes the health state and, if it changed, updates the metric, logs it and calls
// OnState.
func (v *supervisor) publish() {
	old := v.State()
	s := old.Next(v.facts(), v.cfg.Now())
	v.setState(s)
	if !slices.Equal(s.Checks, old.Checks) {
		v.markDirty()
	}
	if s.State == old.State && s.Reason == old.Reason {
		return
	}
	v.metrics.state(s.State)
	log := v.cfg.Log.Info
	if v.cfg.QuietState {
		log = v.cfg.Log.Debug
	}
	log("proxy state", logkey.State, s.State, logkey.Reason, s.Reason, logkey.Version, s.Version)
	if v.cfg.OnState != nil {
		v.cfg.OnState(s)
	}
}

// markDirty records that the status may need to be reported again.
func (v *supervisor) markDirty() {
	if v.current != nil {
		v.current.dirty = true
	}
}

// reportDue returns the earliest time for the next status report, or false if none is needed.
func (v *supervisor) reportDue() (time.Time, bool) {
	if v.current == nil || !v.current.dirty {
		return time.Time{}, false
	}
	return v.current.reportedAt.Add(reportInterval), true
}

// report sends the proxy's status if a report is due and differs from the last one on this stream.
func (v *supervisor) report(now time.Time) {
	due, ok := v.reportDue()
	if !ok || now.Before(due) {
		return
	}
	s := v.current
	s.dirty = false
	mounted, pushed := v.cfg.Identity.Roots()
	if inEnvoy := v.observed.Mesh.Roots; len(inEnvoy) > 0 {
		pushed = slices.DeleteFunc(pushed, func(root string) bool { return !slices.Contains(inEnvoy, root) })
	}
	m := discovery.StatusToProto(v.observed.BoundPorts, fleet.Status{
		KnowsRules: true, KnowsExtensions: true,
		EnvoyVersion: v.observed.EnvoyVersion, SVIDSerial: s.svid.Serial(), IssuerKeyID: s.svid.IssuerKeyID(), SVIDNotAfter: s.svid.NotAfter(),
		MountedRoots: mounted, PushedRoots: pushed, WorkloadIssuers: v.observed.Mesh.Issuers, Checks: v.State().Checks,
	})
	if s.reported != nil && proto.Equal(m, s.reported) {
		return
	}
	s.reported, s.reportedAt = m, now
	s.sendStatus(m)
}
