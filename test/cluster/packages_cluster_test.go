//go:build cluster

package cluster

import (
	"os/exec"
	"testing"
)

// An invalid apt-get option would otherwise fail only on a host that lacks a package, so simulate an
// installation.
func TestAptGetAcceptsArguments(t *testing.T) {
	args := append([]string{"--simulate"}, aptGet([]string{"mount"})[1]...) // always installed, so no package lists are needed
	if out, err := exec.CommandContext(t.Context(), "apt-get", args...).CombinedOutput(); err != nil {
		t.Errorf("apt-get %v: %v\n%s", args, err, out)
	}
}
