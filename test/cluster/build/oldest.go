package build

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// WithOldestServer returns k with the API server of the oldest supported Kubernetes release, which it
// installs from conda-forge on first use. That release has no source build, so it needs micromamba.
func (k Kubernetes) WithOldestServer(ctx context.Context, cache string, out io.Writer) (_ Kubernetes, err error) {
	if _, err := exec.LookPath("micromamba"); err != nil && !populated(condaOldestServer.prefix(cache)) {
		return Kubernetes{}, fmt.Errorf("install Kubernetes %s from conda-forge: %w", condaOldestVersion, err)
	}
	if err := condaOldestServer.install(ctx, cache, out); err != nil {
		return Kubernetes{}, err
	}
	k.Version = condaOldestVersion
	k.apiServer, err = condaOldestServer.find(cache, apiServerName)
	return k, err
}

// GatewayAPI returns the files of the CRDs in one channel of a Gateway API release, such as v1.2.1.
// It downloads the release into Go's module cache.
func GatewayAPI(ctx context.Context, release, channel string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", "sigs.k8s.io/gateway-api@"+release)
	cmd.Dir = os.TempDir() // outside the module, so that go.sum stays unchanged
	cmd.Env = append(cmd.Environ(), "GOTOOLCHAIN=local")
	text, err := cmd.Output()
	var module struct{ Dir, Zip, Error string }
	err = errors.Join(err, json.Unmarshal(text, &module))
	// Go verifies and extracts a module that needs a newer Go to compile, but does not print its directory.
	if cache, _, found := strings.Cut(module.Zip, "/cache/download/"); found && strings.Contains(module.Error, "requires go >=") {
		module.Dir = filepath.Join(cache, "sigs.k8s.io/gateway-api@"+release)
		_, err = os.Stat(module.Dir)
	}
	if err != nil {
		return nil, fmt.Errorf("download Gateway API %s: %w\n%s", release, err, text)
	}
	// The pattern excludes the admission policy (vap_safeupgrades).
	return filepath.Glob(filepath.Join(module.Dir, "config/crd", channel, "gateway.*.io_[^v]*.yaml"))
}
