package build

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// promtoolVersion is the Prometheus release in Debian 12. The conda-forge package lacks promtool.
const promtoolVersion = "2.42.0"

// Promtool returns the path of Prometheus's promtool, or the value of AETHER_PROMTOOL if it is set. The
// first call extracts it from the Debian package into the cache. That needs no root and installs nothing.
func Promtool(ctx context.Context, out io.Writer) (string, error) {
	if path := os.Getenv("AETHER_PROMTOOL"); path != "" {
		return path, nil
	}
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "debian", "promtool-"+promtoolVersion+"-"+runtime.GOARCH)
	return filepath.Join(dir, "promtool"), populate(dir, func() error {
		fmt.Fprintf(out, "extracting promtool %s from the Debian package\n", promtoolVersion)
		// The version pattern accepts Debian's security updates, which replace the earlier package.
		const script = `mkdir -p "$1/apt/lists/partial" && cd "$1/apt"
			apt=(apt-get -qq -o Dir::Cache="$PWD" -o Dir::State::lists="$PWD/lists" -o Debug::NoLocking=true)
			"${apt[@]}" update
			"${apt[@]}" download "prometheus=$2*"
			dpkg-deb --extract prometheus_*.deb root
			mv root/usr/bin/promtool .. && cd .. && rm -r apt`
		if text, err := exec.CommandContext(ctx, "bash", "-ec", script, "bash", dir, promtoolVersion).CombinedOutput(); err != nil {
			return fmt.Errorf("get promtool %s from Debian 12 (elsewhere, set AETHER_PROMTOOL to its path): %w\n%s", promtoolVersion, err, text)
		}
		return nil
	})
}
