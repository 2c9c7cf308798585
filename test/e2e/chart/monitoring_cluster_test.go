//go:build cluster

package chart_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/test/framework/monitoring"
)

func TestAlertsFireAsSpecified(t *testing.T) {
	const file = "alerts_test.yaml"
	rules := monitoring.Rules(t, render(t, "--set", monitoring.Values+",mesh.enabled=true"))
	text, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, file), text, 0o600); err != nil {
		t.Fatal(err)
	}
	monitoring.CheckRules(t, dir, rules)
	monitoring.Promtool(t, dir, "test", "rules", file)
	guide, err := os.ReadFile("../../../docs/reference/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules {
		if r.Annotations["summary"] == "" || r.Annotations["first_step"] == "" || r.Labels["severity"] == "" {
			t.Errorf("%s lacks a summary, a first step or a severity", r.Alert)
		}
		if !strings.Contains(string(text), `alertname="`+r.Alert+`"`) || !strings.Contains(string(guide), "`"+r.Alert+"`") {
			t.Errorf("%s is missing from %s or from docs/reference/alerts.md", r.Alert, file)
		}
	}
}

func TestAlertsFollowValues(t *testing.T) {
	rules := monitoring.Rules(t, render(t, "--set", monitoring.Values+",discovery.svidTtl=1h30m,webhook.certificate=self,"+
		"monitoring.prometheusRule.disabledAlerts={AetherCAExpiring},monitoring.prometheusRule.alertLabels.team=edge"))
	want := map[string]string{"AetherSVIDExpiring": "< 5400 / 4", "AetherWebhookCertificateExpiring": "time() < 0"}
	for _, r := range rules {
		if r.Alert == "AetherCAExpiring" || r.Labels["team"] != "edge" || !strings.Contains(r.Expr, want[r.Alert]) {
			t.Errorf("%+v", r)
		}
	}
}

func TestDisabledComponentsDoNotAlert(t *testing.T) {
	const all = monitoring.Values + ",mesh.enabled=true"
	rules := monitoring.Rules(t, render(t, "--set", all))
	for values, want := range map[string][]string{
		"sharedProxy.replicas=0":          {"AetherNoProxyServing"},
		"sharedProxy.replicas=null":       nil,
		"dedicatedGateways.enabled=false": {"AetherDedicatedGatewayDown"},
		"mesh.enabled=false":              {"AetherMeshCertificatesNotRenewed", "AetherRegistrarDown", "AetherAgentsDown", "AetherNodeWithoutAgent"},
		"mesh.registrar.replicas=0":       {"AetherRegistrarDown"},

		"spire.enabled=true,spire.trustDomain=example.org":            {"AetherMeshCertificatesNotRenewed"},
		"sharedProxy.replicas=0,sharedProxy.autoscaling.enabled=true": nil,
	} {
		remaining := monitoring.Rules(t, render(t, "--set", all, "--set", values))
		var omitted []string
		for _, rule := range rules {
			if !slices.ContainsFunc(remaining, func(r monitoring.Rule) bool { return r.Alert == rule.Alert }) {
				omitted = append(omitted, rule.Alert)
			}
		}
		if !slices.Equal(omitted, want) {
			t.Errorf("%s omits %v, want %v", values, omitted, want)
		}
	}
}

func TestDashboardQueriesParse(t *testing.T) {
	var rules []monitoring.Rule
	for i, query := range monitoring.DashboardQueries(t, render(t, "--set", monitoring.Values)) {
		rules = append(rules, monitoring.Rule{Alert: fmt.Sprintf("Query%d", i), Expr: query})
	}
	monitoring.CheckRules(t, t.TempDir(), rules)
}

// podTemplates returns the pod templates of all long-running components, including a dedicated proxy.
func podTemplates(t *testing.T, rendered string) (out []corev1.PodTemplateSpec) {
	t.Helper()
	for _, m := range manifests(t, rendered) {
		if m.Kind == "Deployment" || m.Kind == "DaemonSet" {
			out = append(out, m.Spec.Template)
		}
		if text := m.Data["pod.yaml"]; text != "" {
			template, err := workload.ParseTemplate([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, template.For(infra.Spec{Gateway: key.Name{Namespace: "shop", Name: "web"}, Class: "coxswain"}))
		}
	}
	return out
}

func TestPodMonitorsSelectEachMetricsPortOnce(t *testing.T) {
	rendered := render(t, "--set", monitoring.Values+",mesh.enabled=true")
	pods := podTemplates(t, rendered)
	if len(pods) != 5 {
		t.Fatalf("%d pod templates, want the controller, two proxies, the agent and the registrar", len(pods))
	}
	for _, pod := range pods {
		targets := 0
		for _, doc := range monitoring.Documents(rendered, "PodMonitor") {
			var monitor struct {
				Spec struct {
					Selector            metav1.LabelSelector
					PodMetricsEndpoints []struct{ Port string }
				}
			}
			if err := yaml.Unmarshal([]byte(doc), &monitor); err != nil {
				t.Fatal(err)
			}
			selector, err := metav1.LabelSelectorAsSelector(&monitor.Spec.Selector)
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
				for _, p := range c.Ports {
					if selector.Matches(labels.Set(pod.Labels)) && p.Name == monitor.Spec.PodMetricsEndpoints[0].Port &&
						slices.Contains(c.Args, fmt.Sprintf("--metrics-bind-address=:%d", p.ContainerPort)) {
						targets++
					}
				}
			}
		}
		if targets != 1 {
			t.Errorf("the pods with the labels %v are scraped %d times", pod.Labels, targets)
		}
	}
}
