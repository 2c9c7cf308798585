package problem

import (
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/source"
)

// SetDenials replaces the problems of the denial list's entries, and returns the new ones.
func (t *Tracker) SetDenials(problems []source.Problem) (added []source.Problem) {
	t.mu.Lock()
	defer t.mu.Unlock()
	current := map[topic]bool{}
	for _, p := range problems {
		k := topic{denials, p.Path + " " + p.Message}
		current[k] = true
		if _, known := t.open[k]; !known {
			added = append(added, p)
			t.report(k, p)
			t.c.Log.Warn("problem in the denial list", logkey.Object, p.Object+" "+p.Path, logkey.Reason, p.Message)
		}
	}
	for _, k := range t.topics() {
		if p := t.open[k]; k.category == denials && !current[k] {
			t.resolve(k, journal.Resolved, p[0].Object+" "+p[0].Path+resolvedSuffix)
		}
	}
	return added
}
