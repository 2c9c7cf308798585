package reconcile

import (
	"cmp"
	"context"
	"slices"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/mesh/agent/feed"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/svidstore"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
)

// sentRevision is a revision of the Mesh scope, and the update that carries it to Envoy.
type sentRevision struct{ revision, serial uint64 }

// missing names an input without which the plan would be partial, or returns "". Until all have arrived,
// Envoy and the pods keep the configuration that they have.
func (r *Reconciler) missing() string {
	switch {
	case r.mesh.Revision == 0 || r.node.Revision == 0:
		return "the controller has not sent its configuration"
	case r.roots.IsZero():
		return r.rootsError.Error()
	case r.registry.Revision == 0:
		return "the registrar has not sent its Services"
	}
	return ""
}

// stalled returns why Envoy cannot accept changes now, or "".
func (r *Reconciler) stalled() string {
	if why := r.missing(); why != "" || r.c.Envoy.Observed().EnvoyConnected {
		return why
	}
	return "Envoy is not running"
}

// planPods passes the pods' listeners, SVIDs and telemetry settings to the planner.
func (r *Reconciler) planPods() {
	var wanted []svidstore.Pod
	namespaces, listeners := map[string]bool{}, map[string]bool{}
	for _, p := range r.pods {
		if p.want.SVID {
			wanted = append(wanted, p.svidRequest(p.facts.Membership))
		}
		if p.want.Listeners == lifecycle.NoListeners {
			continue
		}
		ip, second := p.addresses()
		p.planError = ""
		if err := r.planner.SetPod(plan.Pod{
			Sandbox: p.SandboxID, Netns: p.sandbox.NetNS.Path, Namespace: p.Namespace, Name: p.Name,
			Identity: p.Identity, IP: ip, SecondIP: second, Leaving: p.want.Listeners == lifecycle.WithoutHTTP, Access: p.admitted,
			Recheck: len(p.Replaced) > 0, Strict: p.Strict, Egress: p.egress.admitted,
		}); err != nil {
			p.planError = err.Error()
		}
		listeners[p.SandboxID], namespaces[p.Namespace] = true, true
	}
	for id := range r.listeners {
		if !listeners[id] {
			r.planner.RemovePod(id)
		}
	}
	r.listeners = listeners
	r.planSVIDs(wanted)
	r.planTelemetry(namespaces)
}

// planSVIDs gives Envoy one SVID for each identity. Pods can have different SVIDs of the same identity.
// Then it selects the one that expires last, and prefers those that are still renewed.
func (r *Reconciler) planSVIDs(pods []svidstore.Pod) {
	r.c.SVIDs.Want(pods)
	best, renewed := map[string]*svidstore.SVID{}, map[string]bool{}
	for _, pod := range pods {
		id := pod.Identity
		svid, _ := r.c.SVIDs.Get(pod)
		switch other := best[id]; {
		case svid == nil, renewed[id] && !pod.Member:
		case other == nil, pod.Member && !renewed[id], svid.NotAfter.After(other.NotAfter), svid == r.svids[id] && svid.NotAfter.Equal(other.NotAfter):
			best[id], renewed[id] = svid, pod.Member
		}
	}
	for id := range r.svids {
		if best[id] == nil {
			r.planner.RemoveSVID(id)
			delete(r.svids, id)
		}
	}
	for id, svid := range best {
		if svid == r.svids[id] {
			continue
		}
		r.svids[id] = svid
		if err := r.planner.SetSVID(id, svid.ChainPEM, svid.KeyPEM); err != nil {
			r.c.Log.Error("Envoy cannot use a pod's SVID", logkey.Identity, id, logkey.Error, err)
		}
	}
}

// configureEnvoy sends the plan's changes and updates the capture sets. It returns when the next
// postponed removal is due.
func (r *Reconciler) configureEnvoy(ctx context.Context, now time.Time) time.Time {
	if r.missing() != "" {
		return time.Time{}
	}
	accepted := r.sender.Accepted
	if !r.planned {
		accepted = r.inherit()
	}
	requested := r.c.Envoy.Requests()
	r.planner.Request(requested)
	change, err := r.planner.Flush()
	if err != nil {
		r.c.Log.Error("cannot compute a part of Envoy's configuration", logkey.Error, err)
	}
	for _, res := range change.Resources.Changed {
		r.sender.Put(res)
	}
	r.sets.Plan(change, r.planner.Needs)
	r.sets.Admit(accepted)
	removed, again := r.sets.Advance(r.oldestGeneration(), now)
	for _, name := range append(removed, slices.DeleteFunc(requested, r.sender.Has)...) {
		r.sender.Remove(name) // removing a requested cluster fails the connections that wait for it
	}
	r.serial, r.planned = r.sender.Send(ctx), true
	r.first = cmp.Or(r.first, r.serial)
	r.loaded = r.sender.Answered() >= r.first
	r.markAccessSent(r.serial)
	if n := len(r.sent); n == 0 && r.answered < r.mesh.Revision || n > 0 && r.sent[n-1].revision < r.mesh.Revision {
		r.sent = append(r.sent, sentRevision{r.mesh.Revision, r.serial})
	}
	next := deadline{again}
	if r.loaded || r.inherited { // until then, the sets lack destinations that the pods' tables may have
		next.add(r.updateSets(now))
	}
	return next.at
}

// inherit takes over from an earlier process. It returns a test for the resources that the process left
// in Envoy. Their destinations are captured from the start, so that a restart never empties the sets.
//
// The first plan can have more clusters than the earlier one, because Envoy has requested them or because they now fit
// the budget. The test ignores clusters, since a connection waits for one that Envoy lacks.
func (r *Reconciler) inherit() func([]resource.Name) bool {
	held := r.c.Envoy.Held().Resources
	r.inherited = len(held) > 0
	r.planner.Retain(held)
	names := resource.NamesOf(held...)
	return func(needs []resource.Name) bool {
		return r.inherited && !slices.ContainsFunc(needs, func(n resource.Name) bool {
			_, found := slices.BinarySearchFunc(names, n, resource.Name.Compare)
			return !found && n.TypeURL != envoy.ClusterType && n.TypeURL != envoy.EndpointType
		})
	}
}

// answerFeeds passes Envoy's state to the discovery clients.
func (r *Reconciler) answerFeeds(observed resource.Observed) {
	for len(r.sent) > 0 && r.sent[0].serial <= r.sender.Answered() {
		r.answered, r.sent = r.sent[0].revision, r.sent[1:]
	}
	observed.Version = "" // each feed has its own
	if !r.c.ExternalCA {
		observed.Mesh.Issuers = r.withPlannedIssuers(observed.Mesh.Issuers)
	}
	status := feed.Status{Envoy: observed, Answered: r.answered, Stalled: !r.planned || !observed.EnvoyConnected}
	r.c.Mesh.Report(status)
	r.c.Registry.Report(feed.Status{Envoy: observed})
	observed.Pending = r.unenforced() // the Node scope has no Envoy resources
	r.c.Node.Report(feed.Status{Envoy: observed, Answered: r.node.Revision})
}

// withPlannedIssuers adds the issuers of the SVIDs that Envoy has yet to get.
func (r *Reconciler) withPlannedIssuers(issuers []string) []string {
	all := slices.Clone(issuers)
	for _, svid := range r.svids {
		if !slices.Contains(all, svid.Issuer) {
			all = append(all, svid.Issuer)
		}
	}
	slices.Sort(all)
	return all
}
