//go:build cluster

package install_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

// podMonitor has the fields that scrapeConfigs translates. Any other field fails the test.
type podMonitor struct {
	APIVersion, Kind string
	Metadata         metav1.ObjectMeta
	Spec             struct {
		NamespaceSelector   struct{ Any bool }
		Selector            metav1.LabelSelector
		PodMetricsEndpoints []struct {
			Port, Path, Interval string
			Relabelings          []struct {
				Action, Regex, TargetLabel, Replacement string
				SourceLabels                            []string
			}
		}
	}
}

type scrapeConfig struct {
	Job         string          `json:"job_name"`
	Path        string          `json:"metrics_path"`
	Interval    string          `json:"scrape_interval"`
	Discovery   json.RawMessage `json:"kubernetes_sd_configs"`
	Relabelings []relabeling    `json:"relabel_configs"`
}

type relabeling struct {
	Action       string   `json:"action,omitempty"`
	Regex        string   `json:"regex,omitempty"`
	TargetLabel  string   `json:"target_label,omitempty"`
	Replacement  string   `json:"replacement,omitempty"`
	SourceLabels []string `json:"source_labels,omitempty"`
}

const podDiscovery = `[{"role": "pod", "kubeconfig_file": %q, "namespaces": {"names": [%s]}, "selectors": [{"role": "pod", "label": %q}]}]`

// scrapeConfigs selects and labels the targets of a PodMonitor as the Prometheus Operator does.
func scrapeConfigs(t testing.TB, document, kubeconfig string) (configs []scrapeConfig) {
	t.Helper()
	var m podMonitor
	must.NoError(t, yaml.UnmarshalStrict([]byte(document), &m))
	name, namespaces := m.Metadata.Namespace+"/"+m.Metadata.Name, strconv.Quote(m.Metadata.Namespace)
	if m.Spec.NamespaceSelector.Any {
		namespaces = ""
	}
	selector := must.Get(metav1.LabelSelectorAsSelector(&m.Spec.Selector))(t)
	meta := func(label string) []string { return []string{"__meta_kubernetes_" + label} }
	for i, endpoint := range m.Spec.PodMetricsEndpoints {
		relabelings := []relabeling{
			{Action: "drop", SourceLabels: meta("pod_phase"), Regex: "Failed|Succeeded"},
			{Action: "keep", SourceLabels: meta("pod_container_port_name"), Regex: endpoint.Port},
			{TargetLabel: "namespace", SourceLabels: meta("namespace")},
			{TargetLabel: "container", SourceLabels: meta("pod_container_name")},
			{TargetLabel: "pod", SourceLabels: meta("pod_name")},
			{TargetLabel: "job", Replacement: name},
			{TargetLabel: "endpoint", Replacement: endpoint.Port},
		}
		for _, own := range endpoint.Relabelings {
			relabelings = append(relabelings, relabeling(own))
		}
		configs = append(configs, scrapeConfig{
			Job: fmt.Sprintf("podMonitor/%s/%d", name, i), Path: endpoint.Path, Interval: endpoint.Interval, Relabelings: relabelings,
			Discovery: fmt.Appendf(nil, podDiscovery, kubeconfig, namespaces, selector),
		})
	}
	return configs
}
