package audit

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/podlabel"
	"aether.io/aether/internal/model/slice"
)

// maxPhases bounds the phases of a node.
const maxPhases = 512

// phases holds the criteria under which pods ran earlier. They outlast the pods, because a policy can be narrowed
// between two runs of a job.
type phases struct {
	list    []observe.Phase      // oldest first
	dropped map[string]time.Time // the end of the latest phase that did not fit, by namespace
}

// end records that a pod's calls were checked against some criteria until now.
func (h *phases) end(p *auditedPod, c observe.Criteria, now time.Time) {
	workload := workloadLabels(p.labels)
	h.list = slices.DeleteFunc(h.list, func(old observe.Phase) bool {
		return old.Namespace == p.pod.Namespace && slices.Equal(workloadLabels(old.Labels), workload) && c.Covers(old.Criteria)
	})
	h.list = append(h.list, observe.Phase{Namespace: p.pod.Namespace, Labels: p.labels, Criteria: c, Until: now})
	if len(h.list) > maxPhases {
		h.dropped[h.list[0].Namespace] = h.list[0].Until
		h.list = slices.Delete(h.list, 0, 1)
	}
}

// workloadLabels omits the labels of a revision or run. Those of a replica stay, because a policy can select one replica.
func workloadLabels(labels []string) []string {
	return slice.Filter(labels, func(label string) bool {
		key, _, _ := strings.Cut(label, "=")
		scope := podlabel.ScopeOf(key)
		return scope != podlabel.Revision && scope != podlabel.Run
	})
}

// in returns the phases of a namespace, or of all for "".
func (h *phases) in(namespace string) []observe.Phase {
	all := slices.Clone(h.list)
	for name, until := range h.dropped {
		all = append(all, observe.Phase{Namespace: name, Until: until})
	}
	return slices.DeleteFunc(all, func(p observe.Phase) bool { return cmp.Or(namespace, p.Namespace) != p.Namespace })
}
