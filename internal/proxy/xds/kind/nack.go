package kind

import (
	"slices"
	"strings"
)

// maxDetail is the length in bytes at which Envoy truncates a NACK message.
const maxDetail = 4096

// ParseNACK returns the error for each resource that a NACK message names.
//
// For clusters and listeners, Envoy names the invalid resources and applies the rest: "Error
// adding/updating cluster(s) a: …, b: …", with listeners on separate lines. The result is nil if the
// message names no resource or may be truncated. Any resource in the response could then be the cause.
func ParseNACK(k Kind, sent []string, detail string) map[string]string {
	if k != Clusters && k != Listeners || len(detail) >= maxDetail {
		return nil
	}
	_, list, ok := strings.Cut(detail, "Error adding/updating "+k.String()+"(s) ")
	if !ok {
		return nil
	}
	type mark struct{ at, text int }
	var marks []mark
	names := map[int]string{}
	for _, n := range sent {
		for from := 0; ; { // visit every occurrence of the name
			i := strings.Index(list[from:], n+": ")
			if i < 0 {
				break
			}
			i += from
			if i == 0 || strings.HasSuffix(list[:i], ", ") || list[i-1] == '\n' {
				marks = append(marks, mark{at: i, text: i + len(n) + 2})
				names[i] = n
			}
			from = i + 1
		}
	}
	slices.SortFunc(marks, func(a, b mark) int { return a.at - b.at })
	if len(marks) == 0 || marks[0].at != 0 {
		return nil // the list starts with a name that was not sent
	}
	out := map[string]string{}
	for i, m := range marks {
		end := len(list)
		if i+1 < len(marks) {
			end = marks[i+1].at
		}
		if _, dup := out[names[m.at]]; !dup {
			out[names[m.at]] = strings.TrimSuffix(strings.TrimSpace(list[m.text:end]), ",")
		}
	}
	return out
}

// Transient reports whether a NACK was caused by the host instead of the resource, so that a retry
// may succeed. Examples are a port in use, an unassigned address, and a missing file or network
// namespace.
func Transient(detail string) bool {
	return slices.ContainsFunc([]string{
		"cannot bind", "cannot listen", "has duplicate address",
		"failed to open netns", "failed to set netns",
		"Address already in use", "Cannot assign requested address", "Permission denied",
		"No such file or directory", "Operation not permitted", "Too many open files",
		"No space left on device", "Read-only file system", "Resource temporarily unavailable",
	}, func(s string) bool { return strings.Contains(detail, s) })
}
