package file

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source"
)

func compareProblems(a, b source.Problem) int {
	return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Document, b.Document), cmp.Compare(a.Object, b.Object),
		cmp.Compare(a.Path, b.Path), cmp.Compare(a.Message, b.Message))
}

// compareChanges orders referenced kinds before the kinds that reference them.
func compareChanges(rank map[object.Kind]int) func(a, b object.Change) int {
	return func(a, b object.Change) int {
		return cmp.Or(cmp.Compare(rank[a.Key.Kind], rank[b.Key.Kind]), a.Key.Compare(b.Key))
	}
}

func ranks() map[object.Kind]int {
	out := map[object.Kind]int{}
	for i, k := range routing.Kinds() {
		out[k.Kind] = i
	}
	return out
}

func sortedProblems(byFile map[string][]source.Problem) []source.Problem {
	var out []source.Problem
	for _, problems := range byFile {
		out = append(out, problems...)
	}
	slices.SortFunc(out, compareProblems)
	return out
}
