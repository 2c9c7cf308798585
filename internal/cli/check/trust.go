package check

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/infra"
)

func checkCASecret(f *facts, v *verdict) {
	if !v.known(f.ca.err) {
		return
	}
	name := f.qualified("Secret", f.caSecretName)
	switch a := f.ca.value; {
	case a == nil && f.externalCA:
		v.fail("%s does not exist, and discovery.ca.mode is external", name).
			fix("create it with the CA in tls.crt and tls.key; with cert-manager, check: kubectl --namespace %s describe certificate", f.namespace)
	case a == nil:
		v.fail("%s does not exist, and the controller has not created it", name).
			fix("restore it from a backup, or restart the controller to create a new CA: kubectl --namespace %s rollout restart deployment/%s", f.namespace, controllerDeployment).
			causedBy(rbac, controllerPods)
	case a.invalid != nil && f.externalCA:
		v.fail("%s: %v", name, a.invalid).fix("store a valid CA certificate and its chain in tls.crt, and its key in tls.key; a cert-manager Certificate needs isCA: true")
	case a.invalid != nil:
		v.fail("%s: %v", name, a.invalid).fix("%s", f.caAdvice(a.invalid))
	default:
		v.ok("%s holds a valid CA: %s", name, a.chain[0].Subject)
	}
}

// caAdvice returns the fix for an invalid CA Secret that the controller manages.
func (f *facts) caAdvice(invalid error) string {
	repair := cakube.Repair(f.namespace, f.caSecretName)
	// A replica stays Ready if its clock is set back to before the start of its CA.
	hasLastGood := !errors.Is(invalid, ca.ErrNotYetValid) && slices.ContainsFunc(f.controllers, func(p *pod) bool { return p.ready })
	return cmp.Or(repair.Advice(invalid, hasLastGood), "to create a new CA, run: "+repair.Discard+" && "+repair.Restart)
}

// requiredRoots returns the fingerprints that every trust bundle must have: those that all ready replicas
// trust, or else the root in the CA Secret. During a rotation, the Secret alone does not show them.
func (f *facts) requiredRoots() []string {
	var roots []string
	answered := false
	for _, p := range slice.Filter(f.controllers, func(p *pod) bool { return p.ready && p.view != nil }) {
		if !answered {
			roots, answered = p.view.identity.Roots, true
		}
		roots = slice.Filter(roots, func(root string) bool { return slices.Contains(p.view.identity.Roots, root) })
	}
	if a := f.ca.value; len(roots) == 0 && a != nil && a.invalid == nil {
		return svid.NewBundle(a.chain[len(a.chain)-1]).Fingerprints()
	}
	return roots
}

func checkTrustBundle(f *facts, v *verdict) {
	roots := f.requiredRoots()
	causes := append([]string{rbac, caSecret}, controllerFailures()...)
	for _, namespace := range slices.Sorted(maps.Keys(f.bundles)) {
		m := f.bundles[namespace]
		if !v.known(m.err) {
			continue
		}
		name := "ConfigMap " + namespace + "/" + cakube.BundleName
		fix := `only the leader writes it: run "aetherctl status" and read the controller's log, which name a quota or policy that blocks the write`
		if m.value == nil {
			v.fail("does not exist, so new proxy pods cannot start").about(name).fix("%s", fix).causedBy(causes...)
			continue
		}
		foreign := namespace != f.namespace && m.value.Labels[infra.ManagedByLabel] != infra.FieldManager
		if why := bundleFault(m.value.Data[cakube.BundleKey], roots); why != "" && foreign {
			v.fail("%s, and was not created by Aether", why).about(name).fix("delete the ConfigMap, and the controller recreates it")
		} else if why != "" {
			v.fail("%s", why).about(name).fix("%s", fix).causedBy(causes...)
		}
	}
	if len(roots) == 0 && v.known(f.ca.err) {
		v.fail("there is no CA to compare it with").causedBy(caSecret)
	}
	if len(v.findings) == 0 {
		for _, p := range f.clients.value {
			if p.reports(x509.UnknownAuthorityError{}.Error()) != "" {
				v.fail("its mounted trust bundle does not verify the controller").about(p.String()).
					fix("wait up to 3 minutes for the kubelet to refresh the volume, or delete the pod").causedBy(causes...)
			}
		}
	}
	f.clientsKnown(v)
	v.known(f.deployments.err)
	v.ok("ConfigMap %s has the CA's root in %s", cakube.BundleName, plural.Count(len(f.bundles), "namespace"))
}

// bundleFault returns why a PEM bundle does not contain the roots, or "".
func bundleFault(text string, roots []string) string {
	bundle, err := svid.ParseBundle([]byte(text))
	if err != nil {
		return fmt.Sprintf("key %s: %v", cakube.BundleKey, err)
	}
	for _, root := range roots {
		if !slices.Contains(bundle.Fingerprints(), root) {
			return fmt.Sprintf("lacks the CA's root certificate %.16s", root)
		}
	}
	return ""
}
