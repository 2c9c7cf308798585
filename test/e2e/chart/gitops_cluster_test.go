//go:build cluster

package chart_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

// Flux runs Helm against the cluster, and compares the release's manifest with the cluster by a dry run.
func TestGitOpsGuideWithAHelmRelease(t *testing.T) {
	s, g := newSeedRig(t), newGitRepository(t)
	for _, text := range splitDocuments(g.read("helmrelease.yaml")) {
		var r struct {
			Metadata metav1.ObjectMeta
			Spec     struct {
				Chart struct {
					Spec struct {
						Chart       string
						ValuesFiles []string
					}
				}
			}
		}
		must.NoError(t, yaml.Unmarshal([]byte(text), &r))
		args := []string{"upgrade", "--install", "--take-ownership", "--force-conflicts", r.Metadata.Name, g.path(r.Spec.Chart.Spec.Chart)}
		for _, file := range r.Spec.Chart.Spec.ValuesFiles {
			args = append(args, "--values", g.path(file))
		}
		s.helm(args...)
		installed := s.helm("get", "manifest", r.Metadata.Name)
		s.helm(args...)
		if s.helm("get", "manifest", r.Metadata.Name) != installed {
			t.Errorf("an upgrade without changes changed the manifest of %s", r.Metadata.Name)
		}
		s.kubectl(installed, "diff", "--server-side", "--force-conflicts", "--field-manager=helm-controller", "-f", "-")
	}
	if hooks := s.helm("get", "hooks", release.Name); !strings.Contains(hooks, "helm.sh/hook: pre-delete") {
		t.Errorf("the release has no hook that removes the mesh:\n%s", hooks)
	}
}
