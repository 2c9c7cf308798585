// Package bundle collects and writes the archive of "aetherctl bundle". [Collect] adds
// parts to an Archive, and each part is masked on its way out.
//
// Masking has three steps. Objects keep only the values that an allowlist names (object.go). All other
// values are remembered, and removed from every text that repeats them (literal.go). Last, text loses
// whatever looks like a credential, and every quotation of a value that is not known to be public (text.go).
// Text is masked only when the archive is written, so the order of the parts does not matter.
package bundle

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// Root is the directory that holds all members of an archive.
	Root = "aether-bundle"
	// IndexName is the name of the member that holds the Index.
	IndexName = "index.json"
)

// Index describes the content of an archive.
type Index struct {
	Created time.Time `json:"created"`
	Parts   []Part    `json:"parts"`
	Missing []Gap     `json:"missing"`
}

// Part is a member of an archive.
type Part struct {
	Name  string `json:"name"`
	Bytes int    `json:"bytes"`
}

// Gap is a part that is absent or incomplete.
type Gap struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// Archive holds the parts of a bundle in memory. It is safe for concurrent use.
type Archive struct {
	mu     sync.Mutex // guards the fields below
	masker *masker
	parts  map[string]func() content // each function masks its part
	gaps   []Gap
}

// New returns an empty Archive.
func New() *Archive { return &Archive{masker: newMasker(), parts: map[string]func() content{}} }

var unsafeInName = regexp.MustCompile(`^[.-]|[^A-Za-z0-9._-]`)

// maxSegment is the longest file name that common file systems allow, less room for a suffix.
const maxSegment = 240

// Name joins segments into the name of a part. Whatever they hold, each becomes one ordinary file name.
func Name(segments ...string) string {
	out := make([]string, len(segments))
	for n, s := range segments {
		out[n] = cmp.Or(unsafeInName.ReplaceAllString(s[:min(len(s), maxSegment)], "_"), "_")
	}
	return strings.Join(out, "/")
}

func safeName(name string) string { return Name(strings.Split(name, "/")...) }

// add stores a part under a safe and unused name.
func (a *Archive) add(name string, mask func() content) {
	a.mu.Lock()
	defer a.mu.Unlock()
	base := safeName(name)
	name = base
	for n := 2; a.parts[name] != nil || name == IndexName; n++ {
		name = fmt.Sprintf("%s.%d", base, n)
	}
	a.parts[name] = mask
}

// Omit records why a part is absent or incomplete.
func (a *Archive) Omit(name, reason string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.gaps = append(a.gaps, Gap{safeName(name), reason})
}

// AddReport adds a value that Aether produced, as JSON. It may quote users' values, but must not embed their objects.
func (a *Archive) AddReport(name string, v any) error {
	tree, err := toTree(v)
	if err == nil {
		a.add(name, func() content { return jsonContent(a.masker.messages(tree)) })
	}
	return err
}

// AddObjects adds a Kubernetes object, a list of them, or a similar value, as JSON. Only the values on
// the allowlist remain.
func (a *Archive) AddObjects(name string, v any) error {
	tree, err := toTree(v)
	if err != nil {
		return err
	}
	a.mu.Lock()
	tree = a.masker.object(tree, "", "")
	a.mu.Unlock()
	a.add(name, func() content { return jsonContent(a.masker.messages(tree)) })
	return nil
}

// AddText adds lines of messages.
func (a *Archive) AddText(name, text string) {
	a.add(name, func() content { return lineContent(a.masker.message(text)) })
}

// AddMetrics adds metrics in the Prometheus text format.
func (a *Archive) AddMetrics(name, text string) {
	a.add(name, func() content { return lineContent(a.masker.text(text)) })
}

// AddLog adds the result of [Tail].
func (a *Archive) AddLog(name string, lines []string) {
	a.add(name, func() content {
		c := content{newestLast: true}
		for _, line := range strings.SplitAfter(maskKeyBlocks(strings.Join(lines, "")), "\n") {
			if line != "" {
				c.items = append(c.items, a.masker.logLine(line))
			}
		}
		return c
	})
}

// Hide removes values from every part that repeats them.
func (a *Archive) Hide(values ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, v := range values {
		a.masker.hidden.add(v)
	}
}

// Allow lets messages quote a name that a report shows.
func (a *Archive) Allow(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.masker.keep(name)
}

// Write masks the parts and writes them as a gzipped tar file. If they exceed limit bytes, it shortens the largest.
func (a *Archive) Write(w io.Writer, limit int, now time.Time) (Index, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.masker.hidden.compile()
	index := Index{Created: now.UTC().Truncate(time.Second), Parts: []Part{}, Missing: []Gap{}}
	for _, g := range a.gaps {
		index.Missing = append(index.Missing, Gap{g.Name, a.masker.message(g.Reason)})
	}
	members, gaps := a.fit(limit)
	index.Missing = append(index.Missing, gaps...)
	slices.SortFunc(index.Missing, func(x, y Gap) int { return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.Reason, y.Reason)) })
	index.Missing = slices.Compact(index.Missing)
	names := slices.Sorted(maps.Keys(members))
	for _, name := range names {
		index.Parts = append(index.Parts, Part{name, len(members[name])})
	}
	members[IndexName] = encode(index, "", "  ") + "\n"

	compressed := gzip.NewWriter(w)
	out := tar.NewWriter(compressed)
	for _, name := range slices.Insert(names, 0, IndexName) {
		header := &tar.Header{Typeflag: tar.TypeReg, Name: Root + "/" + name, Mode: 0o600, Size: int64(len(members[name])), ModTime: index.Created}
		if err := out.WriteHeader(header); err != nil {
			return index, err
		}
		if _, err := io.WriteString(out, members[name]); err != nil {
			return index, err
		}
	}
	return index, errors.Join(out.Close(), compressed.Close())
}

// fit masks the parts, and gives each an equal share of the bytes that the smaller parts leave.
func (a *Archive) fit(limit int) (members map[string]string, gaps []Gap) {
	contents, sizes := map[string]content{}, map[string]int{}
	for name, mask := range a.parts {
		contents[name] = mask()
		sizes[name] = contents[name].size()
	}
	names := slices.SortedFunc(maps.Keys(sizes), func(x, y string) int { return cmp.Or(cmp.Compare(sizes[x], sizes[y]), cmp.Compare(x, y)) })
	members = map[string]string{}
	for n, name := range names {
		whole := contents[name]
		c := whole.shorten(limit / (len(names) - n))
		if len(c.items) < len(whole.items) {
			gaps = append(gaps, Gap{name, fmt.Sprintf("size limit: has %d of %d entries; raise --max-size", len(c.items), len(whole.items))})
			if len(c.items) == 0 {
				continue
			}
		}
		members[name] = c.String()
		limit -= len(members[name])
	}
	return members, gaps
}

// toTree converts a value to the generic form of its JSON.
func toTree(v any) (tree any, err error) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	in := json.NewDecoder(bytes.NewReader(text))
	in.UseNumber()
	err = in.Decode(&tree)
	return tree, err
}
