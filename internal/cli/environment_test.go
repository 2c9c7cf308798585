package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/envoycache"
	"aether.io/aether/internal/cli/instance"
)

// isolatedEnvironment returns an environment with no standalone instance and no default cluster.
func isolatedEnvironment(t *testing.T) Environment {
	t.Helper()
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "missing"))
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	return Environment{StateHome: t.TempDir()}
}

func TestFindEnvoyPrecedence(t *testing.T) {
	cache, bin := t.TempDir(), t.TempDir()
	cached, onPath := filepath.Join(cache, "envoy", envoycache.Version, "envoy"), filepath.Join(bin, "envoy")
	for _, path := range []string{cached, onPath} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin)
	for name, c := range map[string]struct{ flag, variable, cache, want string }{
		"flag before environment":  {"/flag", "/variable", cache, "/flag"},
		"environment before cache": {"", "/variable", cache, "/variable"},
		"cache before PATH":        {"", "", cache, cached},
		"version not in the cache": {"", "", t.TempDir(), onPath},
	} {
		env := Environment{Cache: c.cache, Envoy: c.variable}
		if got, err := env.findEnvoy(c.flag); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
	t.Setenv("PATH", "")
	if _, err := (Environment{}).findEnvoy(""); err == nil || !strings.Contains(err.Error(), `"aetherctl envoy fetch", or pass --envoy`) {
		t.Errorf("without any Envoy: got %v, want an error that names both fixes", err)
	}
}

func TestCommandsExplainTheirRequirements(t *testing.T) {
	for name, c := range map[string]struct{ goos, args, want string }{
		"standalone on macOS":       {"darwin", "standalone .", "standalone mode needs Linux"},
		"standalone on Windows":     {"windows", "standalone .", "standalone mode needs Linux"},
		"Envoy on macOS":            {"darwin", "envoy fetch", "standalone mode needs Linux"},
		"local instance on Windows": {"windows", "status --dir .", "standalone mode needs Linux"},
		"default target on Windows": {"windows", "status", instance.ErrNoCluster.Error()},
		"no cache directory":        {"linux", "envoy fetch", "set HOME or AETHER_CACHE"},
		"index without a scheme":    {"linux", "envoy fetch --index-url simple", "--index-url must be"},
	} {
		t.Run(name, func(t *testing.T) {
			isolatedEnvironment(t)
			cmd := NewCommand(Environment{OS: c.goos})
			cmd.SetArgs(strings.Fields(c.args))
			if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
