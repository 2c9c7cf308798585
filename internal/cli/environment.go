package cli

import (
	"cmp"
	"fmt"
	"os/exec"
	"runtime"

	"aether.io/aether/internal/cli/envoycache"
)

// Environment holds the settings that come from environment variables and from the build. Any
// field may be empty.
type Environment struct {
	StateHome string // base of the default state directories
	Cache     string // directory that "aetherctl envoy fetch" downloads into
	Envoy     string // Envoy binary to use when --envoy is not set
	OS        string // operating system; defaults to runtime.GOOS
}

// checkStandalone returns an error if the operating system cannot run standalone mode.
func (e Environment) checkStandalone() error {
	if goos := cmp.Or(e.OS, runtime.GOOS); goos != "linux" {
		return fmt.Errorf("standalone mode needs Linux: use a Linux container, a virtual machine or WSL 2; on %s, aetherctl can analyze manifests and inspect clusters", goos)
	}
	return nil
}

// findEnvoy returns the Envoy binary to run. It tries the explicit path, the environment, the
// cache and PATH, in that order.
func (e Environment) findEnvoy(explicit string) (string, error) {
	if path := cmp.Or(explicit, e.Envoy); path != "" {
		return path, nil
	}
	searched := "on PATH"
	if e.Cache != "" {
		cached, installed := envoycache.Find(e.Cache)
		if installed {
			return cached, nil
		}
		searched += " or at " + cached
	}
	path, err := exec.LookPath("envoy")
	if err != nil {
		return "", fmt.Errorf(`no Envoy binary found %s: run "aetherctl envoy fetch", or pass --envoy`, searched)
	}
	return path, nil
}
