//go:build component && long

package compat_test

import (
	"testing"

	"aether.io/aether/test/cluster/build"
)

func TestLongStandaloneUpgradeFromEarlierReleases(t *testing.T) {
	for _, from := range build.EarlierReleases() {
		t.Run(from.Version, func(t *testing.T) { testStandaloneUpgrade(t, from) })
	}
}
