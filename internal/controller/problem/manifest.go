package problem

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/source"
)

// occurrence identifies a reported problem. Saving the file again changes the start time, so the
// same problem is then reported again.
type occurrence struct {
	text  string
	since time.Time
}

// SetManifests replaces the source's problems, and reports the new and the resolved ones.
func (t *Tracker) SetManifests(current []source.Problem) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := topic{category: manifests}
	previous := t.open[k]
	t.open[k] = current
	known := map[occurrence]bool{}
	for _, p := range previous {
		known[occurrence{p.String(), p.Since}] = true
	}
	var added, ignored []source.Problem
	for _, p := range current {
		switch {
		case known[occurrence{p.String(), p.Since}]:
		case p.Severity == source.Ignored:
			ignored = append(ignored, p)
		default:
			added = append(added, p)
			t.c.Journal.Add(time.Now(), journal.Problem, p.String(), p)
			t.c.Log.Warn("problem with a manifest", logkey.File, p.File, logkey.Object, p.Object, logkey.Path, p.Path, logkey.Reason, p.Message)
		}
	}
	if len(ignored) > 0 {
		t.c.Journal.Add(time.Now(), journal.Ignored, describeIgnored(ignored), ignored)
		t.c.Log.Info("ignoring unsupported documents", logkey.Count, len(ignored), logkey.File, ignored[0].File, logkey.Reason, ignored[0].Message)
	}
	for _, l := range resolved(previous, current, added) {
		text := l.resolvedMessage()
		if t.isDeleted(l.file) {
			if l.object != "" { // the message about the file covers its objects
				continue
			}
			text = l.name() + " was deleted, which resolves its problems"
		}
		t.c.Journal.Add(time.Now(), journal.Resolved, text, nil)
		t.c.Log.Info("manifest problem resolved", logkey.File, l.file, logkey.Reason, text)
	}
}

// isDeleted reports whether a manifest file no longer exists. It is false for an empty name.
func (t *Tracker) isDeleted(file string) bool {
	if file == "" {
		return false
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(t.c.Directory, file)
	}
	_, err := os.Lstat(file)
	return errors.Is(err, fs.ErrNotExist)
}

// describeIgnored summarizes documents that Aether does not read.
func describeIgnored(list []source.Problem) string {
	var names []string
	for _, p := range list[:min(len(list), maxNamed)] {
		names = append(names, p.String())
	}
	text := "ignored: " + strings.Join(names, "; ")
	if more := len(list) - len(names); more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}
