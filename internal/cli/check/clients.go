package check

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/attest/tokenreview"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
)

// container returns the container that runs the discovery client. It is empty if the pod has none.
func (p *pod) container() *corev1.Container {
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		if remote.FlagValue(&c, "--discovery-bootstrap-endpoint") != "" {
			return &c
		}
	}
	return &corev1.Container{}
}

func (p *pod) flag(name string) string { return remote.FlagValue(p.container(), name) }

// token returns the projection that provides the file of --discovery-sa-token-path, or nil.
func (p *pod) token() *corev1.ServiceAccountTokenProjection {
	for _, mount := range p.container().VolumeMounts {
		for _, volume := range slice.Filter(p.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name && v.Projected != nil }) {
			for _, source := range volume.Projected.Sources {
				if t := source.ServiceAccountToken; t != nil && path.Join(mount.MountPath, t.Path) == p.flag("--discovery-sa-token-path") {
					return t
				}
			}
		}
	}
	return nil
}

// restoreSpec is the fix for a client pod whose spec differs from the chart's.
func (f *facts) restoreSpec() string {
	return f.reapply() + ", and remove any patch or mutating webhook that changes the pods"
}

// checkPods evaluates a check that applies to each client pod.
func checkPods(f *facts, v *verdict, summary string, check func(*pod)) {
	v.known(f.clients.err)
	for _, p := range f.clients.value {
		check(p)
	}
	if len(f.clients.value) == 0 {
		v.notApplicable("there are no proxy pods")
		return
	}
	v.ok("%s: %s", plural.Count(len(f.clients.value), "pod"), summary)
}

func checkAudience(f *facts, v *verdict) {
	fix := fmt.Sprintf("set the audience of volume discovery-token to %s: %s", tokenreview.Audience, f.restoreSpec())
	checkPods(f, v, "the projected token has audience "+tokenreview.Audience, func(p *pod) {
		switch t := p.token(); {
		case t == nil:
			v.fail("no projected ServiceAccount token is mounted at --discovery-sa-token-path").about(p.String()).fix("%s", f.restoreSpec())
		case t.Audience != tokenreview.Audience:
			v.fail("the projected token has audience %q, but the controller requires %q", t.Audience, tokenreview.Audience).about(p.String()).fix("%s", fix)
		}
	})
}

func checkTrustDomain(f *facts, v *verdict) {
	id := "spiffe://" + f.trustDomain + "/ns/" + f.namespace + "/sa/" + svid.ControllerAccount
	fix := "wait for the rollout after a change of discovery.trustDomain, or " + f.restoreSpec()
	checkPods(f, v, "the controller's identity is "+id, func(p *pod) {
		if domain := cmp.Or(p.flag("--discovery-trust-domain"), "cluster.local"); domain != f.trustDomain {
			v.fail("--discovery-trust-domain is %s, but the controller's trust domain is %s", domain, f.trustDomain).about(p.String()).fix("%s", fix)
		} else if expected := p.flag("--discovery-server-id"); expected != id {
			v.fail("--discovery-server-id is %q, but the controller's identity is %s", expected, id).about(p.String()).fix("%s", fix)
		}
	})
}

func checkWireVersion(f *facts, v *verdict) {
	f.clientsKnown(v)
	verified := 0
	for _, p := range f.clients.value {
		if why := p.reports(health.WireVersionMismatch); why != "" {
			v.fail("image %s: %s", p.container().Image, strings.TrimPrefix(why, health.WireVersionMismatch+": ")).about(p.String()).
				fix("run the controller, proxies, agents and registrar from one release: finish or roll back the upgrade, and check the Helm values images.*")
		} else if p.connected() || p.health.value != nil && p.health.value.State == health.Ready {
			verified++
		}
	}
	if verified == 0 && len(v.findings) == 0 {
		unverified(f, v, "no proxy is connected, so the versions have not been compared")
	}
	v.ok("%s connected with the controller's wire version", plural.Count(verified, "pod"))
}

// unverified skips a check that needs a working controller or a connected proxy.
func unverified(f *facts, v *verdict, why string) {
	for _, p := range f.controllers {
		v.known(p.health.err)
	}
	v.unverified = why
}
