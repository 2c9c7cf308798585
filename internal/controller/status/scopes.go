package status

import (
	"maps"
	"slices"
	"strings"
	"time"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status/summary"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

// trackedScope is a scope that at least one MeshConfig affects. Its proxies are summarized once
// for all of those MeshConfigs, which keeps each acknowledgment cheap.
type trackedScope struct {
	users     map[*entry]bool
	resources []resource.Name  // the resources that carry MeshConfig values
	position  uint64           // position of the newest revision among the statuses that use this scope
	summary   *summary.Summary // nil until the first refresh
}

// stale reports whether the summary predates the newest revision.
func (t *trackedScope) stale() bool { return t.summary == nil || t.summary.Position() != t.position }

// revision records the position at which a change to a MeshConfig was published to a scope.
type revision struct {
	generation int64
	position   uint64
}

// Limits on the revision history of one MeshConfig in one scope.
const (
	maxRevisions    = 256
	recentRevisions = 8 // retained even if no proxy runs them
)

// positions returns the current position of each scope that the MeshConfigs in statuses affect.
func (e *Engine) positions(statuses []routing.Status) map[scope.Scope]uint64 {
	out := map[scope.Scope]uint64{}
	for _, s := range statuses {
		if s.Key.Kind != object.MeshConfig {
			continue
		}
		for _, r := range s.Requirements {
			if _, known := out[r.Scope]; !known {
				out[r.Scope] = e.c.Observer.Position(r.Scope)
			}
		}
	}
	return out
}

// trackRollout records the revision that s introduces in each scope. Call it before replacing
// en.desired with s. The caller holds mu.
func (e *Engine) trackRollout(en *entry, s routing.Status, positions map[scope.Scope]uint64, now time.Time) {
	ro, recreated := en.rollout, en.desired.UID != s.UID
	ro.updated = now
	if !e.synced {
		ro.reconnectBy = now.Add(reconnectWait)
	} else if recreated || en.desired.Generation != s.Generation {
		ro.edited = now
	}
	before, _ := en.desired.Value.(*configv1.MeshConfigStatus)
	after, _ := s.Value.(*configv1.MeshConfigStatus)
	history := make(map[scope.Scope][]revision, len(s.Requirements))
	for _, r := range s.Requirements {
		t := e.scopes[r.Scope]
		if t == nil {
			t = &trackedScope{users: map[*entry]bool{}}
			e.scopes[r.Scope] = t
		}
		list := ro.history[r.Scope]
		if recreated {
			list = nil
		}
		switch {
		case s.Rejection != "" && len(list) == 0: // no generation was ever valid
			list = []revision{{0, positions[r.Scope]}}
		case s.Rejection != "": // the last valid generation stays in effect
		case len(list) == 0 || list[len(list)-1].generation != s.Generation || !sameEffective(before, after):
			list = prune(append(list, revision{s.Generation, positions[r.Scope]}), t.summary)
		}
		history[r.Scope] = list
		t.users[en], t.resources, t.position = true, r.Resources, max(t.position, list[len(list)-1].position)
	}
	for old := range ro.history {
		if t := e.scopes[old]; history[old] == nil {
			if delete(t.users, en); len(t.users) == 0 {
				delete(e.scopes, old)
			}
		}
	}
	ro.history = history
}

// prune shortens a history that exceeds maxRevisions by dropping old revisions that no proxy runs.
func prune(list []revision, proxies *summary.Summary) []revision {
	if len(list) <= maxRevisions {
		return list
	}
	out := make([]revision, 0, len(list))
	for i, r := range list[:len(list)-recentRevisions] {
		if proxies != nil && proxies.HasBetween(r.position, list[i+1].position) {
			out = append(out, r)
		}
	}
	out = append(out, list[len(list)-recentRevisions:]...)
	return out[max(0, len(out)-maxRevisions):]
}

// summariesCover reports whether the scope summaries include an entry's newest revisions.
// The caller holds mu.
func (e *Engine) summariesCover(en *entry) bool {
	for s := range en.rollout.history {
		if e.scopes[s].stale() {
			return false
		}
	}
	return true
}

// refreshScopes updates the summaries that are out of date, or all of them, and queues the
// MeshConfigs whose counts changed. Only Run's goroutine calls it. The caller holds mu, which is
// released while proxies are listed.
func (e *Engine) refreshScopes(all bool) {
	options := summary.Options{Now: e.c.Now(), Grace: e.c.Grace, ReconnectBy: e.started.Add(reconnectWait), OtherReplicas: e.partial}
	affected := map[*entry]bool{}
	for s, t := range maps.Clone(e.scopes) {
		if !all && !t.stale() && !t.summary.Expired(options.Now) {
			continue
		}
		next, resources, position := t.summary, t.resources, t.position
		e.unlocked(func() {
			next = summary.Update(next, e.listProxies(s, resources, position), position, options)
		})
		if next != t.summary {
			t.summary = next
			maps.Copy(affected, t.users)
		}
	}
	for en := range affected {
		if en.desired.Value == nil || !e.summariesCover(en) {
			continue // a concurrent Update has triggered another batch
		}
		switch c := e.countProxies(en); {
		case c.outcome() != en.rollout.counts.outcome():
			e.enqueue(en)
		case c != en.rollout.counts:
			e.enqueueMinor(en, c)
		}
	}
}

// listProxies merges the Observer's proxies with the scope's running pods, sorted by name.
// It omits terminating pods, and disconnected proxies whose pod is gone.
func (e *Engine) listProxies(s scope.Scope, names []resource.Name, position uint64) []fleet.Member {
	members := e.c.Observer.Members(s, names, position)
	var pods []fleet.Pod
	known := false
	if e.c.Pods != nil {
		pods, known = e.c.Pods.Running(s)
	}
	byName := make(map[string]fleet.Pod, len(pods))
	for _, p := range pods {
		byName[p.Name] = p
	}
	members = slices.DeleteFunc(members, func(m fleet.Member) bool {
		p, hasPod := byName[m.Name]
		hasPod = hasPod && (p.UID == m.UID || m.UID == "")
		if hasPod && !p.Terminating {
			delete(byName, m.Name)
			return false
		}
		return hasPod || !m.Connected && (known || e.c.Pods == nil)
	})
	connected := len(members)
	for _, p := range pods {
		if _, missing := byName[p.Name]; missing && !p.Terminating {
			since := p.Since
			if since.Before(e.started) { // it may have been connected to the previous process
				since = e.started
			}
			members = append(members, fleet.Member{Name: p.Name, UID: p.UID, Lag: fleet.LagNotConnected, Since: since})
		}
	}
	if len(members) > connected {
		slices.SortFunc(members, func(a, b fleet.Member) int { return strings.Compare(a.Name, b.Name) })
	}
	return members
}
