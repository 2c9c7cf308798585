//go:build cluster

package chart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/controller/seed"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/cluster/release"
)

// seedRig is an API server without nodes, with the CRDs and release namespace that the chart requires.
type seedRig struct {
	*testing.T
	server *apiserver.Server
	chart  string // path of an editable copy of the chart
}

var servers = apiserver.Pool{CRDs: true}

func TestMain(m *testing.M) { os.Exit(servers.Run(m)) }

func newSeedRig(t *testing.T) seedRig {
	t.Helper()
	s := seedRig{t, servers.Get(t), filepath.Join(t.TempDir(), "aether")}
	t.Setenv("KUBECONFIG", s.server.Kubeconfig)
	if err := os.CopyFS(s.chart, os.DirFS("../../../charts/aether")); err != nil {
		t.Fatal(err)
	}
	s.kubectl("", "create", "namespace", release.Namespace)
	return s
}

func (s seedRig) kubectl(input string, args ...string) string {
	s.Helper()
	out, err := s.server.Kubectl(s.Context(), input, args...)
	if err != nil {
		s.Fatal(err)
	}
	return strings.TrimSpace(out)
}

func (s seedRig) helm(args ...string) string {
	s.Helper()
	out, err := helm(s.T, append(args, "--namespace", release.Namespace)...)
	if err != nil {
		s.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// seeded returns the name, spec and resourceVersion of the default MeshConfig, or "" if it does not
// exist.
func (s seedRig) seeded() string {
	s.Helper()
	return s.kubectl("", "get", "meshconfigs", "-n", release.Namespace, "-o", "jsonpath={range .items[*]}{.metadata.name} {.spec} {.metadata.resourceVersion}{end}")
}

// checkSpec checks that the default MeshConfig exists with the given spec.
func (s seedRig) checkSpec(when, spec string) {
	s.Helper()
	if got := s.seeded(); !strings.HasPrefix(got, "default "+spec+" ") {
		s.Errorf("%s: %q, want default with spec %s", when, got, spec)
	}
}

// checkUnchanged checks that f does not modify the default MeshConfig.
func (s seedRig) checkUnchanged(when string, f func()) {
	s.Helper()
	before := s.seeded()
	f()
	if after := s.seeded(); after != before {
		s.Errorf("%s: %q became %q", when, before, after)
	}
}

// edit simulates a new chart version with a different default MeshConfig.
func (s seedRig) edit() {
	s.Helper()
	for file, change := range map[string][2]string{
		"templates/meshconfig.yaml": {"\nspec: {}\n", "\nspec: {proxy: {tracingEnabled: true}}\n"},
		"Chart.yaml":                {"\nappVersion:", "\n# another\nappVersion:"},
	} {
		path := filepath.Join(s.chart, file)
		text, err := os.ReadFile(path)
		if err != nil {
			s.Fatal(err)
		}
		changed := strings.Replace(string(text), change[0], change[1], 1)
		if changed == string(text) {
			s.Fatalf("%s has no %q", file, change[0])
		}
		if err := os.WriteFile(path, []byte(changed), 0o600); err != nil {
			s.Fatal(err)
		}
	}
}

// runSeeder runs the seeder as a newly elected controller would.
func (s seedRig) runSeeder() {
	s.Helper()
	seeder, err := seed.New(seed.Config{Client: s.server.Config, Namespace: release.Namespace, Name: seed.Name(release.Name)})
	if err != nil {
		s.Fatal(err)
	}
	if err := seeder.Seed(s.Context()); err != nil {
		s.Fatal(err)
	}
}

const edited = `{"proxy":{"accessLogsEnabled":true}}`

func (s seedRig) change() {
	s.Helper()
	s.kubectl("", "patch", "meshconfig", "default", "-n", release.Namespace, "--type=merge", "-p", `{"spec":`+edited+`}`)
}

func TestHelmSeedsOnlyOnInstall(t *testing.T) {
	s := newSeedRig(t)
	s.helm("install", release.Name, s.chart)
	s.checkSpec("installed", "{}")
	s.change()
	s.edit()
	s.checkUnchanged("an upgrade whose chart has another default", func() { s.helm("upgrade", release.Name, s.chart) })
	s.checkSpec("upgraded", edited)
	// Revision 1 includes the MeshConfig, but its spec is empty, so a rollback overwrites nothing.
	s.helm("rollback", release.Name, "1")
	s.checkSpec("rolled back", edited)
	s.checkUnchanged("an upgrade that is forced", func() { s.helm("upgrade", release.Name, s.chart, "--force-conflicts") })
	s.checkUnchanged("the uninstallation", func() { s.helm("uninstall", release.Name) })
	s.checkUnchanged("reinstalling over the existing object", func() { s.helm("install", release.Name, s.chart) })
	s.checkSpec("installed again", edited)

	s.kubectl("", "delete", "meshconfig", "default", "-n", release.Namespace)
	s.checkUnchanged("an upgrade after it was deleted", func() { s.helm("upgrade", release.Name, s.chart) })
}

func TestControllerSeedsRenderedInstallation(t *testing.T) {
	s := newSeedRig(t)
	values := []string{"--set", "meshConfig.seeder=controller"}
	apply := func() {
		s.Helper()
		manifest := s.helm(append([]string{"template", release.Name, s.chart}, values...)...)
		s.kubectl(manifest, "apply", "--server-side", "--force-conflicts", "-f", "-")
	}
	apply()
	s.checkUnchanged("applying the rendered chart", apply)
	s.runSeeder()
	s.checkSpec("seeded by the leader", "{}")
	s.change()
	s.edit()
	s.checkUnchanged("another chart is applied", apply)
	s.checkUnchanged("another leader", s.runSeeder)
	// GitOps tools prune objects that have the instance label but are not in the manifests.
	if got := s.kubectl("", "get", "meshconfigs", "-n", release.Namespace, "-l", "app.kubernetes.io/instance="+release.Name, "-o", "name"); got != "" {
		t.Errorf("%s has the instance label, so a GitOps tool would prune it", got)
	}
	s.kubectl("", "delete", "meshconfig", "default", "-n", release.Namespace)
	s.checkUnchanged("after it was deleted", func() { apply(); s.runSeeder() })

	// Managing the release with Helm must not recreate the MeshConfig either.
	s.helm(append([]string{"install", release.Name, s.chart, "--take-ownership", "--force-conflicts"}, values...)...)
	s.checkUnchanged("an upgrade", func() { s.helm(append([]string{"upgrade", release.Name, s.chart}, values...)...) })
	s.checkUnchanged("a rollback", func() { s.helm("rollback", release.Name, "1") })
}

// With the Helm seeder, the rendered MeshConfig is reapplied with the other manifests. Its spec is
// empty, so it cannot overwrite the user's fields.
func TestReappliedMeshConfigKeepsUserFields(t *testing.T) {
	s := newSeedRig(t)
	manifest := s.helm("template", release.Name, s.chart)
	for range 2 {
		s.kubectl(manifest, "apply", "--server-side", "--force-conflicts", "-f", "-")
	}
	s.checkSpec("applied", "{}")
	s.change()
	s.kubectl(manifest, "apply", "--server-side", "--force-conflicts", "-f", "-")
	s.checkSpec("applied again", edited)
}

func TestCreateDefaultFalseDisablesSeeding(t *testing.T) {
	s := newSeedRig(t)
	for _, seeder := range []string{"helm", "controller"} {
		values := []string{"--set", "meshConfig.createDefault=false,meshConfig.seeder=" + seeder}
		s.helm(append([]string{"install", release.Name, s.chart}, values...)...)
		s.helm(append([]string{"upgrade", release.Name, s.chart}, values...)...)
		if got := s.seeded(); got != "" {
			t.Errorf("seeder %s: %q", seeder, got)
		}
		s.helm("uninstall", release.Name)
	}
}
