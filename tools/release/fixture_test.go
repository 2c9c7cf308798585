package main

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"aether.io/aether/test/framework/must"
)

// tree is a small source tree. Its programs import only the runtime, so they cross-compile in seconds.
type tree struct {
	t    *testing.T
	root string
}

func newTree(t *testing.T) tree {
	t.Helper()
	const program = "package main\n\nimport _ \"example.test/library/copied\"\n\nfunc main() {}\n"
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":                         "module example.test/tree\ngo 1.26\nrequire example.test/library v1.0.0\nreplace example.test/library => ./library\n",
		".gitignore":                     "/dist/\n/.build/\n",
		"CHANGELOG.md":                   "# Changelog\n\n## 0.3.0\n\nNews.\n\n## 0.2.0\n\nOld news.\n",
		"LICENSE":                        "own license",
		"cmd/aetherctl/main.go":          program,
		"cmd/aether-agent/main.go":       program,
		"cmd/aether-cni/main.go":         "package main\n\nfunc main() {}\n",
		"library/go.mod":                 "module example.test/library\n",
		"library/LICENSE":                "library license",
		"library/copied/copied.go":       "package copied\n",
		"library/copied/COPYING":         "license of copied code",
		"charts/aether/Chart.yaml":       "apiVersion: v2\nname: aether\nversion: 0.3.0\nappVersion: 0.3.0\nkubeVersion: '>= 1.30'",
		"charts/aether/values.yaml":      "images: {agent: {repository: aether.invalid/aether-agent}, envoy: {repository: example.test/envoy, tag: v1.2.0}}\nother: 1\n",
		"charts/aether/templates/a.yaml": "",
		"charts/aether/.DS_Store":        "",
		"charts/aether/embed.go":         "",
		"examples/quickstart/a.yaml":     "",
		"examples/kubernetes/a.yaml":     "",
		"examples/mesh/a.yaml":           "",
		"examples/guides/a.yaml":         "",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	root := t.TempDir()
	must.NoError(t, os.CopyFS(root, files))
	return tree{t, root}
}

func (s tree) run(args ...string) error {
	defaults := []string{"-root", s.root, "-out", s.output(""), "-version", "v1.2.3", "-revision", "abc", "-ldflags", "-s -w"}
	return run(s.t.Context(), append(defaults, args...), s.t.Output())
}

func (s tree) output(name string) string { return filepath.Join(s.root, "dist", name) }

func (s tree) read(name string) []byte {
	s.t.Helper()
	data, err := os.ReadFile(s.output(name))
	must.NoError(s.t, err)
	return data
}

func untar(t *testing.T, r io.Reader) (contents map[string][]byte, modes map[string]int64) {
	t.Helper()
	contents, modes = map[string][]byte{}, map[string]int64{}
	for entries := tar.NewReader(r); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return contents, modes
		}
		must.NoError(t, err)
		modes[header.Name] = header.Mode
		contents[header.Name], err = io.ReadAll(entries)
		must.NoError(t, err)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}
