//go:build component

package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/pe"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

func (s tree) unpack(name string) (contents map[string][]byte, modes map[string]int64) {
	s.t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(s.read(name)))
	must.NoError(s.t, err)
	return untar(s.t, r)
}

func TestDist(t *testing.T) {
	const linux, windows, chart = "aether-v1.2.3-linux-arm64", "aether-v1.2.3-windows-amd64", "aether-1.2.3.tgz"
	args := []string{"-platforms", "linux/arm64,windows/amd64", "dist"}
	s := newTree(t)
	must.NoError(t, s.run(args...))

	t.Run("Linux archive", func(t *testing.T) {
		contents, modes := s.unpack(linux + ".tar.gz")
		if diff := cmp.Diff(map[string]int64{
			linux + "/aetherctl": 0o755, linux + "/aether-agent": 0o755, linux + "/aether-cni": 0o755,
			linux + "/LICENSE": 0o644, linux + "/THIRD_PARTY_NOTICES": 0o644,
			linux + "/examples/quickstart/a.yaml": 0o644, linux + "/examples/kubernetes/a.yaml": 0o644, linux + "/examples/mesh/a.yaml": 0o644,
			linux + "/examples/guides/a.yaml": 0o644,
		}, modes); diff != "" {
			t.Error(diff)
		}
		for _, want := range []string{"example.test/library@v1.0.0/LICENSE", "library license", "license of copied code"} {
			if !bytes.Contains(contents[linux+"/THIRD_PARTY_NOTICES"], []byte(want)) {
				t.Errorf("the notices lack %q", want)
			}
		}
	})
	t.Run("Windows archive", func(t *testing.T) {
		files, err := zip.OpenReader(s.output(windows + ".zip"))
		must.NoError(t, err)
		defer files.Close()
		programs, err := fs.Glob(files, "*/aether*")
		must.NoError(t, err)
		if diff := cmp.Diff([]string{windows + "/aetherctl.exe"}, programs); diff != "" {
			t.Fatal(diff)
		}
		binary, err := fs.ReadFile(files, programs[0])
		must.NoError(t, err)
		_, err = pe.NewFile(bytes.NewReader(binary))
		must.NoError(t, err)
	})
	t.Run("chart", func(t *testing.T) {
		contents, _ := s.unpack(chart)
		if diff := cmp.Diff([]string{"aether/Chart.yaml", "aether/LICENSE", "aether/templates/a.yaml", "aether/values.yaml"}, slices.Sorted(maps.Keys(contents))); diff != "" {
			t.Error(diff)
		}
		var got map[string]string
		must.NoError(t, yaml.UnmarshalStrict(contents["aether/Chart.yaml"], &got))
		if diff := cmp.Diff(map[string]string{"apiVersion": "v2", "name": "aether", "version": "1.2.3", "appVersion": "v1.2.3", "kubeVersion": ">= 1.30"}, got); diff != "" {
			t.Error(diff)
		}
	})
	t.Run("checksums match the files from a second checkout", func(t *testing.T) {
		other := newTree(t)
		must.NoError(t, other.run(args...))
		var want string
		for _, name := range []string{chart, linux + ".tar.gz", windows + ".zip"} {
			want += fmt.Sprintf("%x  %s\n", sha256.Sum256(other.read(name)), name)
		}
		if diff := cmp.Diff(want, string(s.read(checksumsFile))); diff != "" {
			t.Error(diff)
		}
	})
}

func (s tree) checkChartImage(chart string, want imageValues) {
	s.t.Helper()
	contents, _ := s.unpack(chart)
	var defaults, pinned values
	must.NoError(s.t, yaml.Unmarshal(contents["aether/values.yaml"], &defaults))
	must.NoError(s.t, yaml.Unmarshal(contents["aether/files/images.yaml"], &pinned))
	if defaults.Images["agent"] != (imageValues{Repository: want.Repository}) || pinned.Images["agent"].Digest != want.Digest {
		s.t.Errorf("%s has the defaults %+v and pins %+v, want %+v", chart, defaults, pinned, want)
	}
}

func TestDistPinsOnlyImagesOfItsVersionAndRegistry(t *testing.T) {
	s, address := newTree(t), startRegistry(t, "correct")
	run := func(args ...string) {
		must.NoError(t, s.run(append([]string{"-platforms", "linux/" + runtime.GOARCH, "-registry", address}, args...)...))
	}
	run("images")
	run("dist")
	s.checkChartImage("aether-1.2.3.tgz", must.Get(readValues(s.output(valuesFile)))(t).Images["agent"])
	for _, other := range []string{"-version=1.2.3", "-registry=", "-registry=" + address + "/other"} {
		run(other, "dist")
		s.checkChartImage("aether-1.2.3.tgz", imageValues{Repository: "aether.invalid/aether-agent"})
	}
}

func TestModuleWithoutLicenseIsRejected(t *testing.T) {
	s := newTree(t)
	must.NoError(t, os.Remove(filepath.Join(s.root, "library/LICENSE")))
	must.NoError(t, os.Remove(filepath.Join(s.root, "library/copied/COPYING")))
	wantError(t, s.run("-platforms", "linux/"+runtime.GOARCH, "dist"), "module example.test/library has no license file")
}

func TestChartVersionIsSemantic(t *testing.T) {
	for build, want := range map[string]string{
		"v1.2.3": "1.2.3", "1.2.3-rc.1": "1.2.3-rc.1", "v1.2.3-4-gabc1234-dirty": "1.2.3-4-gabc1234-dirty",
		"0123456": "0.3.0+0123456", "abc1234-dirty": "0.3.0+abc1234-dirty", "v2": "0.3.0+v2",
	} {
		if got := chartVersion("0.3.0", build); got != want {
			t.Errorf("%s: got %s, want %s", build, got, want)
		}
	}
}
