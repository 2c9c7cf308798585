package build

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// The pinned conda-forge packages. kubernetes-server depends on kubernetes-node of the same version.
const (
	condaKubernetesVersion = "1.34.3"
	condaOldestVersion     = "1.30.3"

	condaKubernetes   condaPackages = "kubernetes-server=" + condaKubernetesVersion + " kubernetes-client=" + condaKubernetesVersion
	condaOldestServer condaPackages = "kubernetes-server=" + condaOldestVersion
	condaHelm         condaPackages = "kubernetes-helm=4.2.0"
	condaOldestHelm   condaPackages = "kubernetes-helm=3.14.4"
	condaPrometheus   condaPackages = "prometheus=2.34.0"
	condaCoreDNS      condaPackages = "coredns=1.8.4"
	condaValkey       condaPackages = "valkey-server=9.1.0"
)

// condaPackages is a space-separated list of conda-forge packages that are installed together.
type condaPackages string

// enabled reports whether to use the packages instead of a source build. That needs micromamba.
// AETHER_KUBERNETES=source, which make sets from KUBERNETES, forces the source build.
func (p condaPackages) enabled() bool {
	if p == "" || os.Getenv("AETHER_KUBERNETES") == "source" {
		return false
	}
	_, err := exec.LookPath("micromamba")
	return err == nil
}

func (p condaPackages) prefix(cache string) string {
	first, _, _ := strings.Cut(string(p), " ")
	return filepath.Join(cache, "conda", strings.ReplaceAll(first, "=", "-")+"-"+runtime.GOARCH)
}

// find returns the path of an installed binary, or ErrNotBuilt.
func (p condaPackages) find(cache, name string) (string, error) {
	if !populated(p.prefix(cache)) {
		return "", fmt.Errorf("%s: %w", name, ErrNotBuilt)
	}
	return filepath.Join(p.prefix(cache), "bin", name), nil
}

// install installs the packages unless they are already in the cache.
func (p condaPackages) install(ctx context.Context, cache string, out io.Writer) error {
	return populate(p.prefix(cache), func() error {
		fmt.Fprintf(out, "installing %s from conda-forge\n", p)
		args := []string{"create", "--yes", "--quiet", "--prefix", p.prefix(cache), "--override-channels", "--channel", "conda-forge"}
		text, err := exec.CommandContext(ctx, "micromamba", append(args, strings.Fields(string(p))...)...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("install %s (run make with KUBERNETES=source to build from source instead): %w\n%s", p, err, text)
		}
		return nil
	})
}

// program installs the packages, and returns the path of a binary.
func (p condaPackages) program(ctx context.Context, name string, out io.Writer) (string, error) {
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	if err := p.install(ctx, cache, out); err != nil {
		return "", err
	}
	return p.find(cache, name)
}
