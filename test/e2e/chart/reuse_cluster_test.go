//go:build cluster

package chart_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/monitoring"
)

// releasedChart returns the path of a release's chart.
func (s seedRig) releasedChart(of build.Release) string {
	s.Helper()
	dir := s.TempDir()
	export := exec.CommandContext(s.Context(), "sh", "-ec", `git -C ../../.. archive "$1" charts/aether | tar -x -C "$2"`, "sh", of.Commit, dir)
	if out, err := export.CombinedOutput(); err != nil {
		s.Fatalf("export the released chart (a shallow clone needs git fetch --unshallow): %v\n%s", err, out)
	}
	return filepath.Join(dir, "charts/aether")
}

// With --reuse-values, Helm renders this chart with the released chart's defaults, so every newer value is absent.
func TestUpgradeReusesValuesOfReleasedChart(t *testing.T) {
	s := newSeedRig(t)
	s.helm("install", release.Name, s.releasedChart(build.FirstRelease()))
	upgrade := []string{"upgrade", release.Name, s.chart, "--reuse-values"}
	mayCreateDeployments := func() bool {
		t.Helper()
		if wrong := regexp.MustCompile(`(?m)^.*(--[a-z-]+=$|<no value>|<nil>|%!|value: ""}).*$`).FindString(s.helm("get", "manifest", release.Name)); wrong != "" {
			t.Errorf("an absent value is rendered as %q", wrong)
		}
		return strings.Contains(s.kubectl("", "get", "clusterrole", "aether-controller:"+release.Namespace, "-o", "yaml"), "deployments")
	}
	s.helm(upgrade...)
	if !mayCreateDeployments() {
		t.Error("the upgrade disabled dedicated Gateways")
	}
	if strings.Contains(s.helm("get", "manifest", release.Name), "aether.io/aether") {
		t.Error("the upgrade kept the released chart's default registry")
	}
	notes := s.helm("upgrade", release.Name, s.chart, "--reuse-values", "--set=images.proxy.tag=loaded")
	if !strings.Contains(notes, "WARNING: images.proxy.repository names aether.io") {
		t.Errorf("the notes do not warn about the registry:\n%s", notes)
	}

	upgrade = append(upgrade, "--set", monitoring.Values+",dedicatedGateways.enabled=false")
	const missing = "the cluster has no PodMonitor CRD"
	if out, err := helm(t, append(upgrade, "--namespace", release.Namespace)...); err == nil || !strings.Contains(out, missing) {
		t.Errorf("%v, %s\nwant %s", err, out, missing)
	}
	s.kubectl(monitoring.OperatorCRDs(), "create", "-f", "-")
	s.kubectl("", "wait", "--for=condition=Established", "--timeout=60s", "customresourcedefinition", "--all")
	s.helm(upgrade...)
	if mayCreateDeployments() {
		t.Error("dedicatedGateways.enabled=false has no effect")
	}
	s.kubectl("", "get", "--namespace", release.Namespace, "podmonitor/aether", "prometheusrule/aether")
	if got := s.kubectl("", "get", "configmaps", "--namespace", release.Namespace, "--selector=grafana_dashboard=1", "-o", "name"); got != "configmap/aether-dashboard" {
		t.Errorf("ConfigMaps with the label of Grafana's sidecar: %q", got)
	}
}
