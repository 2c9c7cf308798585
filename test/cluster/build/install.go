package build

import (
	"context"
	"io"
	"path/filepath"
)

// Registry returns the path of Debian's image registry, which it extracts into the cache on first use.
func Registry(ctx context.Context, out io.Writer) (string, error) {
	const name = "docker-registry"
	dir, err := debianPackage{name: name, version: "2.8.2", programs: []string{name}}.extract(ctx, out)
	return filepath.Join(dir, name), err
}

// Prometheus returns the path of a Prometheus server. It needs micromamba, because Debian 12 builds
// Prometheus without Kubernetes discovery.
func Prometheus(ctx context.Context, out io.Writer) (string, error) {
	return condaPrometheus.program(ctx, "prometheus", out)
}

// OldestHelm returns the path of the oldest supported Helm. It needs micromamba.
func OldestHelm(ctx context.Context, out io.Writer) (string, error) {
	return condaOldestHelm.program(ctx, "helm", out)
}

// Valkey returns the path of a Valkey server. It needs micromamba.
func Valkey(ctx context.Context, out io.Writer) (string, error) {
	return condaValkey.program(ctx, "valkey-server", out)
}
