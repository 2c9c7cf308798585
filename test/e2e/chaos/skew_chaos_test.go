//go:build cluster

package chaos_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

// skewed returns the installed release with a controller of the next wire version.
func (r *rig) skewed() release.Release {
	rel := r.releaseWith(*r.installed)
	rel.Programs = filepath.Join(rel.Root, ".build/chaos/skewed")
	return rel
}

// buildSkewed builds the controller with a replaced source file, and loads its image.
func (r *rig) buildSkewed() {
	rel := r.skewed()
	original := filepath.Join(rel.Root, "internal/discovery/discovery.go")
	source, err := os.ReadFile(original)
	must.NoError(r, err)
	declaration := func(version int) string { return fmt.Sprintf("const WireVersion = %d\n", version) }
	changed := strings.Replace(string(source), declaration(discovery.WireVersion), declaration(discovery.WireVersion+1), 1)
	if changed == string(source) {
		r.Fatalf("%s does not declare %q", original, declaration(discovery.WireVersion))
	}
	replacement, overlay := filepath.Join(r.TempDir(), "discovery.go"), filepath.Join(r.TempDir(), "overlay.json")
	text, err := json.Marshal(map[string]map[string]string{"Replace": {original: replacement}})
	must.NoError(r, errors.Join(err, os.WriteFile(replacement, []byte(changed), 0o600), os.WriteFile(overlay, text, 0o600)))

	must.NoError(r, errors.Join(os.RemoveAll(rel.Programs), os.CopyFS(rel.Programs, os.DirFS(r.current.Programs))))
	cmd := exec.CommandContext(r.Context(), "go", "build", "-C", rel.Root, "-overlay", overlay, "-o", rel.Programs+"/", "./cmd/aether-controller")
	if out, err := cmd.CombinedOutput(); err != nil {
		r.Fatalf("build the controller: %v\n%s", err, out)
	}
	must.NoError(r, rel.Load(r.Context()))
}

// skew upgrades only the controller to another wire version, and rolls the release back. The clients must
// report the mismatch. The skew lasts for a whole SVID lifetime, so traffic
// fails unless the certificates are still renewed.
func (r *rig) skew() {
	rel, installed := r.skewed(), r.installed
	r.installed = nil // if the rollback is not reached, the next scenario installs again
	must.NoError(r, rel.Install(r.Context(), release.Name, filepath.Join(rel.Root, "charts/aether")))
	r.waitForClients(`"state":"Degraded","reason":"` + health.WireVersionMismatch + `"`)
	r.hold(installed.svidTTL)
	_, err := rel.Helm(r.Context(), "rollback", release.Name, "--wait", "--timeout="+release.Timeout.String())
	must.NoError(r, err)
	r.installed = installed
}
