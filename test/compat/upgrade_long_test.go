//go:build component && long

package compat_test

import (
	"syscall"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

func TestLongStandaloneUpgradeFromEarlierReleases(t *testing.T) {
	for _, from := range build.EarlierReleases() {
		t.Run(from.Version, func(t *testing.T) { testStandaloneUpgrade(t, from) })
	}
}

// startRelease runs the programs of a release from the directory bin.
func startRelease(t *testing.T, from build.Release) (s standalone, in *instance.Instance, bin string) {
	t.Helper()
	bin, s = t.TempDir(), newStandalone(t)
	install(t, bin, released(t, from).bin, "aetherctl", "aether-proxy", "aether-controller")
	// A newer controller replaces the listeners. Without a drain time, Envoy would cut the requests in progress.
	s.config.Envoy, s.config.Args = programs.Envoy(t), []string{"--drain=10m"}
	return s, s.start(t, bin), bin
}

// replaceController upgrades the controller under a running proxy, as in a cluster. It returns when the released
// controller has exited, because that would serve new routes without the policies that it does not know.
func replaceController(t *testing.T, in *instance.Instance, bin string) {
	t.Helper()
	install(t, bin, programs.Dir(t), "aether-controller")
	old := must.Get(in.Signal("controller", syscall.SIGTERM))(t)
	wait.Until(t, "the released controller exits", func() bool { return !instance.Alive(old) }, patiently)
}
