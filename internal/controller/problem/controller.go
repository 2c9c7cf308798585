package problem

import (
	"maps"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/controller/trustbundle"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/source"
)

// CAFault describes why the stored CA is unusable.
type CAFault struct {
	Err         error  // nil if the CA is usable
	HasLastGood bool   // an earlier CA is still loaded
	Advice      string // the fix; optional
}

// SetCA reports a fault in the CA stored at location, or clears it if f.Err is nil.
func (t *Tracker) SetCA(location string, f CAFault) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{category: caFault}
	if f.Err == nil {
		t.resolve(k, journal.CAReady, "CA is good again")
		return
	}
	effect := "no proxy can connect until the CA is fixed"
	if f.HasLastGood {
		effect = "the last known good CA stays in use until the controller restarts"
	}
	if f.Advice != "" {
		effect += "; " + f.Advice
	}
	cause := strings.TrimPrefix(f.Err.Error(), location+": ") // File already names the location
	t.report(k, source.Problem{Severity: source.Refused, File: location, Message: cause + "; " + effect})
}

// SetCARotation reports that the CA cannot be rotated, or clears the problem if err is nil.
func (t *Tracker) SetCARotation(location string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{category: caRotation}
	if err == nil {
		t.resolve(k, journal.Resolved, "the CA rotation error is resolved")
		return
	}
	t.report(k, source.Problem{Severity: source.Warning, File: location, Message: err.Error()})
}

// SetOverlap reports that another release owns this release's GatewayClass or namespaces, or
// clears the problem if err is nil.
func (t *Tracker) SetOverlap(deployment string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{category: releaseOverlap}
	if err == nil {
		t.resolve(k, journal.Resolved, "no other release overlaps with this one now")
		return
	}
	t.report(k, source.Problem{
		Severity: source.Refused, Object: deployment,
		Message: err.Error() + ". This release writes nothing and is not Ready; its proxies keep their current configuration",
	})
}

// SetLeaderLease reports that the leader Lease cannot be read or written. Nil clears the problem.
func (t *Tracker) SetLeaderLease(lease string, err error) {
	t.setWarning(leaderLease, lease, "cannot read or renew the leader Lease, so updates to statuses, Services and Events are delayed; proxies are still served", err)
}

// SetOwnershipLeases reports that ownership Leases cannot be read or written. Nil clears the
// problem.
func (t *Tracker) SetOwnershipLeases(err error) {
	t.setWarning(ownershipLeases, "Leases of releases", "cannot check for overlapping releases, so this release keeps its current state", err)
}

// setWarning sets or clears a problem without recording it in the journal.
func (t *Tracker) setWarning(c category, object, effect string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{category: c}
	delete(t.open, k)
	if err != nil {
		t.open[k] = []source.Problem{{Severity: source.Warning, Object: object, Since: time.Now(), Message: effect + ": " + err.Error()}}
	}
}

// SetNewerProxies replaces the list of proxies that have a newer revision than this controller.
func (t *Tracker) SetNewerProxies(ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{category: newerProxies}
	if len(ids) == 0 {
		t.resolve(k, journal.Resolved, "no proxy has newer configuration than this controller now")
		return
	}
	names := abridge.Names(ids, maxNamed)
	t.update(k, source.Problem{
		Severity: source.Warning, Object: "Proxies that are ahead",
		Message: names + ": these proxies have newer configuration than this controller, so they keep serving it and ignore updates; " + t.NewerProxiesHint(),
	})
}

// NewerProxiesHint tells the operator how to recover proxies that have a newer revision.
func (t *Tracker) NewerProxiesHint() string {
	if t.c.Directory != "" {
		return "the state directory is older than their configuration: stop Aether, remove the state directory and start again"
	}
	return "this replica may still be catching up; if the cluster was restored from a backup, run: aetherctl discovery reset-epoch --release-namespace " + t.c.ReleaseNamespace
}

// SetCollector reports that proxies cannot export to the collector at address. An empty message
// clears the problem.
func (t *Tracker) SetCollector(address, message string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k, name := topic{category: collector}, "Collector/"+address
	if message == "" {
		t.resolve(k, journal.Resolved, name+": telemetry is being delivered again")
		return
	}
	t.update(k, source.Problem{Severity: source.Warning, Object: name, Message: message})
}

// SetLimitStore reports that proxies cannot use the rate limit store at address. An empty message clears the problem.
func (t *Tracker) SetLimitStore(address, message string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k, name := topic{category: limitStore}, "RateLimitStore/"+address
	if message == "" {
		t.resolve(k, journal.Resolved, name+resolvedSuffix)
		return
	}
	t.update(k, source.Problem{Severity: source.Warning, Object: name, Message: message})
}

// SetPersistence reports that the state in a file or ConfigMap is incomplete. Nil clears the
// problem.
func (t *Tracker) SetPersistence(location string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{persistence, location}
	if err == nil {
		t.resolve(k, journal.Resolved, location+resolvedSuffix)
		return
	}
	if old, ok := t.open[k]; ok && old[0].Message == err.Error() {
		return
	}
	t.report(k, source.Problem{Severity: source.Warning, Object: location, Message: err.Error()})
	t.c.Log.Warn("some state is not preserved across restarts", logkey.Object, location, logkey.Reason, err.Error())
}

// SetTrustProblems replaces the reasons, by namespace, why a trust bundle cannot be maintained. It
// returns the newly affected namespaces.
func (t *Tracker) SetTrustProblems(problems map[string]error) (added []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	current := map[topic]bool{}
	for _, ns := range slices.Sorted(maps.Keys(problems)) {
		message := trustbundle.Explain(problems[ns])
		k := topic{trustConflict, "ConfigMap/" + ns + "/" + trustbundle.Name}
		current[k] = true
		if _, known := t.open[k]; !known {
			added = append(added, ns)
			t.c.Log.Warn("cannot publish the trust bundle", logkey.Object, k.object, logkey.Reason, message)
		}
		t.update(k, source.Problem{Severity: source.Warning, Object: k.object, Message: message})
	}
	for _, k := range t.topics() {
		if k.category == trustConflict && !current[k] {
			t.resolve(k, journal.Resolved, k.object+resolvedSuffix)
		}
	}
	return added
}
