package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"aether.io/aether/internal/process/statedir"
)

// Environment holds the settings that come from environment variables and from the build. Any
// field may be empty.
type Environment struct {
	StateHome    string // base of the default state directories
	Cache        string // directory that "make envoy" downloads into
	Envoy        string // Envoy binary to use when --envoy is not set
	EnvoyVersion string // Envoy version to look for in Cache
}

// stateDir returns the explicit state directory if there is one, or else the default for the
// manifest directory.
func (e Environment) stateDir(explicit, manifests string) (statedir.Dir, error) {
	if explicit != "" {
		return statedir.Of(explicit)
	}
	base, err := e.stateBase()
	if err != nil {
		return statedir.Dir{}, err
	}
	return statedir.For(base, manifests)
}

func (e Environment) stateBase() (string, error) {
	if e.StateHome == "" {
		return "", errors.New("no default state directory: set HOME or XDG_STATE_HOME, or pass --state-dir")
	}
	return e.StateHome, nil
}

// findEnvoy returns the Envoy binary to run. It tries the explicit path, the environment, the build
// cache and PATH, in that order.
func (e Environment) findEnvoy(explicit string) (string, error) {
	if path := cmp.Or(explicit, e.Envoy); path != "" {
		return path, nil
	}
	hint := `; build aetherctl with "make build" to use the cached Envoy`
	if e.EnvoyVersion != "" {
		cached := filepath.Join(e.Cache, "envoy", e.EnvoyVersion, "envoy")
		if _, err := os.Stat(cached); err == nil {
			return cached, nil
		}
		hint = " or at " + cached + `; run "make envoy" as the same user and with the same AETHER_CACHE`
	}
	path, err := exec.LookPath("envoy")
	if err != nil {
		return "", fmt.Errorf("no Envoy binary found on PATH%s, or pass --envoy", hint)
	}
	return path, nil
}
