package sbom

import (
	"runtime/debug"
	"strings"
	"testing"
)

// The tests of tools/release check whole SBOMs of real binaries.

func TestLibraryURL(t *testing.T) {
	for name, tc := range map[string]struct {
		module debug.Module
		want   string
	}{
		"build metadata is escaped": {debug.Module{Path: "a.test/b", Version: "v2.0.0+incompatible"}, "pkg:golang/a.test/b@v2.0.0%2Bincompatible"},
		"a fork replaces the module": {
			debug.Module{Path: "a.test/b", Version: "v1.0.0", Replace: &debug.Module{Path: "a.test/fork", Version: "v1.1.0"}}, "pkg:golang/a.test/fork@v1.1.0",
		},
		"a directory does not": {
			debug.Module{Path: "a.test/b", Version: "v1.0.0", Replace: &debug.Module{Path: "../b", Version: "(devel)"}}, "pkg:golang/a.test/b@v1.0.0",
		},
	} {
		if got := library(&tc.module).PackageURL; got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestUnknownContentsAreRejected(t *testing.T) {
	for want, subject := range map[string]Subject{
		"read the modules of sbom.go": {Binaries: []string{"sbom.go"}},
		"does not link a.test/roots":  {Image: &Image{Roots: "a.test/roots"}},
	} {
		if _, err := subject.CycloneDX(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}
