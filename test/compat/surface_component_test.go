//go:build component

// Package compat_test checks that this tree keeps the public names of the released revision and
// opens the state that it stored. See README.md.
package compat_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/instance"
)

var record = flag.Bool("record", false, "rewrite testdata from the released revision")

// tree is a source tree and the binaries built from it.
type tree struct{ root, bin string }

// current is the tree under test.
var current = tree{root: "../.."}

func TestMain(m *testing.M) {
	os.Exit(instance.WithPrograms(os.Getenv("AETHER_ENVOY"), func(bin string) int {
		current.bin = bin
		return m.Run()
	}))
}

func released(t *testing.T) tree {
	t.Helper()
	dir := must(build.Revision(t.Context(), current.root, build.FirstRelease().Version, t.Output()))(t)
	return tree{root: dir, bin: filepath.Join(dir, "bin")}
}

// must returns a function that yields value, or fails the test if err is not nil.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// names is a set of public names. Each is one line of a file in testdata.
type names map[string]bool

func (n names) addf(format string, args ...any) {
	n[strings.TrimSpace(fmt.Sprintf(format, args...))] = true
}

// extractors maps each file in testdata to the function that extracts its names from a tree.
var extractors = map[string]func(*testing.T, tree) names{
	"commands":       commands,
	"exit-codes":     exitCodes,
	"environment":    environment,
	"analysis-codes": analysisCodes,
	"helm-values":    helmValues,
	"crds":           crdFields,
	"go-api":         goAPI,
	"json-output":    jsonOutput,
	"reasons":        reasons,
	"metrics":        metricNames,
	"runtime":        runtimeNames,
}

func recordPath(category string) string {
	return filepath.Join("testdata", build.FirstRelease().Commit[:7], category+".txt")
}

// missing returns the recorded names of a category that are not in have.
func missing(t *testing.T, category string, have names) []string {
	t.Helper()
	recorded := strings.Split(strings.TrimSpace(string(must(os.ReadFile(recordPath(category)))(t))), "\n")
	return slices.DeleteFunc(recorded, func(name string) bool { return have[name] })
}

func TestReleasedNamesStillExist(t *testing.T) {
	for category, extract := range extractors {
		t.Run(category, func(t *testing.T) {
			if *record {
				write(t, recordPath(category), strings.Join(slices.Sorted(maps.Keys(extract(t, released(t)))), "\n")+"\n")
				return
			}
			if gone := missing(t, category, extract(t, current)); len(gone) > 0 {
				t.Errorf("these names in %s were removed or changed; restore them:\n%s", recordPath(category), strings.Join(gone, "\n"))
			}
		})
	}
}

func TestRenamedNamesAreDetected(t *testing.T) {
	changed := tree{root: t.TempDir(), bin: t.TempDir()}
	rename := strings.NewReplacer(`"imagePullSecrets"`, `"pullSecrets"`, "drainSeconds:", "drain:")
	for _, file := range append(crdFiles(t, current), filepath.Join(current.root, valuesSchema)) {
		write(t, filepath.Join(changed.root, must(filepath.Rel(current.root, file))(t)), rename.Replace(string(must(os.ReadFile(file))(t))))
	}
	for _, program := range programs {
		path := filepath.Join(changed.bin, program)
		write(t, path, fmt.Sprintf("#!/bin/sh\n%q \"$@\" | sed s/--effective/--resolved/\n", filepath.Join(current.bin, program)))
		if err := os.Chmod(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for category, want := range map[string][]string{
		"commands":    {"aetherctl config get --effective"},
		"crds":        {"GatewayParameters/v1.spec.drainSeconds integer"},
		"helm-values": {"values.imagePullSecrets array", "values.imagePullSecrets[] object", "values.imagePullSecrets[].name string"},
	} {
		if diff := cmp.Diff(want, missing(t, category, extractors[category](t, changed))); diff != "" {
			t.Errorf("missing %s (-want +got):\n%s", category, diff)
		}
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
