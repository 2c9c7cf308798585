package check

import (
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/plural"
)

// maxNotice is the earliest warning before a certificate expires. It is shorter than the 30 days at which
// cert-manager renews the example's CA.
const maxNotice = 28 * 24 * time.Hour

func checkExpiry(f *facts, v *verdict) {
	v.known(f.ca.err, f.admission.certificate.err, f.certificates.err)
	checked := 0
	check := func(c *x509.Certificate, name, fix string) *finding {
		checked++
		// Automatic renewal starts with a third of the lifetime left, so a fifth means that it is overdue.
		switch left := c.NotAfter.Sub(f.now); {
		case left <= 0:
			return v.fail("%s expired at %s", name, timestamp(c.NotAfter)).fix("%s", fix)
		case left < min(maxNotice, c.NotAfter.Sub(c.NotBefore)/5):
			return v.warn("%s expires at %s", name, timestamp(c.NotAfter)).fix("%s", fix)
		}
		return nil
	}
	if a := f.ca.value; a != nil {
		fix := `run "aetherctl ca rotate"`
		if f.externalCA {
			fix = "renew the CA in the Secret; the controller then rotates to it"
		}
		for _, c := range a.chain {
			check(c, "CA "+c.Subject.String()+" in "+f.qualified("Secret", f.caSecretName), fix)
		}
	}
	if f.ca.err == nil && (f.ca.value == nil || f.ca.value.invalid != nil) {
		v.fail("there is no valid CA").causedBy(caSecret)
	}
	if c := f.admission.certificate.value; c != nil {
		check(c, "the webhook certificate in "+f.qualified("Secret", f.webhookSecret), "delete the Secret and "+f.reapply())
	}
	for _, name := range slices.Sorted(maps.Keys(f.certificates.value)) {
		found := check(f.certificates.value[name], "the Gateway certificate in Secret "+name, "renew the certificate; proxies load it without a restart")
		if found != nil {
			found.gatewaySecret = name
		}
	}
	checkMeshDeadline(f, v)
	svids := checkSVIDs(f, v)
	v.ok("%s and %s are not close to expiry", plural.Count(checked, "certificate"), plural.Count(svids, "SVID"))
}

// checkSVIDs reports SVIDs that have expired or missed their renewal, and returns the number it checked.
func checkSVIDs(f *facts, v *verdict) (checked int) {
	const fix = `run "aetherctl get identity" to see why renewals fail, and check the node's clock`
	f.clientsKnown(v)
	causes := append(controllerFailures(), connectionFailures()...)
	for _, p := range f.clients.value {
		if why := p.reports(health.SVIDExpired) + p.failed(workloadCheck); why != "" {
			v.fail("%s", why).about(p.String()).fix(fix).causedBy(causes...)
		}
		if !p.connected() {
			continue
		}
		checked++
		// Clients renew at about half of the lifetime. No SVID outlives the CA, which is reported separately.
		capped := f.ca.value != nil && slices.ContainsFunc(f.ca.value.chain, func(c *x509.Certificate) bool { return c.NotAfter.Equal(p.seen.NotAfter) })
		if !capped && p.seen.NotAfter.Sub(f.now) < f.svidTTL/4 {
			v.warn("its SVID was not renewed and expires at %s", timestamp(p.seen.NotAfter)).about(p.String()).fix(fix).causedBy(causes...)
		}
	}
	return checked
}

// checkMeshDeadline reports when the first mesh certificate expires among the pods that cannot renew theirs. No
// earlier failure hides it, because that failure says nothing about the time that is left.
func checkMeshDeadline(f *facts, v *verdict) {
	if !f.mesh || f.spireTrustDomain != "" {
		return
	}
	var first *pod
	var deadline time.Time
	var unknown []string
	for _, p := range f.clientsOf(sharedProxyRole, dedicatedProxyRole, agentRole) {
		h := p.health.value
		switch {
		case !p.cutOff():
		case h == nil || h.MeshCertificates == nil:
			unknown = append(unknown, p.String())
		case h.MeshCertificates.NotAfter.IsZero():
		case first == nil || h.MeshCertificates.NotAfter.Before(deadline):
			first, deadline = p, h.MeshCertificates.NotAfter
		}
	}
	f.clientsKnown(v)
	when := timestamp(deadline)
	if len(unknown) > 0 {
		v.known(fmt.Errorf("the expiry of the mesh certificates of %s is unknown", some(unknown)))
		when += " or earlier"
	}
	const fix = "restore the connection to a controller: start with the first failed check"
	switch left := deadline.Sub(f.now); {
	case first == nil:
	case left <= 0:
		v.fail("new mesh connections have been failing since %s: a certificate of %s has expired, and no controller renews it", when, first).fix(fix)
	default:
		v.warn("new mesh connections start to fail at %s (in %s): a certificate of %s then expires, and no controller renews it", when, left.Round(time.Second), first).fix(fix)
	}
}

// cutOff reports whether a started client pod has no stream to a controller, or may have none.
func (p *pod) cutOff() bool {
	if p.health.value != nil {
		return p.failed(health.CheckStream) != ""
	}
	return !p.connected() && p.Status.Phase == corev1.PodRunning
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
