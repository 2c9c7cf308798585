//go:build component

package standalone_test

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/wait"
)

func startShop(t *testing.T) *rig {
	t.Helper()
	w := start(t, map[string]string{"gateway.yaml": gateway, "backend.yaml": backend(t, "shop"), "route.yaml": route("shop", "shop")})
	w.waitForResponse("shop.example.com", http.StatusOK, "shop")
	return w
}

// freeze suspends a process until the test ends, and returns its PID.
func (w *rig) freeze(name string) int {
	w.t.Helper()
	pid, err := w.Signal(name, syscall.SIGSTOP)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _, _ = w.Signal(name, syscall.SIGCONT) })
	return pid
}

// waitForExit has a long timeout, because a restart is delayed on purpose.
func (w *rig) waitForExit(exited func() bool) {
	w.t.Helper()
	wait.Until(w.t, "Envoy exits", exited, wait.Timeout(3*time.Minute))
}

func TestOnlyFrozenEnvoyIsRestarted(t *testing.T) {
	t.Parallel()
	frozen, healthy := startShop(t), startShop(t)
	survivor, err := healthy.PID("envoy")
	if err != nil {
		t.Fatal(err)
	}
	healthy.freeze("controller")
	healthy.freeze("proxy")

	pid := frozen.freeze("envoy")
	wait.Contains(frozen.t, health.EnvoyUnresponsive, func() string { return frozen.aetherctl("get", "proxies", "-o", "json") })
	frozen.waitForExit(func() bool { return !instance.Alive(pid) })
	frozen.waitForResponse("shop.example.com", http.StatusOK, "shop")
	if want := fmt.Sprintf("Envoy (pid %d) has stopped answering", pid); !strings.Contains(frozen.Output(), want) {
		t.Errorf("the output does not contain %q", want)
	}
	if code, body := healthy.get("shop.example.com"); code != http.StatusOK || !instance.Alive(survivor) {
		t.Errorf("Envoy did not outlast its frozen proxy and controller: %d %s", code, body)
	}
}
