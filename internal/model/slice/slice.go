// Package slice has the operations on slices that the standard library lacks.
package slice

import (
	"reflect"
	"slices"
)

// Filter returns a new slice with the items for which keep is true. The result is nil only if items is nil.
func Filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// Where is like [Filter], but an empty result is nil, which keeps its field out of a printed object.
func Where[T any](list []T, keep func(T) bool) (kept []T) {
	for _, item := range list {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// Contains reports whether a list has a deeply equal item.
func Contains[T any](list []T, item T) bool {
	return slices.ContainsFunc(list, func(other T) bool { return reflect.DeepEqual(item, other) })
}

// AppendNew appends the items that a list lacks, as [Contains] decides. It never writes to the list's array.
func AppendNew[T any](list []T, items ...T) []T {
	for _, item := range items {
		if !Contains(list, item) {
			list = append(slices.Clip(list), item)
		}
	}
	return list
}
