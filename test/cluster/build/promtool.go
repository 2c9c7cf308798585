package build

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// promtoolVersion is the Prometheus release in Debian 12. The conda-forge package lacks promtool.
const promtoolVersion = "2.42.0"

// Promtool returns the path of Prometheus's promtool, or the value of AETHER_PROMTOOL if it is set. The
// first call extracts it from the Debian package into the cache. That needs no root and installs nothing.
func Promtool(ctx context.Context, out io.Writer) (string, error) {
	if path := os.Getenv("AETHER_PROMTOOL"); path != "" {
		return path, nil
	}
	dir, err := debianPackage{name: "prometheus", version: promtoolVersion, programs: []string{"promtool"}}.extract(ctx, out)
	if err != nil {
		return "", fmt.Errorf("get promtool (outside Debian 12, set AETHER_PROMTOOL to its path): %w", err)
	}
	return filepath.Join(dir, "promtool"), nil
}
