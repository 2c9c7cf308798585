package rotation

import (
	"cmp"
	"slices"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/model/fleet"
)

// Kinds of Wait.
const (
	KindClient    = "client"  // a proxy, agent or registrar pod
	KindReplica   = "replica" // a controller pod
	KindCondition = "condition"
)

// Wait is one reason why a step has not ended.
type Wait struct {
	Kind   string    `json:"kind"`
	Name   string    `json:"name"`
	Reason string    `json:"reason"`
	Until  time.Time `json:"until,omitzero"` // set if the wait ends at a known time

	priority priority
}

// priority orders waits by how long a shortened step still honors them.
type priority int

const (
	none       priority = iota
	unobserved          // disconnected clients, kubelets and fixed delays
	connectedClient
	replica
	mandatory // no deadline applies
)

// waits returns everything that the current step is waiting for, most important first.
func waits(r ca.Rotation, f Fleet, t Timing, now time.Time) []Wait {
	out := conditions(r, f, t, now)
	for _, c := range f.Replicas {
		if reason := replicaLag(r, c); reason != "" {
			out = append(out, Wait{Kind: KindReplica, Name: c.Name, Reason: reason, priority: replica})
		}
	}
	out = append(out, clientWaits(r, f)...)
	slices.SortFunc(out, func(a, b Wait) int { return cmp.Or(cmp.Compare(b.priority, a.priority), cmp.Compare(a.Name, b.Name)) })
	return out
}

func conditions(r ca.Rotation, f Fleet, t Timing, now time.Time) []Wait {
	var out []Wait
	add := func(pending bool, p priority, name, reason string) {
		if pending {
			out = append(out, Wait{Kind: KindCondition, Name: name, Reason: reason, priority: p})
		}
	}
	delay := func(applies bool, d time.Duration, name, reason string) {
		if until := r.Since.Add(d); applies && now.Before(until) {
			out = append(out, Wait{Kind: KindCondition, Name: name, Reason: reason, Until: until, priority: unobserved})
		}
	}
	prepare, sign, last := r.Step == ca.StepPrepare, r.Step == ca.StepSign, r.Step == ca.StepSwitch
	add(!f.Known, replica, "pod-list", "the controller has not listed all pods yet")
	add(prepare && !r.Published, connectedClient, "trust-bundle", "the new root is not published in every namespace yet")
	add(sign && f.WebhookPending, connectedClient, "webhook", "API servers may not have the new root in the webhook's caBundle yet")
	delay(sign && r.RootIsNew, t.BundleRefresh, "kubelet-refresh", "a pod that starts now may still mount a trust bundle without the new root")
	delay(last && r.SameKeyID, t.SVIDTTL, "svid-expiry", "the new CA has the previous key ID under another root, so earlier certificates must expire")
	add(last && f.ReencryptionPending, mandatory, "last-known-good", "the last known good objects are not encrypted with the new CA's key yet")
	add(last && r.Staged && !r.Writable, mandatory, "ca-secret", "the mode is external, so you must move next.crt and next.key to tls.crt and tls.key in the CA Secret")
	return out
}

// replicaLag returns how a replica lags behind the step, or "".
func replicaLag(r ca.Rotation, c fleet.Replica) string {
	switch {
	case !c.Connected:
		return "does not report to this replica"
	case !slices.Contains(c.Trust.Roots, r.Target.Root):
		return "does not trust the new root yet"
	case r.Step != ca.StepPrepare && c.Trust.SignerKeyID != r.Target.KeyID:
		return "does not sign SVIDs with the new CA yet"
	case r.Step == ca.StepSwitch && c.Trust.ServerKeyID != r.Target.KeyID:
		return "does not serve a certificate of the new CA yet"
	}
	return ""
}

// clientWaits covers every running pod, and every connected client whose pod is not listed. A disconnected
// pod is judged by its last report. In a namespace that does not accept the trust bundle, a pod may never
// mount the new root or connect, so neither is waited for.
func clientWaits(r ca.Rotation, f Fleet) []Wait {
	pods := make(map[string]fleet.Pod, len(f.Pods))
	for _, p := range f.Pods {
		pods[p.UID] = p
	}
	var out []Wait
	add := func(pod fleet.Pod, c fleet.Proxy) {
		if pod.Terminating { // the kubelet neither refreshes its volumes nor restarts its containers
			c.Status.MountedRoots = c.Status.PushedRoots
		}
		reason, p := clientLag(r, c.Status)
		if reason == "" {
			return
		}
		if !c.Connected {
			reason, p = "is not connected", unobserved
		}
		if p != unobserved || !slices.Contains(f.StaleBundles, pod.Namespace) {
			out = append(out, Wait{Kind: KindClient, Name: cmp.Or(pod.Name, c.ID), Reason: reason, priority: p})
		}
	}
	seen := map[string]bool{}
	for _, c := range f.Clients {
		if pod, exists := pods[c.PodUID]; exists || c.Connected {
			seen[c.PodUID] = true
			add(pod, c)
		}
	}
	for _, p := range f.Pods {
		if !seen[p.UID] {
			add(p, fleet.Proxy{})
		}
	}
	return out
}

// clientLag returns how a client's report lags behind the step, or "".
func clientLag(r ca.Rotation, s fleet.Status) (string, priority) {
	isPrevious := func(keyID string) bool {
		return keyID != r.Target.KeyID && slices.ContainsFunc(r.Previous, func(c ca.Info) bool { return c.KeyID == keyID })
	}
	switch r.Step {
	case ca.StepPrepare:
		if r.RootIsNew && !slices.Contains(s.PushedRoots, r.Target.Root) {
			return "has not applied the new root", connectedClient
		}
	case ca.StepSign:
		if r.RootIsNew && !slices.Contains(s.MountedRoots, r.Target.Root) {
			return "has no new root in its mounted trust bundle yet", unobserved
		}
	case ca.StepSwitch:
		switch {
		case !slices.ContainsFunc(r.Previous, func(c ca.Info) bool { return isPrevious(c.KeyID) }): // a renewal with the same key
		case s.IssuerKeyID == "":
			return "has not reported its SVID", connectedClient
		case isPrevious(s.IssuerKeyID):
			return "still has an SVID of the previous CA", connectedClient
		case slices.ContainsFunc(s.WorkloadIssuers, isPrevious):
			return "still uses workload certificates of the previous CA", connectedClient
		}
	case ca.StepIdle:
	}
	return "", none
}
