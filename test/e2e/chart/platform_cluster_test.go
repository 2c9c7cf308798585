//go:build cluster

package chart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/monitoring"
	"aether.io/aether/test/framework/must"
)

func TestAllPodsSelectLinuxNodes(t *testing.T) {
	for _, pool := range []string{"", "edge"} {
		values := "mesh.enabled=true,mesh.removal.hook=always"
		if pool != "" {
			for _, component := range []string{"controller", "sharedProxy", "mesh.agent", "mesh.registrar"} {
				values += "," + component + ".nodeSelector.pool=" + pool
			}
		}
		rendered := render(t, "--set", values)
		pods := podTemplates(t, rendered)
		for _, m := range manifests(t, rendered) {
			if m.Kind == "Job" {
				pods = append(pods, m.Spec.Template)
			}
		}
		if len(pods) != 6 {
			t.Fatalf("%d pod templates, want five components and the removal hook", len(pods))
		}
		for _, pod := range pods {
			component, selector := pod.Labels["app.kubernetes.io/component"], pod.Spec.NodeSelector
			if selector[corev1.LabelOSStable] != "linux" || component != "dedicated-proxy" && selector["pool"] != pool {
				t.Errorf("with the pool %q, %s selects %v", pool, component, selector)
			}
		}
	}
}

func TestWebhookOptsOutOfTheAKSAdmissionsEnforcer(t *testing.T) {
	for _, certificate := range []string{"helm", "self"} {
		rendered := render(t, "--set", "watchNamespaces={shop},webhook.certificate="+certificate)
		var webhook metav1.PartialObjectMetadata
		must.NoError(t, yaml.Unmarshal([]byte(monitoring.Documents(rendered, "ValidatingWebhookConfiguration")[0]), &webhook))
		if webhook.Annotations["admissions.enforcer/disabled"] != "true" {
			t.Errorf("with webhook.certificate=%s, the annotations are %v", certificate, webhook.Annotations)
		}
	}
}

func TestChartsWorkAsDependencies(t *testing.T) {
	const umbrella = `apiVersion: v2
name: platform
version: 1.0.0
dependencies:
  - {name: aether, version: ">= 0.0.0-0", condition: aether.enabled}
  - {name: aether-crds, version: ">= 0.0.0-0", condition: aether-crds.enabled}
`
	dir := t.TempDir()
	must.NoError(t, os.CopyFS(filepath.Join(dir, "charts"), os.DirFS("../../../charts")))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "Chart.yaml"), []byte(umbrella), 0o600))
	for enabled, want := range map[string]bool{"true": true, "false": false} {
		out, err := helm(t, "template", dir, "--set", "aether.enabled="+enabled+",aether-crds.enabled="+enabled,
			"--set", "global.team=edge,aether.mesh.enabled=true,aether.monitoring.prometheusRule.enabled=true")
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		for _, text := range []string{"kind: CustomResourceDefinition", "kind: DaemonSet", "alert: AetherNoProxyServing"} {
			if strings.Contains(out, text) != want {
				t.Errorf("with enabled=%s, the output has %q: %t", enabled, text, !want)
			}
		}
	}
	out, err := helm(t, "template", "../../../charts/aether", "--set", "enabled=false")
	if err == nil || !strings.Contains(out, "enabled is false") {
		t.Errorf("enabled=false without a condition: %v\n%.300s", err, out)
	}
}
