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

// replaceController upgrades the controller under a running proxy, as in a cluster. It returns when the released
// controller has exited, because that would serve new routes without the policies that it does not know.
func replaceController(t *testing.T, in *instance.Instance, bin string) {
	t.Helper()
	install(t, bin, programs.Dir(t), "aether-controller")
	old := must.Get(in.Signal("controller", syscall.SIGTERM))(t)
	wait.Until(t, "the released controller exits", func() bool { return !instance.Alive(old) }, patiently)
}
