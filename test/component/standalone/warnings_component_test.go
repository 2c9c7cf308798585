//go:build component

package standalone_test

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

func TestUnsupportedConfigurationFailsTheStatusCheck(t *testing.T) {
	policy := func(route string) string {
		return "{apiVersion: example.com/v1, kind: LoginPolicy, metadata: {name: staff}, spec: {targetRef: {kind: HTTPRoute, name: " + route + "}}}"
	}
	w := start(t, map[string]string{
		"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "policy.yaml": policy("one"),
		"Chart.yaml": "apiVersion: v2\nname: shop\n", "operations.yaml": "- op: remove\n",
	})
	check := func(passes bool, want string, args ...string) {
		t.Helper()
		wait.For(w.t, "status --check shows "+want, func() error {
			out, err := exec.Command(programs.Path(t, "aetherctl"), append([]string{"status", "--check", "--state-dir", w.State.Root()}, args...)...).CombinedOutput()
			return wait.Expect((err == nil) == passes && strings.Contains(string(out), want), "got %s", out)
		})
	}
	printed := func(want string) {
		t.Helper()
		wait.Contains(w.t, want, w.Output)
	}
	check(true, "LoginPolicy is not a supported kind")

	const warning = "LoginPolicy/default/staff: spec.targetRef: has no effect on HTTPRoute/default/one"
	w.write("route.yaml", route("one", "a"))
	printed(warning)
	check(false, warning)
	check(false, warning, "httproute", "one")
	check(false, `"code": "AET0009"`, "-o", "json")

	w.write("policy.yaml", policy("other"))
	printed("warning resolved")
	check(true, "HTTPRoute/default/one")

	w.write("two.yaml", strings.Replace(route("two", "a"), "  rules:", "  useDefaultGateways: All\n  rules:", 1))
	check(false, "spec.useDefaultGateways: is in the Gateway API's experimental channel")
	w.waitForResponse("two.example.com", http.StatusOK, "a")
}
