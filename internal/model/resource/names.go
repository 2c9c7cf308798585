package resource

import "slices"

// NamesOf returns the sorted, distinct names of the non-nil resources.
func NamesOf(list ...*Resource) []Name {
	var names []Name
	for _, r := range list {
		if r != nil {
			names = append(names, r.Name)
		}
	}
	return SortNames(names)
}

// SortNames sorts names in place and returns them without duplicates.
func SortNames(names []Name) []Name {
	slices.SortFunc(names, Name.Compare)
	return slices.Compact(names)
}
