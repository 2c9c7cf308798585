package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestBundleLeavesNoFileAfterAnError(t *testing.T) {
	t.Chdir(t.TempDir())
	must.NoError(t, os.WriteFile("old.tar.gz", []byte("old"), 0o600))
	for args, want := range map[string]string{
		"-f old.tar.gz":         "already exists",
		"-f absent/new.tar.gz":  "no such file",
		"-f -":                  "needs a file name",
		"--max-size 5":          "from 1Mi to 1Gi",
		"--max-pods -1":         "must not be negative",
		"--log-lines 0":         "must be between",
		"--timeout 0s":          "not positive",
		"--state-dir absent":    "no instance has run",
		"--dir absent":          "no instance has run",
		"--release-namespace A": "not a valid namespace",
	} {
		if _, status, err := execute(t, "", strings.Fields("bundle "+args)...); status != 1 || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got status %d and %v, want %q", args, status, err, want)
		}
	}
	if files := must.Get(filepath.Glob("*"))(t); len(files) != 1 || string(must.Get(os.ReadFile(files[0]))(t)) != "old" {
		t.Errorf("the directory has changed, and has %q", files)
	}
}
