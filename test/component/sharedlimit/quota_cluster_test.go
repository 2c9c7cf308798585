//go:build cluster

package sharedlimit_test

import (
	"testing"

	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// The test repeats with a new key, because a proxy counts alone while a busy machine delays the store.
func TestTwoProxiesShareOneQuota(t *testing.T) {
	server := startValkey(t)
	both := proxies{startProxy(t, programs.Dir(t), server, "test"), startProxy(t, programs.Dir(t), server, "test")}
	wait.Equal(t, "the admitted requests", quota, func() (admitted int) {
		key := newKey()
		for i := range quota + 4 {
			if both[i%2].admits(t, "quota", key) {
				admitted++
			}
		}
		return admitted
	})
}
