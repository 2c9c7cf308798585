//go:build component

package standalone_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const passwordHash = "w0mcJylzCn+AfvuGdqkty2+KP48="

func authPolicy(targetField, fields string) string {
	return fmt.Sprintf(`apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: staff}
spec:
  %s: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: admin}]
  %s
`, targetField, fields)
}

func users(line string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: users}, stringData: {.htpasswd: %q}}\n", line)
}

func TestAnInvalidAuthPolicyClosesOnlyItsTargets(t *testing.T) {
	work := t.TempDir()
	dir, state := filepath.Join(work, "manifests"), filepath.Join(work, "state")
	valid := authPolicy("targetRefs", "basic: {secretRef: {name: users}}")
	w := startIn(t, dir, state, map[string]string{
		"all.yaml":    strings.Join([]string{gateway, backend(t, "shop"), route("shop", "shop"), route("admin", "shop")}, "---\n"),
		"users.yaml":  users("ann:{SHA}" + passwordHash),
		"policy.yaml": authPolicy("targetRefs", "basic: {secretRef: {name: users}, relm: a}"),
	})
	closed := func(when string) {
		t.Helper()
		if admin, _ := w.get("admin.example.com"); admin != http.StatusInternalServerError {
			t.Errorf("%s: the target responds with %d, want 500", when, admin)
		}
		w.waitForResponse("shop.example.com", http.StatusOK, "shop")
	}
	closed("a policy that was never valid")

	w.write("policy.yaml", valid)
	w.waitForResponse("admin.example.com", http.StatusUnauthorized, "")
	w.write("users.yaml", users("ann:hunter2"))
	w.waitForResponse("admin.example.com", http.StatusInternalServerError, "")
	w.reportsWithoutSecrets("line 1: the password is not a complete")

	w.write("policy.yaml", authPolicy("targetRefs", "public: true"))
	w.waitForResponse("admin.example.com", http.StatusOK, "shop")
	w.write("policy.yaml", authPolicy("targets", "public: true"))
	w.waitForResponse("admin.example.com", http.StatusInternalServerError, "")
	w.reportsWithoutSecrets("spec.targetRefs: Required value")

	for _, text := range []string{authPolicy("targets", "public: true"), "spec: [\n"} {
		if err := w.Stop(); err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(filepath.Join(state, "last-good-proxy")); err != nil { // the controller must decide
			t.Fatal(err)
		}
		w = startIn(t, dir, state, map[string]string{"policy.yaml": text})
		closed("after a restart")
	}
}

func TestASyntaxErrorInAnAuthPolicyClosesItsTargets(t *testing.T) {
	work := t.TempDir()
	w := startIn(t, filepath.Join(work, "manifests"), filepath.Join(work, "state"), map[string]string{
		"all.yaml":    strings.Join([]string{gateway, backend(t, "shop"), route("shop", "shop"), route("admin", "shop")}, "---\n"),
		"policy.yaml": authPolicy("targetRefs", "clientIP: {allow: [192.0.2.0/24}"),
	})
	if status, _ := w.get("admin.example.com"); status != http.StatusInternalServerError {
		t.Errorf("the target responds with %d, want 500", status)
	}
	w.waitForResponse("shop.example.com", http.StatusOK, "shop")
	w.reportsWithoutSecrets("policy.yaml has a syntax error in document 1")
	w.write("policy.yaml", authPolicy("targetRefs", "clientIP: {allow: [192.0.2.0/24]}"))
	w.waitForResponse("admin.example.com", http.StatusForbidden, "")
}

// reportsWithoutSecrets waits until the policy's status has a message, and checks that no output has a
// password or its hash.
func (w *rig) reportsWithoutSecrets(message string) {
	w.t.Helper()
	run := func(args ...string) string {
		out, _ := exec.CommandContext(w.t.Context(), programs.Path(w.t, "aetherctl"), append(args, "--state-dir", w.State.Root())...).CombinedOutput()
		return string(out)
	}
	var status string
	wait.For(w.t, "the status explains the failure", func() error {
		status = run("status", "authpolicies", "-o", "json")
		return wait.Expect(strings.Contains(status, message), "got %s", status)
	})
	all := status + run("status") + run("get", "resources", "-o", "json") + w.Dump()
	if strings.Contains(all, "hunter2") || strings.Contains(all, passwordHash) {
		w.t.Errorf("a secret is visible:\n%s", all)
	}
}
