package status

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/report"
)

// put replaces the condition of the same type, or appends it.
func put(list *[]metav1.Condition, c metav1.Condition) {
	for i := range *list {
		if (*list)[i].Type == c.Type {
			(*list)[i] = c
			return
		}
	}
	*list = append(*list, c)
}

// topLevel is the path of the conditions that describe the object as a whole.
const topLevel = ""

func listenerPath(section string) string { return "listeners/" + section }

// ancestorPath identifies a policy's ancestor entry by its reference, since its index can change.
func ancestorPath(a gatewayv1.ParentReference) string {
	return fmt.Sprintf("ancestors/%s/%s/%s/%s", ptr.Deref(a.Kind, ""), ptr.Deref(a.Namespace, ""), a.Name, ptr.Deref(a.SectionName, ""))
}

func routePath(parent int) string { return fmt.Sprintf("parents/%d", parent) }

// conditionLists returns pointers to all condition lists in a status, keyed by path.
func conditionLists(status any) map[string]*[]metav1.Condition {
	out := map[string]*[]metav1.Condition{}
	switch v := status.(type) {
	case *gatewayv1.GatewayClassStatus:
		out[topLevel] = &v.Conditions
	case *gatewayv1.GatewayStatus:
		out[topLevel] = &v.Conditions
		for i := range v.Listeners {
			out[listenerPath(string(v.Listeners[i].Name))] = &v.Listeners[i].Conditions
		}
	case *gatewayv1.ListenerSetStatus:
		out[topLevel] = &v.Conditions
		for i := range v.Listeners {
			out[listenerPath(string(v.Listeners[i].Name))] = &v.Listeners[i].Conditions
		}
	case *gatewayv1.RouteStatus:
		for i := range v.Parents {
			out[routePath(i)] = &v.Parents[i].Conditions
		}
	case *report.IngressStatus:
		return conditionLists(&v.RouteStatus)
	case *gatewayv1.PolicyStatus:
		for i := range v.Ancestors {
			out[ancestorPath(v.Ancestors[i].AncestorRef)] = &v.Ancestors[i].Conditions
		}
	case *configv1.AccessPolicyStatus:
		out[topLevel] = &v.Conditions
	case *configv1.MeshConfigStatus:
		out[topLevel] = &v.Conditions
	}
	return out
}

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
func stamp(next map[string]*[]metav1.Condition, now time.Time, before ...*Document) {
	var old []map[string]*[]metav1.Condition
	for _, d := range before {
		if d != nil {
			old = append(old, conditionLists(d.Status))
		}
	}
	for path, list := range next {
		for i := range *list {
			c := &(*list)[i]
			c.LastTransitionTime, c.Message = apiTime(now), truncate(c.Message)
			for _, lists := range old {
				if was := meta.FindStatusCondition(ptr.Deref(lists[path], nil), c.Type); was != nil && was.Status == c.Status {
					c.LastTransitionTime = was.LastTransitionTime
					break
				}
			}
		}
	}
}

// apiTime rounds t down to the precision that the API stores.
func apiTime(t time.Time) metav1.Time { return metav1.NewTime(t.UTC().Truncate(time.Second)) }

// forUID returns d if it describes the object with that UID, and nil otherwise.
func (d *Document) forUID(uid types.UID) *Document {
	if d == nil || d.UID != uid {
		return nil
	}
	return d
}

// same reports whether two documents are identical, including transition times.
func same(a, b Document) bool {
	return a.UID == b.UID && a.Generation == b.Generation && slices.Equal(a.Absent, b.Absent) && reflect.DeepEqual(a.Status, b.Status)
}
