//go:build cluster

package chart_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
)

// The invalid spec uses protobuf's snake_case field names. The CRD schema does not validate those, so
// only the webhook can reject it.
const (
	invalidSpec = "{proxy: {trace_sample_rate: 7, access_log_success_sample_rate: 101}}"
	rejection   = "* spec.proxy.accessLogSuccessSampleRate: must be less than or equal to 100, got 101\n* spec.proxy.traceSampleRate: must be"
)

func meshConfig(namespace, spec string) string {
	return fmt.Sprintf("apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default, namespace: %s}\nspec: %s\n", namespace, spec)
}

// waitForRejection waits until the webhook rejects an invalid MeshConfig.
func waitForRejection(r *pods.Rig) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		out, err := r.Cluster.Kubectl(ctx, meshConfig(r.Namespace, invalidSpec), "apply", "--dry-run=server", "-f", "-")
		if err != nil && strings.Contains(err.Error(), rejection) {
			return ""
		}
		return fmt.Sprintf("the webhook did not reject an invalid MeshConfig: %s, %v", out, err)
	})
}

// The chart generates the webhook certificate once. An upgrade preserves both the certificate and the
// caBundle.
func TestPodsWebhookRejectsInvalidMeshConfig(t *testing.T) {
	r := pods.New(t)
	settled(r)
	waitForRejection(r)
	out, err := r.Cluster.Kubectl(t.Context(), meshConfig(r.Namespace, "{proxy: {tracingEnable: true}}"), "apply", "--dry-run=server", "-f", "-")
	if err != nil {
		t.Errorf("an unknown field was rejected: %v %s", err, out)
	}
	generated := func() string {
		return r.System("get", "secret", "aether-controller-webhook", "--output=jsonpath={.data}") +
			r.Kubectl("get", "validatingwebhookconfiguration", "aether-controller-webhook.aether-system", "--output=jsonpath={.webhooks[*].clientConfig.caBundle}")
	}
	before := generated()
	if err := r.Up(t.Context()); err != nil {
		t.Fatal(err)
	}
	settled(r)
	if generated() != before {
		t.Error("the upgrade replaced the webhook certificate")
	}
	waitForRejection(r)
	if canI(r, controllerAccount, "", "patch", "validatingwebhookconfigurations.admissionregistration.k8s.io/aether-controller-webhook.aether-system") {
		t.Error("the controller may patch the Helm-managed webhook configuration")
	}
}

// With webhook.certificate=self there is no Secret, and the controller may patch only its own webhook
// configuration. Switching back to Helm's certificate revokes that permission.
func TestPodsLongSelfManagedWebhookCertificate(t *testing.T) {
	r := pods.New(t)
	r.RestoreAfter()
	const config = "validatingwebhookconfigurations.admissionregistration.k8s.io/aether-controller-webhook.aether-system"
	if err := r.Install(t.Context(), release.Name, chart(r), "--set", "webhook.certificate=self"); err != nil {
		t.Fatal(err)
	}
	settled(r)
	waitForRejection(r)
	if secret := r.System("get", "secret", "aether-controller-webhook", "--ignore-not-found", "--output=name"); secret != "" {
		t.Errorf("%s must not exist", secret)
	}
	for _, c := range []struct {
		verb, resource string
		want           bool
	}{
		{"patch", config, true},
		{"update", config, false},
		{"delete", config, false},
		{"patch", "validatingwebhookconfigurations.admissionregistration.k8s.io/another", false},
		{"create", "validatingwebhookconfigurations.admissionregistration.k8s.io", false},
		{"list", "validatingwebhookconfigurations.admissionregistration.k8s.io", false},
	} {
		if got := canI(r, controllerAccount, "", c.verb, c.resource); got != c.want {
			t.Errorf("the controller may %s %s: %v, want %v", c.verb, c.resource, got, c.want)
		}
	}
	if err := r.Install(t.Context(), release.Name, chart(r), "--force-conflicts"); err != nil {
		t.Fatal(err)
	}
	settled(r)
	waitForRejection(r)
	if canI(r, controllerAccount, "", "patch", config) {
		t.Error("the controller may still patch the Helm-managed webhook configuration")
	}
}
