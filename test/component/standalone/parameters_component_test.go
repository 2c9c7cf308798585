//go:build component

package standalone_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// withParameters is the gateway manifest with a reference to the GatewayParameters "own".
var withParameters = strings.Replace(gateway, "gatewayClassName: coxswain\n",
	"gatewayClassName: coxswain\n  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}\n", 1)

const dedicated = `apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec: {mode: Dedicated}
`

// waitForGatewayStatus waits until the Gateway's status contains all the strings.
func (w *rig) waitForGatewayStatus(words ...string) {
	w.t.Helper()
	wait.For(w.t, "the Gateway's status contains "+strings.Join(words, ", "), func() error {
		out := w.aetherctl("status", "gateway", "web")
		for _, s := range words {
			if !strings.Contains(out, s) {
				return errors.New(out)
			}
		}
		return nil
	})
}

func TestGatewayKeepsLastGoodParameters(t *testing.T) {
	work := t.TempDir()
	dir, state := filepath.Join(work, "manifests"), filepath.Join(work, "state")
	w := startIn(t, dir, state, map[string]string{"gateway.yaml": withParameters, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")})
	w.waitForGatewayStatus("InvalidParameters", "GatewayParameters default/own does not exist")
	if strings.Contains(w.aetherctl("get", "resources"), "default/web/8080") {
		t.Error("a Gateway whose parameters never existed is served with defaults")
	}

	w.write("own.yaml", dedicated)
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	w.waitForGatewayStatus("mode Dedicated has no effect")

	stop := w.load("one.example.com")
	if err := os.Remove(filepath.Join(dir, "own.yaml")); err != nil {
		t.Fatal(err)
	}
	w.waitForGatewayStatus("InvalidParameters", "still served with its last known good parameters")
	w.killAndAwaitRestart("controller")
	w.write("late.yaml", route("late", "a"))
	w.waitForResponse("late.example.com", http.StatusOK, "a")
	for code, n := range stop() {
		if code != http.StatusOK {
			t.Errorf("%d responses had status %d", n, code)
		}
	}
	if err := w.Stop(); err != nil {
		t.Fatal(err)
	}
	w = startIn(t, dir, state, nil)
	w.waitForResponse("late.example.com", http.StatusOK, "a")
	w.waitForGatewayStatus("InvalidParameters", "still served with its last known good parameters")
}
