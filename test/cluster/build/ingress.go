package build

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
)

const (
	// TraefikVersion is the release of Traefik that benchmarks compare with.
	TraefikVersion = "3.7.1"

	condaTraefik condaPackages = "traefik=" + TraefikVersion

	// pebbleVersion is the Pebble release in Debian 12.
	pebbleVersion = "2.4.0"
)

// Traefik returns the path of Traefik. The first call installs it into the cache, which needs micromamba.
func Traefik(ctx context.Context, out io.Writer) (string, error) {
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	if err := condaTraefik.install(ctx, cache, out); err != nil {
		return "", err
	}
	return condaTraefik.find(cache, "traefik")
}

// Pebble returns the paths of the ACME test server Pebble and of its DNS server, pebble-challtestsrv. The first
// call extracts them from the Debian package into the cache.
func Pebble(ctx context.Context, out io.Writer) (server, dns string, err error) {
	p := debianPackage{name: "pebble", version: pebbleVersion, programs: []string{"pebble", "pebble-challtestsrv"}}
	dir, err := p.extract(ctx, out)
	if err != nil {
		return "", "", fmt.Errorf("get Pebble: %w", err)
	}
	return filepath.Join(dir, p.programs[0]), filepath.Join(dir, p.programs[1]), nil
}
