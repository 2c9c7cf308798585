package state

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
)

// The position file names no kinds, so a release may add or reorder them.
func TestPositionResumesAfterAnUpgradeThatAddsKinds(t *testing.T) {
	const epoch, ceiling = 1700000000000, 1048576
	path := filepath.Join(t.TempDir(), "position.json")
	if err := os.WriteFile(path, []byte(`{"epoch":1700000000000,"ceiling":1048576}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, lost, err := OpenPosition(path, time.Now())
	if err != nil || lost != nil {
		t.Fatalf("OpenPosition: lost %v, error %v", lost, err)
	}
	got := p.Mark()
	proxy := resource.Watermark{Epoch: epoch, Positions: map[string]uint64{"Gateway": 1, "HTTPRoute": ceiling}}
	if got.Epoch != epoch || got.Behind(proxy) || !proxy.Behind(got) {
		t.Errorf("watermark %v must be later than the proxy's %v, in the same epoch", got, proxy)
	}
	for _, d := range routing.Kinds() {
		if at := got.Positions[string(d.Kind)]; at != ceiling+1 {
			t.Errorf("%s starts at %d, want %d", d.Kind, at, ceiling+1)
		}
	}
}
