//go:build component && long

// Package transfer_test is "make bench-transfer". It compares this tree with the latest release, and asserts only
// that transfers work.
package transfer_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/tabwriter"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

func TestMain(m *testing.M) {
	netns.Main()
	os.Exit(m.Run())
}

func releasedPrograms(b *testing.B) string {
	root := must.Get(build.Root("."))(b)
	return filepath.Join(must.Get(build.Revision(b.Context(), root, build.LatestRelease().Version, b.Output()))(b), "bin")
}

// printTable prints rows whose cells are separated by tabs.
func printTable(title string, rows []string) {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\n%s\n%s\n\n", title, strings.Join(rows, "\n"))
	_ = w.Flush()
}
