package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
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
	cached, onPath := filepath.Join(cache, "envoy", "1.0.0", "envoy"), filepath.Join(bin, "envoy")
	for _, path := range []string{cached, onPath} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin)
	for name, c := range map[string]struct{ flag, variable, version, want string }{
		"flag before environment":  {"/flag", "/variable", "1.0.0", "/flag"},
		"environment before cache": {"", "/variable", "1.0.0", "/variable"},
		"cache before PATH":        {"", "", "1.0.0", cached},
		"version not in the cache": {"", "", "2.0.0", onPath},
	} {
		env := Environment{Cache: cache, Envoy: c.variable, EnvoyVersion: c.version}
		if got, err := env.findEnvoy(c.flag); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
	t.Setenv("PATH", "")
	if _, err := (Environment{}).findEnvoy(""); err == nil || !strings.Contains(err.Error(), "--envoy") {
		t.Errorf("without any Envoy: got %v, want an error that mentions --envoy", err)
	}
}
