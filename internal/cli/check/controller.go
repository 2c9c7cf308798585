package check

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
)

func checkInstallation(f *facts, v *verdict) {
	if f.installed {
		scope := "all namespaces"
		if f.watched != nil {
			scope = "namespaces " + some(f.watched)
		}
		v.ok("release %s in namespace %s watches %s", f.release, f.namespace, scope)
		return
	}
	missing := v.fail("%s does not exist", f.qualified("Deployment", controllerDeployment)).
		fix(`check --release-namespace and --context; before installing Aether, run "aetherctl check --pre"`)
	if others := f.releases.value; len(others) > 0 {
		missing.fix("Aether runs in another namespace: pass --release-namespace %s", others[0].namespace)
	}
}

// deployment returns the Deployment of a component in the release namespace, or nil.
func (f *facts) deployment(role string) *appsv1.Deployment {
	for n, d := range f.deployments.value {
		if d.Namespace == f.namespace && d.Labels[componentLabel] == role {
			return &f.deployments.value[n]
		}
	}
	return nil
}

// severity is Warning while another replica is ready, and Failed otherwise.
func severity(replicas []*pod) Result {
	if slices.ContainsFunc(replicas, func(p *pod) bool { return p.ready }) {
		return Warning
	}
	return Failed
}

// checkControllerPods finds the reasons why a controller process does not run.
func checkControllerPods(f *facts, v *verdict) {
	for _, p := range slice.Filter(f.controllers, func(p *pod) bool { return !p.running }) {
		why, fix := f.whyUnready(p)
		v.add(severity(f.controllers), "%s", why).about(p.String()).fix("%s", fix)
	}
	d := f.deployment(controllerRole)
	switch {
	case d != nil && replicas(d) == 0:
		v.fail("%s is scaled to 0 replicas", f.qualified("Deployment", d.Name)).
			fix("kubectl --namespace %s scale deployment/%s --replicas=2", f.namespace, d.Name)
	case d != nil:
		checkCreation(d, len(f.controllers), severity(f.controllers), v)
	case len(f.controllers) == 0:
		v.fail("%s has no pods", f.qualified("Deployment", controllerDeployment)).
			fix("kubectl --namespace %s describe deployment/%s", f.namespace, controllerDeployment)
	}
	v.ok("%s running", plural.Count(len(f.controllers), "controller pod"))
}

// checkReplicas reports the readiness checks of the running replicas.
func checkReplicas(f *facts, v *verdict) {
	running := slice.Filter(f.controllers, func(p *pod) bool { return p.running })
	if len(running) == 0 {
		v.fail("no controller is running").causedBy(controllerPods)
	}
	for _, p := range slice.Filter(running, func(p *pod) bool { return !p.ready }) {
		why, fix := f.whyUnready(p)
		var causes []string
		switch failed := p.failedChecks(); {
		case len(failed) == 0:
			causes = []string{rbac, caSecret, gatewayAPICRDs, aetherCRDs}
		case p.failed("releases") != "":
			why, fix = "not Ready: "+p.failed("releases"), "give each release its own gatewayClass.name and watchNamespaces, or uninstall one (docs/guides/multiple-releases.md)"
		case failed[0].Name == "ca":
			causes = []string{rbac, caSecret}
		case failed[0].Name == "source":
			causes = []string{rbac, gatewayAPICRDs, aetherCRDs}
		}
		v.add(severity(f.controllers), "%s", why).about(p.String()).fix("%s", fix).causedBy(causes...)
	}
	var names []string
	for _, p := range running {
		v.known(p.health.err)
		names = append(names, p.Name)
	}
	checkRoster(f, v)
	v.ok("Ready: %s", strings.Join(names, ", "))
}

// controllerFailures names the checks whose failure means that clients may be unable to reach a controller.
func controllerFailures() []string { return []string{controllerPods, controllerReplicas} }

// checkRoster reports ready replicas that do not receive each other's reports. Status then covers only
// the proxies of one replica, and CA rotations wait.
func checkRoster(f *facts, v *verdict) {
	ready := map[string]bool{}
	for _, p := range f.controllers {
		ready[p.Name] = p.ready
	}
	for _, p := range slice.Filter(f.controllers, func(p *pod) bool { return p.ready && p.view != nil }) {
		for _, r := range p.view.replicas {
			if ready[r.Name] && !r.Connected && r.Error != "" {
				v.warn("receives no reports from replica %s: %s", r.Name, r.Error).about(p.String()).
					fix("allow TCP between the controller pods on discovery.port in NetworkPolicies, and finish any upgrade")
			}
		}
	}
}
