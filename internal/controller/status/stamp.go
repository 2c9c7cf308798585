package status

import (
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// maxMessage is the API's limit on the length of a condition message, in characters.
const maxMessage = 32768

// truncate returns s as valid UTF-8 of at most maxMessage characters, and marks a truncation.
func truncate(s string) string {
	s = strings.ToValidUTF8(s, "�")
	if len(s) <= maxMessage || utf8.RuneCountInString(s) <= maxMessage { // the byte length is a cheap upper bound
		return s
	}
	const end = " … (truncated)"
	left := maxMessage - utf8.RuneCountInString(end)
	for at := range s {
		if left == 0 {
			return s[:at] + end
		}
		left--
	}
	return s
}

// stamp truncates the messages of next and sets its transition times. A condition takes its time from
// the first document in before where it has the same status, and otherwise from now. Pass the written
// document first, so that a change that reverted before being written is not a transition.
func stamp(next any, now time.Time, before ...*Document) {
	var old []map[string][]metav1.Condition
	for _, d := range before {
		if d != nil {
			old = append(old, conditions(d.Status))
		}
	}
	at := metav1.NewTime(now.UTC().Truncate(time.Second))
	for path, list := range conditions(next) {
		for i := range list {
			list[i].LastTransitionTime = at
			list[i].Message = truncate(list[i].Message)
			for _, was := range old {
				if c := meta.FindStatusCondition(was[path], list[i].Type); c != nil && c.Status == list[i].Status {
					list[i].LastTransitionTime = c.LastTransitionTime
					break
				}
			}
		}
	}
}

// same reports whether two documents are identical, including transition times.
func same(a, b Document) bool {
	return a.UID == b.UID && a.Generation == b.Generation && slices.Equal(a.Absent, b.Absent) && reflect.DeepEqual(a.Status, b.Status)
}
