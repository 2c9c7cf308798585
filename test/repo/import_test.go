package repo_test

import (
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/framework/programs"
)

// This file enforces the import rules in docs/architecture/overview.md. Test files are exempt.

const module = "aether.io/aether/"

// Each test changes to this directory itself. Go's test cache would miss a change in TestMain, and watch the wrong files.
const repository = "../.."

// layers lists the top-level folders. A folder imports only itself and the folders before it.
var layers = []string{
	"api", "charts",
	"internal/model", "internal/envoy", "internal/routing", "internal/diagnose", "internal/migrate",
	"internal/process", "internal/kube", "internal/identity", "internal/source", "internal/discovery",
	"internal/proxy", "internal/controller", "internal/mesh", "internal/cli",
	"cmd", "internal/packaging", "test", "tools",
}

// pure folders must not import impure packages. The linter also denies them the clock.
var (
	pure   = []string{"internal/model", "internal/envoy", "internal/routing", "internal/diagnose", "internal/migrate"}
	impure = []string{
		"log", "os", "net/http", "syscall", "golang.org/x/sys", "google.golang.org/grpc", "k8s.io/client-go", "k8s.io/klog",
		"github.com/prometheus/client_golang", "go.opentelemetry.io/otel", "go.opentelemetry.io/contrib",
	}
)

// components are stateful and do not import each other. Wiring code connects them.
var components = []string{
	"internal/source", "internal/discovery/cache", "internal/discovery/server", "internal/discovery/client",
	"internal/identity/ca", "internal/identity/attest", "internal/proxy/xds", "internal/proxy/exporthealth",
	"internal/controller/pipeline", "internal/controller/status", "internal/controller/provision", "internal/controller/webhook",
	"internal/controller/projection", "internal/controller/proxypod", "internal/controller/seed", "internal/controller/ownership",
}

var vagueNames = []string{"common", "helper", "helpers", "manager", "misc", "shared", "types", "util", "utils"}

// checkPackage validates the location and name of a package, given relative to the module.
func checkPackage(pkg string) error {
	switch {
	case folderOf(pkg, layers) < 0:
		return fmt.Errorf("%s is in no known folder", pkg)
	case slices.Contains(vagueNames, path.Base(pkg)):
		return fmt.Errorf("%s has a vague name", pkg)
	}
	return nil
}

// checkImport returns the rule that an import breaks, or "".
func checkImport(pkg, importPath string) string {
	other, ours := strings.CutPrefix(importPath, module)
	from, to := folderOf(pkg, components), folderOf(other, components)
	switch {
	case !ours && folderOf(pkg, pure) >= 0 && folderOf(other, impure) >= 0:
		return "a pure package uses no I/O or logger"
	case strings.HasPrefix(pkg, "internal/cli/") && within(other, "github.com/spf13"):
		return "only the root of internal/cli defines commands and flags"
	case !ours:
		return ""
	case folderOf(other, layers) > folderOf(pkg, layers):
		return "a folder imports only earlier folders"
	case within(pkg, "internal/controller") && within(other, "internal/proxy"):
		return "the controller never imports the proxy"
	case within(pkg, "internal/process") && folderOf(other, pure) >= 0 && !within(other, "internal/model"):
		return "process imports only model"
	case within(pkg, "internal/source") && within(other, "internal/diagnose"):
		return "source never imports diagnose"
	case within(other, "internal/migrate") && !within(pkg, "internal/migrate") && folderOf(pkg, layers) < folderOf("internal/cli", layers):
		return "only aetherctl converts"
	case from >= 0 && to >= 0 && from != to:
		return "components meet only in wiring code"
	case path.Dir(other) == "internal/routing/route" && pkg != "internal/routing":
		return "only the kind list imports a route kind"
	case path.Dir(other) == "internal/routing/routepolicy" && pkg != "internal/routing":
		return "only the kind list imports a policy kind"
	}
	return ""
}

func within(pkg, folder string) bool { return pkg == folder || strings.HasPrefix(pkg, folder+"/") }

func folderOf(pkg string, folders []string) int {
	return slices.IndexFunc(folders, func(folder string) bool { return within(pkg, folder) })
}

func goList(t *testing.T, args ...string) []string {
	t.Helper()
	programs.Track(t, ".")
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) < 10 {
		t.Fatalf("go list %v returned %d packages: %v", args, len(lines), err)
	}
	return lines
}

func TestImportsFollowTheRules(t *testing.T) {
	t.Chdir(repository)
	for _, line := range goList(t, "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...") {
		fields := strings.Fields(line)
		pkg, belowRoot := strings.CutPrefix(fields[0], module)
		if !belowRoot {
			continue
		}
		if err := checkPackage(pkg); err != nil {
			t.Error(err)
		}
		for _, imported := range fields[1:] {
			if rule := checkImport(pkg, imported); rule != "" {
				t.Errorf("%s imports %s, but %s", pkg, imported, rule)
			}
		}
	}
}

func TestDataPlaneLinksNoKubernetesClient(t *testing.T) {
	t.Chdir(repository)
	isClient := func(pkg string) bool { return within(pkg, "k8s.io/client-go") }
	for _, program := range []string{"aether-proxy", "aether-agent", "aether-cni"} {
		if deps := goList(t, "-deps", "./cmd/"+program); slices.ContainsFunc(deps, isClient) {
			t.Errorf("%s links %s", program, deps[slices.IndexFunc(deps, isClient)])
		}
	}
	if !slices.ContainsFunc(goList(t, "-deps", "./cmd/aether-controller"), isClient) {
		t.Error("the check does not detect the controller's Kubernetes client")
	}
}

func TestOnlyTheProxyLinksTheFirewall(t *testing.T) {
	t.Chdir(repository)
	if slices.Contains(goList(t, "-deps", "./cmd/aether-agent", "./cmd/aether-controller", "./cmd/aetherctl"), module+"internal/proxy/waf") {
		t.Error("the agent, the controller or aetherctl links the firewall")
	}
}

func TestImportRulesDetectViolations(t *testing.T) {
	for pkg, imported := range map[string]string{
		"api/config/v1":              module + "internal/model/object",
		"internal/routing":           "log/slog",
		"internal/envoy/route":       "k8s.io/client-go/kubernetes",
		"internal/model/scope":       module + "internal/process/journal",
		"internal/cli":               module + "test/framework/echo",
		"internal/cli/instance":      "github.com/spf13/cobra",
		"internal/routing/ingress":   module + "internal/diagnose/analyze",
		"internal/process/otlpflag":  module + "internal/envoy/check",
		"internal/source/file":       module + "internal/diagnose/analyze",
		"internal/mesh/agent":        module + "internal/migrate/istio",
		"internal/diagnose/trace":    "os",
		"internal/controller":        module + "internal/proxy/xds",
		"internal/controller/status": module + "internal/discovery/cache",
		"internal/source/kube":       module + "internal/routing/route/grpcroute",
	} {
		if checkImport(pkg, imported) == "" {
			t.Errorf("%s may import %s", pkg, imported)
		}
	}
	for _, pkg := range []string{"internal/extra", "internal/process/util"} {
		if checkPackage(pkg) == nil {
			t.Errorf("%s is allowed", pkg)
		}
	}
}
