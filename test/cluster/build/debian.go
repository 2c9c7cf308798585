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
	name, version string
	programs      []string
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
		// The version pattern accepts Debian's security updates, which replace the earlier package.
		const script = `mkdir -p "$1/apt/lists/partial" && cd "$1/apt"
			apt=(apt-get -qq -o Dir::Cache="$PWD" -o Dir::State::lists="$PWD/lists" -o Debug::NoLocking=true)
			"${apt[@]}" update
			"${apt[@]}" download "$2=$3*"
			dpkg-deb --extract "$2"_*.deb root
			for program in "${@:4}"; do mv "root/usr/bin/$program" ..; done
			cd .. && rm -r apt`
		args := append([]string{"-ec", script, "bash", dir, p.name, p.version}, p.programs...)
		if text, err := exec.CommandContext(ctx, "bash", args...).CombinedOutput(); err != nil {
			return fmt.Errorf("extract %s %s from Debian 12: %w\n%s", p.name, p.version, err, text)
		}
		return nil
	})
}
