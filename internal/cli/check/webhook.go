package check

import (
	"crypto/x509"
)

// checkWebhook relies on a dry-run request. The other facts only explain why it was not answered.
func checkWebhook(f *facts, v *verdict) {
	if !f.webhook {
		v.notApplicable("the webhook is not enabled")
		return
	}
	a, name := f.admission, "ValidatingWebhookConfiguration "+f.webhookConfiguration()
	if a.answered.value {
		v.ok("the webhook answered a dry-run request for a MeshConfig")
		return
	}
	causes := append([]string{aetherCRDs, rbac}, controllerFailures()...)
	if f.crds.err == nil && f.crds.value["meshconfigs.config.aether.io"] == nil {
		v.fail("MeshConfigs cannot be created").causedBy(aetherCRDs)
		return
	}
	switch c := a.configuration; {
	case c.err != nil:
	case c.value == nil || len(c.value.Webhooks) == 0:
		v.fail("%s does not exist or is empty", name).fix("%s", f.reapply())
	case len(c.value.Webhooks[0].ClientConfig.CABundle) == 0 && f.patchesWebhook:
		v.fail("%s has no caBundle", name).fix("the leader writes it: read the controller's log, and stop tools that overwrite the field").causedBy(causes...)
	case a.certificate.value != nil:
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(c.value.Webhooks[0].ClientConfig.CABundle)
		if _, err := a.certificate.value.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: f.now}); err != nil {
			v.fail("the caBundle of %s does not verify %s: %v", name, f.qualified("Secret", f.webhookSecret), err).
				fix("delete the Secret and %s; if a tool only renders the chart, set webhook.certificate=self", f.reapply())
		}
	}
	if len(v.findings) == 0 {
		checkService(f, v, f.webhookService(), f.controllers, causes, "webhook")
	}
	if len(v.findings) == 0 && v.known(a.answered.err) {
		v.known(a.configuration.err, a.certificate.err)
		v.fail("a dry-run request did not reach %s, so MeshConfigs are not validated on admission", f.qualified("Service", f.webhookService())).
			fix("let the API servers reach port 9443 of the controller pods in firewalls and NetworkPolicies (networkPolicy.webhookFrom), or set webhook.enabled=false").
			causedBy(causes...)
	}
}
