package build

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"runtime"
)

// debianPackage selects programs from /usr/bin of a Debian 12 package.
type debianPackage struct {
	name     string // a regular expression; the last match in version order is used
	version  string // a prefix
	programs []string
}

// extract returns the directory of the programs. The first call extracts them into the cache. That needs no root
// and installs nothing.
func (p debianPackage) extract(ctx context.Context, out io.Writer) (string, error) {
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "debian", p.programs[0]+"-"+p.version+"-"+runtime.GOARCH)
	return dir, populate(dir, func() error {
		fmt.Fprintf(out, "extracting %s %s from the Debian package\n", p.programs[0], p.version)
		return p.unpack(ctx, dir, `for program; do mv "root/usr/bin/$program" ..; done`, p.programs...)
	})
}

// unpack extracts the package into "root" in a temporary subdirectory of dir. It then runs the shell commands keep
// in that subdirectory, with args. They move the required files to "..".
func (p debianPackage) unpack(ctx context.Context, dir, keep string, args ...string) error {
	// The version pattern accepts Debian's security updates, which replace the earlier package.
	script := `mkdir -p "$1/apt/lists/partial" && cd "$1/apt"
		options=(-qq -o Dir::Cache="$PWD" -o Dir::State::lists="$PWD/lists" -o Debug::NoLocking=true)
		apt-get "${options[@]}" update
		name=$(apt-cache "${options[@]}" pkgnames | grep -Ex "$2" | sort -V | tail -1)
		apt-get "${options[@]}" download "${name:?no package matches}=$3*"
		dpkg-deb --extract "$name"_*.deb root
		shift 3
		` + keep + `
		cd .. && rm -r apt`
	args = append([]string{"-ec", script, "bash", dir, p.name, p.version}, args...)
	if text, err := exec.CommandContext(ctx, "bash", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("extract %s %s from Debian 12: %w\n%s", p.name, p.version, err, text)
	}
	return nil
}
