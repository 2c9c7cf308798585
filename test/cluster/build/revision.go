package build

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// Released is the commit whose public names and stored state this tree must stay compatible with.
const Released = "22fb0a7140f7c104fabc56fa144ad983b4342b4a"

// ErrNoRevision means that a revision is not in the repository's history.
var ErrNoRevision = errors.New("not in the git history: use a full clone, or run `git fetch --unshallow`")

// Revision returns a directory that holds the source tree of a git revision, with its binaries in
// bin/. The first call exports the revision from the repository at root and builds it. The
// directory is in the cache, so callers must not modify it.
func Revision(ctx context.Context, root, revision string, out io.Writer) (string, error) {
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	location := func(commit string) string { return filepath.Join(cache, "revision", commit+"-"+runtime.Version()) }
	// A cached build that is requested by its full hash needs no git history.
	if populated(location(revision)) {
		return location(revision), nil
	}
	text, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--verify", "--quiet", revision+"^{commit}").Output()
	if err != nil {
		return "", fmt.Errorf("revision %s: %w (git: %w)", revision, ErrNoRevision, err)
	}
	commit := strings.TrimSpace(string(text))
	dir := location(commit)
	return dir, populate(dir, func() error {
		fmt.Fprintf(out, "building revision %s (cached for later runs)\n", commit[:7])
		const script = `mkdir "$3" && git -C "$1" archive "$2" | tar -x -C "$3" && make -C "$3" build VERSION="${2:0:7}" REVISION="$2"`
		cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", script, "bash", root, commit, dir)
		// MAKEFLAGS is cleared so that variables of a calling make do not affect the cached build.
		cmd.Env = append(os.Environ(), "MAKEFLAGS=", "CGO_ENABLED=0", "GOFLAGS=-trimpath -buildvcs=false", "GOWORK=off")
		if text, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build revision %s: %w\n%s", revision, err, text)
		}
		return nil
	})
}
