package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/source"
)

const resolvedSuffix = ": all problems resolved"

// location is a file, an object in a file, or a field of an object.
type location struct {
	file     string
	object   string // object key or document number; empty for the whole file
	path     string // field path; empty for the whole object
	rejected bool   // the problem prevented it from taking effect
}

func (l location) name() string {
	if name := strings.TrimSpace(l.file + " " + l.object); name != "" {
		return name
	}
	return "the directory"
}

func (l location) resolvedMessage() string {
	switch {
	case l.path != "":
		return l.name() + ": " + l.path + " is fixed"
	case l.object == "" && l.rejected:
		return l.name() + " is now accepted"
	}
	return l.name() + resolvedSuffix
}

// resolved returns the widest locations whose problems are gone: a file, else an object, else a field.
// It skips problems that may only be hidden by another one, namely those in a file that is now
// unreadable or in an object that has a new problem. Any resulting configuration change is reported
// separately.
func resolved(before, now, added []source.Problem) []location {
	still, hidden := map[location]bool{}, map[location]bool{}
	for _, p := range withoutIgnored(now) {
		file, object, field := locationsOf(p)
		still[file], still[object], still[field] = true, true, true
		if object == file && p.Severity == source.Refused {
			hidden[file] = true
		}
		still[rejectedIn(file)] = still[rejectedIn(file)] || p.Severity == source.Refused
	}
	for _, p := range withoutIgnored(added) {
		_, object, _ := locationsOf(p)
		hidden[object] = true
	}
	gone := map[location]bool{} // the value says whether the location was rejected
	for _, p := range withoutIgnored(before) {
		file, object, field := locationsOf(p)
		rejected := p.Severity == source.Refused
		switch {
		case !still[file], rejected && !still[rejectedIn(file)]:
			gone[file] = gone[file] || rejected
		case hidden[file] || hidden[object]:
		case !still[object]:
			gone[object] = gone[object] || rejected
		case !still[field]:
			gone[field] = gone[field] || rejected
		}
	}
	out := make([]location, 0, len(gone))
	for l, rejected := range gone {
		l.rejected = rejected
		out = append(out, l)
	}
	slices.SortFunc(out, func(a, b location) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.object, b.object), cmp.Compare(a.path, b.path))
	})
	return out
}

// locationsOf returns the file, object and field that a problem refers to.
func locationsOf(p source.Problem) (file, object, field location) {
	file = location{file: p.File}
	if p.File == "" { // the object does not come from a file
		file.object = p.Object
	}
	object = file
	if object.object = p.Object; p.Object == "" && p.Document > 0 {
		object.object = fmt.Sprintf("document %d", p.Document)
	}
	field = object
	field.path = p.Path
	return file, object, field
}

// rejectedIn returns a map key that stands for all rejections in a file.
func rejectedIn(file location) location { file.rejected = true; return file }

// withoutIgnored drops notices about ignored documents, which need no fix.
func withoutIgnored(list []source.Problem) []source.Problem {
	return slices.DeleteFunc(slices.Clone(list), func(p source.Problem) bool { return p.Severity == source.Ignored })
}
