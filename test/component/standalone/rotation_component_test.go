//go:build component

package standalone_test

import (
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/wait"
)

func TestCARotationLosesNoRequests(t *testing.T) {
	w := start(t, map[string]string{"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")})
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	status := func() (s rotation.Status) {
		if err := json.Unmarshal([]byte(w.aetherctl("ca", "status", "-o", "json")), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	stop := w.startTraffic("one.example.com")
	for _, flag := range []string{"--wait", "--now"} {
		before := status()
		w.aetherctl("ca", "rotate", flag)
		after := status()
		if after.KeyID == before.KeyID || len(after.Roots) != 1 || flag == "--wait" && len(after.Cuts) > 0 {
			t.Errorf("ca rotate %s: status %+v", flag, after)
		}
		wait.For(w.t, "the proxy and its trust bundle use only the new CA", func() error {
			text, _ := os.ReadFile(w.State.TrustBundle())
			bundle, _ := svid.ParseBundle(text)
			proxies := w.aetherctl("get", "proxies", "-o", "json")
			return wait.Expect(slices.Equal(bundle.Fingerprints(), after.Roots) && strings.Contains(proxies, after.KeyID), "got %s", proxies)
		})
	}
	before := status()
	w.killAndAwaitRestart("controller")
	w.write("two.yaml", route("two", "a"))
	w.waitForResponse("two.example.com", http.StatusOK, "a")
	if after := status(); after.CA != before.CA || after.Step != before.Step {
		t.Errorf("the restart changed the CA from %+v to %+v", before, after)
	}
	if bad := stop(); len(bad) > 0 {
		t.Errorf("%d requests failed: %v", len(bad), bad[:min(len(bad), 5)])
	}
}
