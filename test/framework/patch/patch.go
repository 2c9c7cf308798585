// Package patch stores a text as its differences from another, for golden files.
//
// A patch is like a unified diff without line numbers, so edits elsewhere do not change it. A hunk starts with "@@"
// and a section's name. It applies to the first lines after the previous hunk that match and end in that section.
package patch

import (
	"fmt"
	"slices"
	"strings"
)

// minContext is the number of unchanged lines before a change. An ambiguous hunk gets more.
const minContext = 2

// Line is a line of a text, and the name of its part, such as a Kubernetes object.
type Line struct{ Section, Text string }

// Texts returns the lines without their sections.
func Texts(lines []Line) (texts []string) {
	for _, l := range lines {
		texts = append(texts, l.Text)
	}
	return texts
}

// Diff returns the patch that turns base into next.
func Diff(base, next []Line) string {
	var out strings.Builder
	write := func(prefix string, lines []Line) {
		for _, l := range lines {
			out.WriteString(prefix + l.Text + "\n")
		}
	}
	done := 0
	for _, c := range changes(base, next) {
		section := "start"
		if c.to > 0 {
			section = base[c.to-1].Section
		}
		start := max(done, c.from-minContext)
		for done+find(base[done:], section, Texts(base[start:c.to])) != start {
			start--
		}
		out.WriteString("@@ " + section + "\n")
		write(" ", base[start:c.from])
		write("-", base[c.from:c.to])
		write("+", c.added)
		done = c.to
	}
	return out.String()
}

// Apply reverses Diff. It fails if a hunk is malformed or does not match.
func Apply(base []Line, patch string) (next []string, err error) {
	hunks := strings.Split(strings.TrimSuffix("\n"+patch, "\n"), "\n@@ ")
	if hunks[0] != "" {
		return nil, fmt.Errorf("text before the first hunk: %s", hunks[0])
	}
	for _, hunk := range hunks[1:] {
		section, body, _ := strings.Cut(hunk, "\n")
		var before, after []string
		for line := range strings.SplitSeq(body, "\n") {
			if strings.IndexAny(line, " +-") != 0 {
				return nil, fmt.Errorf("malformed line %q in %s", line, section)
			}
			if line[0] != '+' {
				before = append(before, line[1:])
			}
			if line[0] != '-' {
				after = append(after, line[1:])
			}
		}
		at := find(base, section, before)
		if at < 0 {
			return nil, fmt.Errorf("no lines match the hunk for %s", hunk)
		}
		next = slices.Concat(next, Texts(base[:at]), after)
		base = base[at+len(before):]
	}
	return append(next, Texts(base)...), nil
}

// find returns the index of the first lines that have the texts and end in the section, or -1.
func find(lines []Line, section string, texts []string) int {
	if len(texts) == 0 {
		return 0
	}
	for end := len(texts); end <= len(lines); end++ {
		start := end - len(texts)
		if lines[end-1].Section == section && slices.Equal(Texts(lines[start:end]), texts) {
			return start
		}
	}
	return -1
}

// change replaces base[from:to].
type change struct {
	from, to int
	added    []Line
}

// changes returns the gaps of a longest common subsequence.
func changes(base, next []Line) (list []change) {
	common := commonLengths(base, next)
	for i, j := 0, 0; i < len(base) || j < len(next); {
		if i < len(base) && j < len(next) && base[i] == next[j] {
			i++
			j++
			continue
		}
		if len(list) == 0 || list[len(list)-1].to != i {
			list = append(list, change{from: i, to: i})
		}
		c := &list[len(list)-1]
		if i < len(base) && common[i+1][j] == common[i][j] {
			i++
			c.to = i
		} else {
			c.added = append(c.added, next[j])
			j++
		}
	}
	return list
}

// commonLengths returns the length of the longest common subsequence of a[i:] and b[j:], by i and j.
func commonLengths(a, b []Line) [][]int32 {
	lengths := make([][]int32, len(a)+1)
	for i := range lengths {
		lengths[i] = make([]int32, len(b)+1)
	}
	for i := range slices.Backward(a) {
		for j := range slices.Backward(b) {
			if a[i] == b[j] {
				lengths[i][j] = lengths[i+1][j+1] + 1
			} else {
				lengths[i][j] = max(lengths[i+1][j], lengths[i][j+1])
			}
		}
	}
	return lengths
}
