package check

import (
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
)

// works reports whether nothing is known against a client pod. Rejected routes are their owners' problem.
func (p *pod) works() bool {
	if h := p.health.value; h != nil && h.State != "" {
		return p.ready && h.State == health.Ready
	}
	return p.ready && len(slice.Filter(p.failedChecks(), func(c fleet.Check) bool { return c.Name != health.CheckConfiguration })) == 0
}

// checkProxies lists every proxy and agent that is not Ready. It is never skipped for an earlier failure,
// because it shows the effect of that failure.
func checkProxies(f *facts, v *verdict) {
	f.clientsKnown(v)
	pods := f.clientsOf(sharedProxyRole, dedicatedProxyRole, agentRole)
	for _, p := range pods {
		switch {
		case !p.works():
			why, fix := f.whyUnready(p)
			v.fail("%s", why).about(p.String()).fix("%s", fix)
		case p.health.err != nil && p.seen != nil:
			v.fail("is not connected to a controller").about(p.String()).fix("run the check again after fixing the other failures")
		case p.connected() && p.seen.Laggard != "":
			v.warn("has not applied the latest configuration: %s", p.seen.Laggard).about(p.String()).fix(`run "aetherctl get proxies" to see the pending resources`)
		case p.connected() && len(p.seen.Refused) > 0:
			v.warn("Envoy rejects %s", plural.Count(len(p.seen.Refused), "resource")).about(p.String()).fix(`run "aetherctl status" to see the objects that cause it`)
		}
	}
	if v.known(f.deployments.err, f.clients.err, f.proxySets.err) {
		for n, d := range f.deployments.value {
			if role := d.Spec.Template.Labels[componentLabel]; role == sharedProxyRole || role == dedicatedProxyRole {
				checkCreation(&f.deployments.value[n], countPods(&d, pods), Failed, v)
			}
		}
		checkDaemonSets(f, v, f.proxySets.value, sharedProxyRole, "sharedProxy.nodeSelector")
		if f.deployment(sharedProxyRole) == nil && len(f.proxySets.value) == 0 {
			v.fail("%s does not exist", f.qualified("Deployment", "coxswain-shared-proxy")).fix("%s", f.reapply())
		}
	}
	if len(pods) == 0 {
		v.notApplicable("there are no proxy pods")
		return
	}
	v.ok("%s Ready and connected", plural.Count(len(pods), "pod"))
}

func countPods(d *appsv1.Deployment, pods []*pod) (n int) {
	selector, err := metav1.LabelSelectorAsSelector(d.Spec.Selector)
	for _, p := range pods {
		if err == nil && p.Namespace == d.Namespace && selector.Matches(labels.Set(p.Labels)) {
			n++
		}
	}
	return n
}
