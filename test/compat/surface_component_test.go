//go:build component

// Package compat_test checks that this tree keeps the public names of every release and opens the
// state that it stored. See README.md.
package compat_test

import (
	"errors"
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
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

var record = flag.Bool("record", false, "rewrite testdata from the releases")

// tree is a source tree and the binaries built from it.
type tree struct {
	root, bin string
	version   string // empty for the tree under test
}

const root = "../.."

// current returns the tree under test.
func current(t *testing.T) tree {
	t.Helper()
	return tree{root: root, bin: programs.Dir(t)}
}

func released(t *testing.T, r build.Release) tree {
	t.Helper()
	dir := must.Get(build.Revision(t.Context(), root, r.Version, t.Output()))(t)
	return tree{root: dir, bin: filepath.Join(dir, "bin"), version: r.Version}
}

// since reports whether the tree is the given release or a later version.
func (tr tree) since(version string) bool {
	index := func(version string) int {
		return slices.IndexFunc(build.Releases(), func(r build.Release) bool { return r.Version == version })
	}
	return tr.version == "" || index(tr.version) >= index(version)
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
	"labels":         labels,
	"go-api":         goAPI,
	"constants":      constants,
	"json-output":    jsonOutput,
	"json-fields":    jsonFields,
	"reasons":        reasons,
	"metrics":        metricNames,
	"runtime":        runtimeNames,
}

// changedDefaults are the recorded defaults that a later release changed, with an upgrade note.
var changedDefaults = map[string][]string{
	"0.1.0": {"values.controller.replicas default 1", "values.proxy.envoy.concurrency default 0"},
	"0.2.0": {"values.mesh.agent.maxSurge default 1", "values.mesh.agent.drainSeconds default 120"},
	"0.3.0": {"values.mesh.agent.drainSeconds default 120"},
}

func recordPath(r build.Release, category string) string {
	return filepath.Join("testdata", r.Version, category+".txt")
}

// missing returns the names of a category that a release has and that are not in have.
func missing(t *testing.T, r build.Release, category string, have names) []string {
	t.Helper()
	recorded := strings.Split(strings.TrimSpace(string(must.Get(os.ReadFile(recordPath(r, category)))(t))), "\n")
	return slices.DeleteFunc(recorded, func(name string) bool {
		return have[name] || becameOptional(name, have) || slices.Contains(changedDefaults[r.Version], name)
	})
}

// becameOptional reports whether a required Go field differs only in that JSON omits its zero value.
func becameOptional(field string, have names) bool {
	tag, is := strings.CutSuffix(field, `"`)
	return is && (have[tag+`,omitempty"`] || have[tag+`,omitzero"`])
}

// checkReleasedNames returns an error that lists the names of all releases that are not in have.
func checkReleasedNames(t *testing.T, category string, have names) (err error) {
	t.Helper()
	for _, r := range build.Releases() {
		if gone := missing(t, r, category, have); len(gone) > 0 {
			err = errors.Join(err, fmt.Errorf("these names in %s were removed or changed; restore them:\n%s", recordPath(r, category), strings.Join(gone, "\n")))
		}
	}
	return err
}

func TestReleasedNamesStillExist(t *testing.T) {
	t.Parallel()
	for category, extract := range extractors {
		t.Run(category, func(t *testing.T) {
			t.Parallel()
			if *record {
				for _, r := range build.Releases() {
					write(t, recordPath(r, category), strings.Join(slices.Sorted(maps.Keys(extract(t, released(t, r)))), "\n")+"\n")
				}
			} else if err := checkReleasedNames(t, category, extract(t, current(t))); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestRenamedNamesAreDetected(t *testing.T) {
	changed := tree{root: t.TempDir(), bin: t.TempDir()}
	rename := strings.NewReplacer(`"imagePullSecrets"`, `"pullSecrets"`, "drainSeconds: 30", "drainSeconds: 3",
		"drainSeconds:\n", "drain:\n", "default: Gateway\n", "default: Service\n")
	for _, file := range append(crdFiles(t, current(t)), filepath.Join(root, alertsFile),
		filepath.Join(root, valuesSchema), filepath.Join(root, valuesFile)) {
		write(t, filepath.Join(changed.root, must.Get(filepath.Rel(root, file))(t)), rename.Replace(string(must.Get(os.ReadFile(file))(t))))
	}
	for _, program := range current(t).programs(t) {
		path := filepath.Join(changed.bin, program)
		write(t, path, fmt.Sprintf("#!/bin/sh\n%q \"$@\" | sed s/--effective/--resolved/\n", filepath.Join(current(t).bin, program)))
		must.NoError(t, os.Chmod(path, 0o700))
		must.NoError(t, os.MkdirAll(filepath.Join(changed.root, "cmd", program), 0o700))
	}
	for category, want := range map[string][]string{
		"commands": {"aetherctl config get --effective"},
		"crds": {
			`AuthPolicy/v1.status.ancestors[].ancestorRef.kind default "Gateway"`, "GatewayParameters/v1.spec.drainSeconds integer",
			`InspectionPolicy/v1.status.ancestors[].ancestorRef.kind default "Gateway"`,
			`TrafficPolicy/v1.status.ancestors[].ancestorRef.kind default "Gateway"`,
		},
		"helm-values": {
			"values.imagePullSecrets array", "values.imagePullSecrets[] object", "values.imagePullSecrets[].name string",
			"values.mesh.removal.drainSeconds default 30",
		},
	} {
		if diff := cmp.Diff(want, missing(t, build.LatestRelease(), category, extractors[category](t, changed))); diff != "" {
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
