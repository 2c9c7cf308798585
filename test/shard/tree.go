package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// file is a file of the working tree that git does not ignore.
type file struct {
	name       string
	executable bool
	data       []byte
}

// tree is sorted by name.
type tree []file

func readTree(ctx context.Context) (tree, error) {
	out, err := exec.CommandContext(ctx, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		return nil, fmt.Errorf("list the files with git: %w", err)
	}
	var files tree
	for _, name := range slices.Sorted(strings.SplitSeq(strings.TrimSuffix(string(out), "\x00"), "\x00")) {
		info, err := os.Stat(name)
		if errors.Is(err, fs.ErrNotExist) { // a deletion that is not staged
			continue
		}
		if err != nil {
			return nil, err
		}
		data, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, info.Mode()&0o100 != 0, data})
	}
	return files, nil
}

// digest identifies the inputs of a shard. The shards test and check read the whole manual. For the others, only the
// pages that a cluster test or a long test names are inputs, so that an edit of prose does not cost hours.
func (t tree) digest(shard string) string {
	readsManual := shard == "test" || shard == "check"
	named := t.namedPages()
	h := sha256.New()
	fmt.Fprintln(h, runtime.Version(), runtime.GOARCH, os.Getenv("AETHER_KUBERNETES"), os.Getenv("AETHER_ENVOY"))
	for _, f := range t {
		if readsManual || !isProse(f.name) || named[path.Base(f.name)] {
			fmt.Fprintf(h, "%q %t %d\n", f.name, f.executable, len(f.data))
			h.Write(f.data)
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:10])
}

// isProse excludes the folders from which programs embed files, or tests run examples.
func isProse(name string) bool {
	top, _, nested := strings.Cut(name, "/")
	isPage := path.Ext(name) == ".md" && (!nested || top == "test" || top == "docs")
	return isPage || strings.HasPrefix(name, "docs/images/") || name == "mkdocs.yml"
}

var (
	slowTag  = regexp.MustCompile(`^//go:build .*\b(cluster|long)\b`)
	pageName = regexp.MustCompile(`([\w-]+\.md)"`)
)

// namedPages returns the base names of the pages in the string literals of slow tests and of their framework.
func (t tree) namedPages() map[string]bool {
	named := map[string]bool{}
	for _, f := range t {
		isFramework := strings.HasPrefix(f.name, "test/") && path.Ext(f.name) == ".go" && !f.isTest()
		if (isFramework || slowTag.Match(f.data)) && bytes.Contains(f.data, []byte(`.md"`)) {
			for _, m := range pageName.FindAllSubmatch(f.data, -1) {
				named[string(m[1])] = true
			}
		}
	}
	return named
}

func (f file) isTest() bool { return strings.HasSuffix(f.name, "_test.go") }
