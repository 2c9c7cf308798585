package check

import (
	"strings"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/plural"
)

func isSPIREReason(reason string) bool {
	return reason == mesh.ReasonNoRegistrationEntry || reason == mesh.ReasonUnexpectedSPIFFEID || reason == mesh.ReasonSPIREUnavailable
}

// checkSPIRE requires that agents, proxies and meshed pods get their certificates from SPIRE.
func checkSPIRE(f *facts, v *verdict) {
	const fix = "follow the message; docs/guides/spire.md lists the settings and the registration entries"
	if f.spireTrustDomain == "" {
		v.notApplicable("the mesh uses the built-in CA")
		return
	}
	f.clientsKnown(v)
	v.known(f.managedPods.err)
	served := 0
	for _, p := range f.clients.value {
		mount, domain := f.event(p, "FailedMount"), p.flag("--spire-trust-domain")
		switch why := p.failed(fleet.CheckSPIRE); {
		case domain != f.spireTrustDomain:
			v.fail("--spire-trust-domain is %q, but the controller's is %s", domain, f.spireTrustDomain).about(p.String()).
				fix("wait for the rollout after a change of the spire values, or %s", f.restoreSpec())
		case !p.running && strings.Contains(mount, `"spire-admin"`):
			v.fail("%s", mount).about(p.String()).
				fix("run the SPIRE agent on the node, and set spire.adminSocket to the host path of its admin socket; if the node runs no managed pods, " + disableAgent)
		case !p.running && strings.Contains(mount, `"spire"`):
			v.fail("%s", mount).about(p.String()).fix("run the SPIFFE CSI driver, csi.spiffe.io, on the pod's node")
		case why != "":
			v.fail("%s", why).about(p.String()).fix(fix)
		case p.ready && p.role() == agentRole: // an agent is not Ready without the trust bundle
			served++
		}
	}
	for _, m := range f.managedPods.value {
		if isSPIREReason(m.failure) {
			v.warn("has no SVID: %s", m.failure).about("Pod " + m.name).fix(`run "aetherctl get workloads -A" for the details`)
		}
	}
	if served == 0 && len(v.findings) == 0 {
		unverified(f, v, "no agent is Ready")
	}
	v.ok("trust domain %s on %s", f.spireTrustDomain, plural.Count(served, "agent"))
}
