//go:build component

package repo_test

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/framework/programs"
)

// A large file is usually a binary committed by accident, and it stays in the history forever.
func TestNothingLargeIsCommitted(t *testing.T) {
	t.Chdir(repository)
	const most = 512 << 10 // bytes
	programs.Track(t, ".")
	list, err := exec.CommandContext(t.Context(), "git", "-c", "safe.directory=*", "ls-tree", "-r", "-l", "-z", "HEAD").Output()
	if err != nil {
		t.Fatalf("list committed files, which needs a git checkout: %v", err)
	}
	for line := range strings.SplitSeq(strings.TrimRight(string(list), "\x00"), "\x00") { // <mode> blob <id> <size> TAB <path>
		about, path, _ := strings.Cut(line, "\t")
		fields := strings.Fields(about)
		if size, err := strconv.Atoi(fields[len(fields)-1]); err != nil || size > most {
			t.Errorf("%s is too large to be committed, or has no size: %q", path, about)
		}
	}
}
