//go:build component

package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/packaging/oci"
	"aether.io/aether/test/framework/must"
)

const (
	releaseDir = "release-0.3.0/"
	platform   = "linux-" + runtime.GOARCH
)

// commit commits all files of the tree, with a fixed date.
func (s tree) commit() tree {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "sh", "-ec", "git init -q; git add -A; git -c user.name=test -c user.email=test@example.test commit -qm test")
	cmd.Dir = s.root
	cmd.Env = append(cmd.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_COMMITTER_DATE=2020-02-03T06:05:06+02:00")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("commit: %v\n%s", err, out)
	}
	return s
}

func (s tree) edit(name, text string) tree {
	s.t.Helper()
	path := filepath.Join(s.root, name)
	must.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	must.NoError(s.t, os.WriteFile(path, []byte(text), 0o644))
	return s
}

func (s tree) release(args ...string) error {
	return s.run(slices.Concat([]string{"-version", "0.3.0", "-platforms", "linux/" + runtime.GOARCH}, args, []string{"release"})...)
}

func (s tree) releaseFiles() []string {
	return must.Get(fs.Glob(os.DirFS(s.output(releaseDir)), "*"))(s.t)
}

// sbom returns an SBOM and its dependency graph, without the versions that change with go.mod.
func (s tree) sbom(name string) (bom cdx.BOM, needs map[string][]string) {
	s.t.Helper()
	must.NoError(s.t, cdx.NewBOMDecoder(bytes.NewReader(s.read(releaseDir+name+sbomSuffix)), cdx.BOMFileFormatJSON).Decode(&bom))
	needs = map[string][]string{}
	for _, d := range *bom.Dependencies {
		for _, ref := range *d.Dependencies {
			if !slices.ContainsFunc(*bom.Components, func(c cdx.Component) bool { return c.BOMRef == ref }) {
				s.t.Errorf("%s: %s depends on %s, which is not a component", name, d.Ref, ref)
			}
			if module, _, _ := strings.Cut(ref, "@v"); module == "pkg:golang/"+oci.RootsModule {
				ref = module
			}
			needs[d.Ref] = append(needs[d.Ref], ref)
		}
	}
	return bom, needs
}

func TestRelease(t *testing.T) {
	const archive, agent, cli = "aether-0.3.0-" + platform + ".tar.gz", "aether-agent-0.3.0-" + platform + ".image", "aetherctl-0.3.0-" + platform + ".image"
	const library, roots = "pkg:golang/example.test/library@v1.0.0", "pkg:golang/" + oci.RootsModule
	stdlib := "pkg:golang/stdlib@" + strings.TrimPrefix(runtime.Version(), "go")
	s := newTree(t).commit().edit("dist/"+releaseDir+"left-over", "")
	must.NoError(t, s.release())

	t.Run("checksums cover every file, and match a second checkout", func(t *testing.T) {
		files := []string{archive, archive + sbomSuffix, "aether-0.3.0.tgz", agent + sbomSuffix, agent + ".tar", cli + sbomSuffix, cli + ".tar", "values.yaml"}
		if diff := cmp.Diff(append([]string{checksumsFile}, files...), s.releaseFiles()); diff != "" {
			t.Fatal(diff)
		}
		other := newTree(t).commit()
		must.NoError(t, other.release())
		var want string
		for _, name := range files {
			want += fmt.Sprintf("%x  %s\n", sha256.Sum256(other.read(releaseDir+name)), name)
		}
		if diff := cmp.Diff(want, string(s.read(releaseDir+checksumsFile))); diff != "" {
			t.Error(diff)
		}
	})
	t.Run("an SBOM lists what each program links", func(t *testing.T) {
		for name, want := range map[string]map[string][]string{
			archive: {"subject": {"aether-agent", "aether-cni", "aetherctl"}, "aether-agent": {library, stdlib}, "aether-cni": {stdlib}, "aetherctl": {library, stdlib}},
			cli:     {"subject": {"aetherctl", roots}, "aetherctl": {library, stdlib}},
			agent: {
				"subject":      {"aether-agent", "aether-cni", roots, "pkg:oci/envoy?arch=" + runtime.GOARCH + "&repository_url=example.test%2Fenvoy&tag=v1.2.0"},
				"aether-agent": {library, stdlib}, "aether-cni": {stdlib},
			},
		} {
			if _, got := s.sbom(name); !cmp.Equal(want, got) {
				t.Errorf("%s (-want +got):\n%s", name, cmp.Diff(want, got))
			}
		}
	})
	t.Run("an SBOM identifies the archive, its programs and the commit's date", func(t *testing.T) {
		bom, _ := s.sbom(archive)
		contents, _ := s.unpack(releaseDir + archive)
		got := []string{bom.Metadata.Timestamp, (*bom.Metadata.Component.Hashes)[0].Value, (*(*bom.Components)[0].Hashes)[0].Value}
		want := []string{
			"2020-02-03T04:05:06Z", fmt.Sprintf("%x", sha256.Sum256(s.read(releaseDir+archive))),
			fmt.Sprintf("%x", sha256.Sum256(contents["aether-0.3.0-"+platform+"/aether-agent"])),
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(diff)
		}
	})
	t.Run("pushed images are identified by digest", func(t *testing.T) {
		address := startRegistry(t, "correct")
		must.NoError(t, s.release("-registry", address))
		var selected values
		must.NoError(t, yaml.UnmarshalStrict(s.read(releaseDir+"values.yaml"), &selected))
		bom, _ := s.sbom(agent)
		hex, found := strings.CutPrefix(selected.Images["agent"].Digest, "sha256:")
		if got := bom.Metadata.Component; !found || got.Name != address+"/aether-agent" || !strings.HasPrefix(got.PackageURL, "pkg:oci/aether-agent@sha256%3A"+hex+"?") {
			t.Errorf("the SBOM describes %s (%s), but the values select %+v", got.Name, got.PackageURL, selected.Images["agent"])
		}
		s.checkChartImage(releaseDir+"aether-0.3.0.tgz", selected.Images["agent"])
		if slices.Contains(s.releaseFiles(), agent+".tar") {
			t.Error("the image archive of the previous run remains")
		}
	})
	t.Run("a failed run leaves no checksums", func(t *testing.T) {
		wantError(t, s.release("-ldflags", "-invalid"), "go build")
		if slices.Contains(s.releaseFiles(), checksumsFile) {
			t.Error("the checksums of the previous run remain")
		}
	})
}

func TestReleaseRejectsAnUnreadyTree(t *testing.T) {
	const otherChart = "name: crds\nversion: 0.3.0\nappVersion: 0.2.0\n"
	for name, tc := range map[string]struct {
		prepare func(tree) tree
		version string
		want    []string
	}{
		"two numbers":         {tree.commit, "0.3", []string{"want a semantic version"}},
		"commit hash":         {tree.commit, "1a2b3c4", []string{"want a semantic version"}},
		"leading v":           {tree.commit, "v0.3.0", []string{"without a leading v"}},
		"leading zero":        {tree.commit, "0.03.0", []string{"want a semantic version"}},
		"earlier version":     {tree.commit, "0.2.0", []string{"charts/aether/Chart.yaml has version 0.3.0"}},
		"development version": {tree.commit, "0.3.0-dev.g1a2b3c4", []string{"name the version to release"}},
		"later version":       {tree.commit, "0.4.0-rc.1", []string{"Chart.yaml has version 0.3.0", `no section "## 0.4.0-rc.1"`}},
		"second chart":        {func(s tree) tree { return s.edit("charts/crds/Chart.yaml", otherChart).commit() }, "0.3.0", []string{"charts/crds/Chart.yaml", "appVersion 0.2.0"}},
		"only similar sections": {
			func(s tree) tree {
				return s.edit(changelogFile, "## Unreleased\n0.3.0\n### 0.3.0\na\n## 0.3.0-rc.1\na\n").commit()
			},
			"0.3.0",
			[]string{`no section "## 0.3.0"`},
		},
		"empty section":  {func(s tree) tree { return s.edit(changelogFile, "## 0.3.0\n\n## 0.2.0\na\n").commit() }, "0.3.0", []string{"empty section"}},
		"changed file":   {func(s tree) tree { return s.commit().edit("LICENSE", "other") }, "0.3.0", []string{"uncommitted changes", "M LICENSE"}},
		"untracked file": {func(s tree) tree { return s.commit().edit("cmd/aetherctl/new.go", "") }, "0.3.0", []string{"?? cmd/aetherctl/new.go"}},
		"no checkout":    {func(s tree) tree { return s }, "0.3.0", []string{"needs a Git checkout"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := tc.prepare(newTree(t))
			t.Setenv("GIT_CEILING_DIRECTORIES", filepath.Dir(s.root))
			err := s.release("-version", tc.version)
			for _, want := range tc.want {
				wantError(t, err, want)
			}
			if _, err := os.Stat(s.output("")); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the output directory was created (%v)", err)
			}
		})
	}
}
