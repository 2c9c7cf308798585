//go:build component && linux

package capture

import (
	"testing"

	"github.com/google/nftables"

	"aether.io/aether/test/framework/must"
)

func TestOnlyNewKernelsUndoEarlyDemux(t *testing.T) {
	for release, want := range map[string]bool{
		"5.14.0-284.el9.x86_64": false, "6.1.0-50-amd64": false, "6.6.87+": false, "unknown": false,
		"6.7.0": true, "6.12.100+deb12-amd64": true, "7.0-rc1": true,
	} {
		if got := undoesEarlyDemux(release); got != want {
			t.Errorf("%s: got %t, want %t", release, got, want)
		}
	}
}

func TestEarlyDemuxIsOffOnlyWhileAnOldKernelNeedsIt(t *testing.T) {
	path := earlyDemuxOverride().path
	for _, own := range []string{"0", "1"} {
		p := newPod(t)
		expect := func(when, want string) {
			t.Helper()
			if got := must.Get(readSysctl(p.Namespace, path))(t); got != want {
				t.Errorf("ip_early_demux was %s, and is %s %s, want %s", own, got, when, want)
			}
		}
		enrolled := "0"
		if undoesEarlyDemux(must.Get(readSysctl(p.Namespace, "sys/kernel/osrelease"))(t)) {
			enrolled = own
		}
		must.NoError(t, writeSysctl(p.Namespace, path, own))
		p.edit(t, func(c *nftables.Conn) { c.AddTable(returnTable()) }) // as in a pod that an earlier release enrolled
		must.NoError(t, p.table.Apply(Rules{}))
		must.NoError(t, p.table.Warning())
		expect("in the mesh", enrolled)
		must.NoError(t, p.restart(t).Delete())
		expect("after leaving the mesh", own)
	}
}
