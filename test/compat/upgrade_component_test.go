//go:build component

package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

func TestStandaloneUpgradeFromTheLatestRelease(t *testing.T) {
	testStandaloneUpgrade(t, build.LatestRelease())
}

func testStandaloneUpgrade(t *testing.T, from build.Release) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, tree){
		"keeps the state":                      testUpgradeKeepsState,
		"the proxy serves its last-good store": testProxyServesStore,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, released(t, from))
		})
	}
}

// releasedState returns a stopped, degraded instance whose state a release wrote. If the release can rotate
// its CA, it has done so. checkFeatures checks the Ingresses, logins and protected routes of a release that has them.
func releasedState(t *testing.T, from tree) (s standalone, checkFeatures func()) {
	t.Helper()
	s = newStandalone(t)
	in := s.start(t, from.bin)
	var checks []func()
	if from.since("0.3.0") {
		sessions := s.logIn(t, in)
		s.addDegradedIngresses(t, in)
		checks = append(checks, func() { s.checkDegradedIngresses(t) }, func() { sessions.Check(t) })
	}
	if from.since("0.4.0") {
		s.addProtectedRoutes(t, in)
		checks = append(checks, func() { must.NoError(t, s.checkProtectedRoutes(t)) })
	}
	s.degrade(t, in)
	if from.since("0.2.0") {
		if r := from.run(t, s.dir, "aetherctl ca rotate --wait --state-dir state"); r.code != 0 {
			t.Fatalf("aetherctl ca rotate: %+v", r)
		}
	}
	stop(t, in)
	return s, func() {
		for _, check := range checks {
			check()
		}
	}
}

func testUpgradeKeepsState(t *testing.T, from tree) {
	s, checkFeatures := releasedState(t, from)
	stored := func() map[string]string {
		files := map[string]string{}
		for _, name := range []string{"ca/tls.crt", "ca/tls.key", "trust-bundle/ca.crt", "convictions.json"} {
			files[name] = string(must.Get(os.ReadFile(filepath.Join(s.config.StateDir, name)))(t))
		}
		return files
	}
	before := stored()

	in := s.start(t, programs.Dir(t))
	s.addRoute(t, in, "after-upgrade")
	// These requests use the same address and ports. They succeed only if the controller restored
	// the last known good Secret and route, and the quarantine entry.
	if err := s.certificate.CheckRoutes(t.Context(), "127.0.0.1", s.config.Offset, routes...); err != nil {
		t.Error(err)
	}
	checkFeatures()
	if metrics := string(get(t, in.State.ControllerSocket(), "/metrics")); strings.Contains(metrics, "\ncoxswain_discovery_nacks_total{") {
		t.Errorf("the quarantined route was sent to Envoy again:\n%s", metrics)
	}
	if diff := cmp.Diff(before, stored()); diff != "" {
		t.Errorf("the upgrade changed stored state (-before +after):\n%s", diff)
	}

	must.Get(in.Write("quarantined.yaml", fixture.Route("quarantined", fixture.ValidMatch)))(t)
	s.awaitState(t, "status/httproute/default/quarantined.yaml", "reason: Programmed")
}

func testProxyServesStore(t *testing.T, from tree) {
	s, checkFeatures := releasedState(t, from)
	// With a controller that never responds, the store is the proxy's only source of configuration.
	bin := t.TempDir()
	install(t, bin, programs.Dir(t), "aetherctl", "aether-proxy")
	if err := os.WriteFile(filepath.Join(bin, "aether-controller"), []byte("#!/bin/sh\nexec tail -f /dev/null\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	s.start(t, bin)
	checkFeatures()
}

// install copies programs to the directory bin, also while they run.
func install(t *testing.T, bin, from string, names ...string) {
	t.Helper()
	for _, name := range names {
		if out, err := exec.Command("cp", "--remove-destination", filepath.Join(from, name), bin).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
}
