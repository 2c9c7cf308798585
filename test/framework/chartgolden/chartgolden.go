// Package chartgolden reads and writes the golden renderings of the Helm chart. A rendering is stored in full, or as
// a patch whose first line names a full one in the same directory.
package chartgolden

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"aether.io/aether/test/framework/patch"
)

// The suffixes of the two kinds of files.
const (
	Full = ".golden.yaml"
	Diff = ".golden.diff"
)

const basePrefix = "--- "

var kindAndName = regexp.MustCompile(`(?ms)^kind: (\S+).*?\n  name: "?([^\s"]+)`)

// Lines splits a rendering, with one section for each object. It drops blank lines, which vary between Helm versions.
func Lines(rendering string) (lines []patch.Line) {
	for _, document := range documents(rendering) {
		section := "unnamed"
		if m := kindAndName.FindStringSubmatch(strings.Join(document, "\n")); m != nil {
			section = m[1] + " " + m[2]
		}
		for _, text := range document {
			lines = append(lines, patch.Line{Section: section, Text: text})
		}
	}
	return lines
}

func documents(rendering string) (list [][]string) {
	for line := range strings.SplitSeq(rendering, "\n") {
		switch {
		case strings.TrimSpace(line) == "":
		case line == "---" || len(list) == 0:
			list = append(list, []string{line})
		default:
			list[len(list)-1] = append(list[len(list)-1], line)
		}
	}
	return list
}

// Read returns the whole rendering from either kind of file.
func Read(path string) (string, error) {
	data, err := os.ReadFile(path)
	if err != nil || !strings.HasSuffix(path, Diff) {
		return string(data), err
	}
	header, hunks, _ := strings.Cut(string(data), "\n")
	base, err := readBase(path, strings.TrimPrefix(header, basePrefix))
	if err != nil {
		return "", err
	}
	lines, err := patch.Apply(base, hunks)
	if err != nil {
		return "", fmt.Errorf("apply %s: %w", path, err)
	}
	return strings.Join(lines, "\n") + "\n", nil
}

// Write stores a rendering. If the path ends with Diff, it stores the differences from the file with the name base.
func Write(path, base, rendering string) error {
	if strings.HasSuffix(path, Diff) {
		lines, err := readBase(path, base)
		if err != nil {
			return err
		}
		rendering = basePrefix + base + "\n" + patch.Diff(lines, Lines(rendering))
	}
	return os.WriteFile(path, []byte(rendering), 0o644)
}

func readBase(path, name string) ([]patch.Line, error) {
	data, err := os.ReadFile(filepath.Join(filepath.Dir(path), name))
	if err != nil {
		return nil, fmt.Errorf("read the base of %s: %w", path, err)
	}
	return Lines(string(data)), nil
}
