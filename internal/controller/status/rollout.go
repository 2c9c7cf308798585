package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status/summary"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
)

// rollout tracks how far a MeshConfig has spread. Unlike Programmed, it covers every proxy,
// including disconnected ones, so it can change after the status has settled.
type rollout struct {
	history     map[scope.Scope][]revision // oldest first; no list is empty
	counts      counts                     // as of the last evaluation
	updated     time.Time                  // time of the last Update
	edited      time.Time                  // time of the last new generation or UID, after startup
	reconnectBy time.Time                  // end of reconnectWait, if the object existed at startup
	minorSince  time.Time                  // time of the oldest unwritten minor change
}

// counts is a comparable digest of a rollout. Equal counts produce equal statuses, so a change in
// proxies costs little for the MeshConfigs that it does not affect.
type counts struct {
	total, applied int
	starting       int    // proxies that are behind but within their grace period
	unseen         int    // proxies that are behind here but may be connected to another replica
	hash           uint64 // hash of the proxies that the status names
	hasScopes      bool
	rejected       bool // invalid, quarantined or rejected by a proxy
}

// outcome returns the Applied condition without its message.
func (c counts) outcome() outcome {
	switch {
	case c.rejected:
		return outcome{rejected, metav1.ConditionFalse, ReasonRejected, ""}
	case !c.hasScopes, c.applied > 0 && c.applied+c.starting == c.total:
		return outcome{settled, metav1.ConditionTrue, ReasonApplied, ""}
	case c.unseen > 0 && c.applied+c.starting+c.unseen == c.total:
		return outcome{progressing, metav1.ConditionUnknown, ReasonPartlySeen, ""}
	}
	return outcome{progressing, metav1.ConditionFalse, ReasonProgressing, ""}
}

// progress returns a scope's progress toward a MeshConfig's newest revision. The caller holds mu
// and has checked summariesCover.
func (e *Engine) progress(en *entry, s scope.Scope) summary.Progress {
	if en.desired.Rejection != "" {
		return e.scopes[s].summary.Unpublished()
	}
	history := en.rollout.history[s]
	return e.scopes[s].summary.At(history[len(history)-1].position)
}

// countProxies adds up the progress of all scopes of a MeshConfig. The caller holds mu.
func (e *Engine) countProxies(en *entry) counts {
	c := counts{hasScopes: len(en.rollout.history) > 0, rejected: e.rejection(en) != ""}
	for s := range en.rollout.history {
		p := e.progress(en, s)
		c.total += p.Total
		c.applied += p.Total - p.Behind
		c.starting += p.New
		c.unseen += p.Unseen
		c.hash += p.Hash
		c.rejected = c.rejected || len(p.Rejecting) > 0
	}
	return c
}

// rolloutReport extends counts with the proxies that the status names.
type rolloutReport struct {
	counts
	laggards   []configv1.MeshConfigLaggard // at most summary.MaxNamed, longest lagging first
	rejections []string                     // at most summary.MaxNamed, sorted
}

// reportRollout describes the rollout of a MeshConfig. The caller holds mu.
func (e *Engine) reportRollout(en *entry) rolloutReport {
	r := rolloutReport{counts: e.countProxies(en)}
	var laggards []configv1.MeshConfigLaggard
	for s, history := range en.rollout.history {
		p := e.progress(en, s)
		for _, m := range p.Rejecting {
			r.rejections = append(r.rejections, m.Name+" rejected the configuration: "+m.Detail)
		}
		for _, m := range p.Laggards {
			since, reason := m.Since, cmp.Or(m.Lag, fleet.LagNoAck)
			if en.desired.Rejection != "" {
				since, reason = en.rollout.updated, fleet.LagRejected
			} else if since.IsZero() {
				since = en.rollout.updated
			}
			laggards = append(laggards, configv1.MeshConfigLaggard{
				Name: m.Name, Generation: runningGeneration(m, history), Since: apiTime(since), Reason: reason,
			})
		}
	}
	slices.SortFunc(laggards, func(a, b configv1.MeshConfigLaggard) int {
		return cmp.Or(a.Since.Compare(b.Since.Time), strings.Compare(a.Name, b.Name), cmp.Compare(a.Generation, b.Generation))
	})
	listed := map[string]bool{} // pods in different namespaces can share a name
	for _, l := range laggards {
		if !listed[l.Name] && len(listed) < summary.MaxNamed {
			listed[l.Name], r.laggards = true, append(r.laggards, l)
		}
	}
	slices.Sort(r.rejections)
	r.rejections = r.rejections[:min(len(r.rejections), summary.MaxNamed)]
	return r
}

// runningGeneration returns the generation that a proxy runs, or 0 if there is none or it is unknown.
func runningGeneration(m fleet.Member, history []revision) int64 {
	if last := len(history) - 1; m.Behind(history[last].position) {
		history = history[:last] // the proxy may have acknowledged it, but does not run it
	}
	for _, r := range slices.Backward(history) {
		if m.Reached > 0 && m.Reached >= r.position {
			return r.generation
		}
	}
	return 0
}

// condition returns the Applied condition. A non-empty rejection becomes its message.
func (r rolloutReport) condition(rejection string) outcome {
	o := r.outcome()
	switch {
	case r.rejected:
		o.message = cmp.Or(rejection, strings.Join(r.rejections, "; "))
	case !r.hasScopes:
		o.message = "no proxies are affected: none serves a Gateway in this namespace"
	case r.total == 0:
		o.message = "no affected proxy is running yet"
	case r.applied == r.total:
		o.message = "applied on all affected proxies"
	case o.status == metav1.ConditionTrue:
		o.message = fmt.Sprintf("applied on all affected proxies except %d that just started", r.starting)
	case o.status == metav1.ConditionUnknown:
		o.message = fmt.Sprintf("applied on at least %d of %d proxies", r.applied, r.total)
	default:
		o.message = fmt.Sprintf("applied on %d of %d proxies; lagging: %s", r.applied, r.total, r.laggardList())
	}
	if o.phase == progressing && r.unseen > 0 {
		subject := fmt.Sprintf("%d proxies are", r.unseen)
		if r.unseen == 1 {
			subject = "1 proxy is"
		}
		o.message += "; " + subject + " not connected to this controller replica; another replica does not report its connections"
	}
	return o
}

func (r rolloutReport) laggardList() string {
	var parts []string
	for _, l := range r.laggards {
		parts = append(parts, fmt.Sprintf("%s (%s)", l.Name, l.Reason))
	}
	if more := r.total - r.applied - r.unseen - len(r.laggards); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, ", ")
}
