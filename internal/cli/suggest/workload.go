package suggest

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/podlabel"
)

// Owner holds the fields that the controllers of pods have in common.
type Owner struct {
	Kind              string `json:"-"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Selector    *metav1.LabelSelector `json:"selector"`
		Template    template              `json:"template"`
		JobTemplate struct {
			Spec struct {
				Template template `json:"template"`
			} `json:"spec"`
		} `json:"jobTemplate"`
	} `json:"spec"`
}

type template struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
}

// maxTerms is the CRD's limit on the labels, and on the expressions, of a selector.
const maxTerms = 16

// isVolatile reports whether the selector for a kind of workload must omit a label. A Job keeps its name.
func isVolatile(kind, key string) bool {
	ownName := kind == "Job" && podlabel.IsJobName(key)
	return podlabel.IsGenerated(key) && !ownName
}

// selectorOf returns the lasting terms of a selector.
func selectorOf(kind string, s metav1.LabelSelector) (out configv1.PodSelector) {
	for _, key := range slices.Sorted(maps.Keys(s.MatchLabels)) {
		if !isVolatile(kind, key) && len(out.MatchLabels) < maxTerms {
			if out.MatchLabels == nil {
				out.MatchLabels = map[string]configv1.LabelValue{}
			}
			out.MatchLabels[key] = configv1.LabelValue(s.MatchLabels[key])
		}
	}
	for _, e := range s.MatchExpressions {
		if !isVolatile(kind, e.Key) && len(out.MatchExpressions) < maxTerms {
			out.MatchExpressions = append(out.MatchExpressions, configv1.LabelRequirement{Key: e.Key, Operator: e.Operator, Values: mesh.Strings[configv1.LabelValue](e.Values)})
		}
	}
	return out
}

// owner is the topmost known controller of some pods.
type owner struct {
	kind, name string
	selector   configv1.PodSelector
}

func (o owner) String() string { return o.kind + " " + o.name }

func (o owner) selectsAll() bool {
	return len(o.selector.MatchLabels)+len(o.selector.MatchExpressions) == 0
}

func (s *Survey) ownerOf(pod *corev1.Pod) owner {
	top, selector := owner{kind: "Pod", name: pod.Name}, metav1.LabelSelector{MatchLabels: pod.Labels}
	ref := metav1.GetControllerOf(pod)
	for range 4 { // references can form a cycle
		if ref == nil {
			break
		}
		top.kind, top.name = ref.Kind, ref.Name
		o, known := s.owners[ref.UID]
		if !known {
			break
		}
		switch ref = metav1.GetControllerOf(&o); o.Kind {
		case "CronJob":
			selector = metav1.LabelSelector{MatchLabels: o.Spec.JobTemplate.Spec.Template.Metadata.Labels}
		case "Job": // its own selector has only its UID
			selector = metav1.LabelSelector{MatchLabels: o.Spec.Template.Metadata.Labels}
		default:
			selector = *cmp.Or(o.Spec.Selector, &selector)
		}
	}
	top.selector = selectorOf(top.kind, selector)
	return top
}
