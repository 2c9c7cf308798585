//go:build cluster

package chart_test

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

// argoManager is the field manager of Argo CD.
const argoManager = "argocd-controller"

const (
	guideValues = "aether/values.yaml"
	guideImages = "aether/images.yaml"
)

// gitRepository is the repository of a reader of docs/guides/gitops.md.
type gitRepository struct {
	t     *testing.T
	dir   string
	guide string
}

// newGitRepository copies the charts, and writes each YAML block of the guide to the file that it names.
func newGitRepository(t *testing.T) gitRepository {
	t.Helper()
	g := gitRepository{t, t.TempDir(), string(must.Get(os.ReadFile("../../../docs/guides/gitops.md"))(t))}
	must.NoError(t, os.CopyFS(g.path("charts"), os.DirFS("../../../charts")))
	for _, block := range g.find("(?s)```yaml\n# (\\S+)\n(.*?)```") {
		g.write(block[1], block[2])
	}
	g.write(guideImages, "{}")
	return g
}

// find returns the matches of a pattern in the guide. There must be one.
func (g gitRepository) find(pattern string) [][]string {
	g.t.Helper()
	found := regexp.MustCompile(pattern).FindAllStringSubmatch(g.guide, -1)
	if len(found) == 0 {
		g.t.Fatalf("the guide has no match for %s", pattern)
	}
	return found
}

func (g gitRepository) path(names ...string) string {
	return filepath.Join(g.dir, filepath.Join(names...))
}

func (g gitRepository) read(name string) string {
	g.t.Helper()
	return string(must.Get(os.ReadFile(g.path(name)))(g.t))
}

func (g gitRepository) write(name, text string) {
	g.t.Helper()
	must.NoError(g.t, os.MkdirAll(filepath.Dir(g.path(name)), 0o700))
	must.NoError(g.t, os.WriteFile(g.path(name), []byte(text), 0o600))
}

func (g gitRepository) replace(name, pattern, with string) {
	g.t.Helper()
	before := g.read(name)
	after := regexp.MustCompile(pattern).ReplaceAllString(before, with)
	if after == before {
		g.t.Fatalf("%s has no match for %s", name, pattern)
	}
	g.write(name, after)
}

func (g gitRepository) disableMesh() {
	g.t.Helper()
	g.replace(guideValues, `mesh: .*`, g.find("Commit `(mesh: .*?)`")[0][1])
}

func splitDocuments(text string) []string { return regexp.MustCompile(`(?m)^---$`).Split(text, -1) }

// argoApplications returns the guide's Applications. Argo CD runs no Helm hook of this chart during a sync.
func (g gitRepository) argoApplications(kubectl kubectlFunc) (apps []*application) {
	g.t.Helper()
	for _, text := range splitDocuments(g.read("argocd.yaml")) {
		var a struct {
			Metadata metav1.ObjectMeta
			Spec     struct {
				Destination struct{ Namespace string }
				Source      struct {
					Path string
					Helm struct{ ValueFiles []string }
				}
				SyncPolicy struct {
					Automated   struct{ Prune bool }
					SyncOptions []string
				}
			}
		}
		must.NoError(g.t, yaml.Unmarshal([]byte(text), &a))
		if !slices.Contains(a.Spec.SyncPolicy.SyncOptions, "ServerSideApply=true") {
			g.t.Fatalf("Application %s does not use server-side apply", a.Metadata.Name)
		}
		args := []string{"template", g.path(a.Spec.Source.Path), "--name-template", a.Metadata.Name, "--namespace", a.Spec.Destination.Namespace, "--include-crds"}
		for _, file := range a.Spec.Source.Helm.ValueFiles {
			args = append(args, "--values", g.path(a.Spec.Source.Path, file))
		}
		apps = append(apps, &application{t: g.t, kubectl: kubectl, manager: argoManager, helmArgs: args, prune: a.Spec.SyncPolicy.Automated.Prune, skipHooks: true})
	}
	return apps
}

// kustomizations returns the output of the guide's "helm template" commands. Flux applies hooks like any object.
func (g gitRepository) kustomizations(kubectl kubectlFunc) (apps []*application) {
	g.t.Helper()
	for _, command := range g.find(`(?m)^helm (template .*) > `) {
		args := strings.Fields(command[1])
		for i, arg := range args {
			if strings.Contains(arg, "/") {
				args[i] = g.path(arg)
			}
		}
		apps = append(apps, &application{t: g.t, kubectl: kubectl, manager: "kustomize-controller", helmArgs: args, prune: args[1] == release.Name})
	}
	return apps
}

type kubectlFunc func(ctx context.Context, input string, args ...string) (string, error)

// application is a chart that a GitOps tool renders without cluster access, applies and prunes.
type application struct {
	t                *testing.T
	kubectl          kubectlFunc
	manager          string
	helmArgs         []string
	prune, skipHooks bool

	inventory map[string]string // the applied manifests, by "Kind namespace/name"
}

func (a *application) run(input string, args ...string) string {
	a.t.Helper()
	out, err := a.kubectl(context.WithoutCancel(a.t.Context()), input, append(args, "-f", "-")...)
	if err != nil {
		a.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// render returns the objects to apply, as one manifest and by name.
func (a *application) render() (manifest string, objects map[string]string) {
	a.t.Helper()
	out, err := helm(a.t, a.helmArgs...)
	if err != nil {
		a.t.Fatalf("%v\n%s", err, out)
	}
	objects = map[string]string{}
	var list []string
	for _, text := range splitDocuments(out) {
		var o metav1.PartialObjectMetadata
		must.NoError(a.t, yaml.Unmarshal([]byte(text), &o))
		if o.Kind != "" && (!a.skipHooks || o.Annotations["helm.sh/hook"] == "") {
			objects[o.Kind+" "+o.Namespace+"/"+o.Name] = text
			list = append(list, text)
		}
	}
	return strings.Join(list, "\n---\n"), objects
}

func (a *application) sync() {
	a.t.Helper()
	manifest, objects := a.render()
	a.run(manifest, "apply", "--server-side", "--force-conflicts", "--field-manager="+a.manager)
	if a.prune {
		a.deleteExcept(objects)
	}
	a.inventory = objects
}

func (a *application) deleteExcept(kept map[string]string) {
	a.t.Helper()
	var list []string
	for name, text := range a.inventory {
		if kept[name] == "" {
			list = append(list, text)
		}
	}
	if len(list) > 0 {
		a.run(strings.Join(list, "\n---\n"), "delete", "--ignore-not-found")
	}
}

// checkInSync fails the test if applying a new rendering would change an object.
func (a *application) checkInSync() {
	a.t.Helper()
	manifest, _ := a.render()
	a.run(manifest, "diff", "--server-side", "--force-conflicts", "--field-manager="+a.manager)
}
