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

// ErrNoRevision means that a revision is not in the repository's history.
var ErrNoRevision = errors.New("not in the git history: use a full clone, or run `git fetch --unshallow`")

// Revision returns a directory that holds the source tree of a git revision or of a released
// version, with its binaries in bin/. The first call exports the revision from the repository at
// root and builds it. The directory is in the cache, so callers must not modify it.
func Revision(ctx context.Context, root, revision string, out io.Writer) (string, error) {
	cache, err := Cache()
	if err != nil {
		return "", err
	}
	location := func(r Release) string { return filepath.Join(cache, "revision", r.Version+"-"+runtime.Version()) }
	if r, ok := findRelease(revision); ok {
		if populated(location(r)) {
			return location(r), nil // needs no git history
		}
		revision = r.Commit
	}
	text, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--verify", "--quiet", revision+"^{commit}").Output()
	if err != nil {
		return "", fmt.Errorf("revision %s: %w (git: %w)", revision, ErrNoRevision, err)
	}
	commit := strings.TrimSpace(string(text))
	r, ok := findRelease(commit)
	if !ok {
		r = Release{Version: commit[:12], Commit: commit}
	}
	dir := location(r)
	return dir, populate(dir, func() error {
		fmt.Fprintf(out, "building revision %s (cached for later runs)\n", r.Version)
		const script = `mkdir "$3" && git -C "$1" archive "$2" | tar -x -C "$3" && make -C "$3" build VERSION="$4" REVISION="$2"`
		cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", script, "bash", root, commit, dir, r.Version)
		// MAKEFLAGS is cleared so that variables of a calling make do not affect the cached build.
		cmd.Env = append(os.Environ(), "MAKEFLAGS=", "CGO_ENABLED=0", GoFlags, "GOWORK=off")
		if text, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build revision %s: %w\n%s", revision, err, text)
		}
		return nil
	})
}

// findRelease returns the release with a version or a full commit hash, or the one that is "latest".
func findRelease(name string) (Release, bool) {
	if name == "latest" {
		return LatestRelease(), true
	}
	for _, r := range Releases() {
		if name == r.Version || name == r.Commit {
			return r, true
		}
	}
	return Release{}, false
}
