//go:build cluster

package upgrade_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/wait"
)

// caStatus is the output of "aetherctl ca status".
type caStatus struct {
	Step, KeyID, ServerKeyID string
	Roots                    []string
	Cuts                     []json.RawMessage // steps that ended without waiting for every client
}

func (c testCluster) caStatus(r release.Release) (status caStatus) {
	c.t.Helper()
	must.NoError(c.t, json.Unmarshal([]byte(pods.In(c.t, r, release.Namespace).Aetherctl("ca", "status", "--output=json")), &status))
	return status
}

// rotateCA replaces the CA with the release's aetherctl, and returns the status once the old CA is retired.
func (c testCluster) rotateCA() caStatus {
	c.t.Helper()
	bundle := func() string {
		return c.kubectl("get", system, "configmap/coxswain-discovery-trust", `--output=jsonpath={.data.ca\.crt}`)
	}
	before, oldRoot := c.caStatus(c.released), bundle()
	ctx, cancel := context.WithTimeout(c.t.Context(), waitTimeout)
	defer cancel()
	if out, err := pods.In(c.t, c.released, release.Namespace).AetherctlCommand(ctx, "ca", "rotate", "--wait").CombinedOutput(); err != nil {
		c.t.Fatalf("aetherctl ca rotate: %v\n%s", err, out)
	}
	var after caStatus
	c.await("only the new root is trusted", func() error {
		after = c.caStatus(c.released)
		return wait.Expect(after.Step == "idle" && len(after.Roots) == 1 && !strings.Contains(bundle(), oldRoot), "the status is %+v", after)
	})
	if after.KeyID == before.KeyID || slices.Equal(after.Roots, before.Roots) || len(after.Cuts) > 0 {
		c.t.Fatalf("the rotation led from %+v to %+v, want another CA and no step cut short", before, after)
	}
	return after
}
