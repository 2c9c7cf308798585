// Package monitoring extracts the alerts and dashboard queries from the rendered chart, and runs promtool.
package monitoring

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"aether.io/aether/test/cluster/build"
)

// Values is the argument of helm --set that enables all monitoring objects.
const Values = "monitoring.podMonitor.enabled=true,monitoring.prometheusRule.enabled=true,monitoring.dashboard.enabled=true"

// Rule is a Prometheus alerting rule.
type Rule struct {
	Alert       string            `json:"alert"`
	Expr        string            `json:"expr"`
	For         string            `json:"for,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

type group struct {
	Name  string `json:"name"`
	Rules []Rule `json:"rules"`
}

type ruleFile struct {
	Groups []group `json:"groups"`
}

// Documents returns the YAML documents of one kind.
func Documents(rendered, kind string) (out []string) {
	for doc := range strings.SplitSeq(rendered, "\n---\n") {
		if strings.Contains(doc, "\nkind: "+kind+"\n") {
			out = append(out, doc)
		}
	}
	return out
}

// Rules returns the rules of the PrometheusRule. It fails the test if there are none.
func Rules(t testing.TB, rendered string) (out []Rule) {
	t.Helper()
	for _, doc := range Documents(rendered, "PrometheusRule") {
		var o struct{ Spec ruleFile }
		if err := yaml.Unmarshal([]byte(doc), &o); err != nil {
			t.Fatal(err)
		}
		for _, g := range o.Spec.Groups {
			out = append(out, g.Rules...)
		}
	}
	if len(out) == 0 {
		t.Fatal("the chart renders no alerts")
	}
	return out
}

// DashboardQueries returns the dashboard's queries, with a fixed rate interval. It fails the test if there
// are none.
func DashboardQueries(t testing.TB, rendered string) (out []string) {
	t.Helper()
	for _, doc := range Documents(rendered, "ConfigMap") {
		var o struct{ Data map[string]string }
		if err := yaml.Unmarshal([]byte(doc), &o); err != nil {
			t.Fatal(err)
		}
		for name, text := range o.Data {
			if filepath.Ext(name) != ".json" {
				continue
			}
			var dashboard struct {
				Panels []struct{ Targets []struct{ Expr string } }
			}
			if err := json.Unmarshal([]byte(text), &dashboard); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			for _, panel := range dashboard.Panels {
				for _, target := range panel.Targets {
					out = append(out, strings.ReplaceAll(target.Expr, "$__rate_interval", "5m"))
				}
			}
		}
	}
	if len(out) == 0 {
		t.Fatal("the chart renders no dashboard queries")
	}
	return out
}

// CheckRules writes the rules to rules.yaml in dir, and fails the test if promtool rejects them.
func CheckRules(t testing.TB, dir string, rules []Rule) {
	t.Helper()
	text, err := yaml.Marshal(ruleFile{[]group{{"aether", rules}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "rules.yaml"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	Promtool(t, dir, "check", "rules", "--lint-fatal", "rules.yaml")
}

// Promtool runs promtool in dir, and fails the test if it fails.
func Promtool(t testing.TB, dir string, args ...string) {
	t.Helper()
	program, err := build.Promtool(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// OperatorCRDs stands in for the CRDs of the Prometheus Operator, without their schemas.
func OperatorCRDs() (text string) {
	for plural, kind := range map[string]string{"podmonitors": "PodMonitor", "prometheusrules": "PrometheusRule"} {
		text += `
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ` + plural + `.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {plural: ` + plural + `, kind: ` + kind + `}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]`
	}
	return text
}
