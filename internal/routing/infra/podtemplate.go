package infra

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// FilterPodTemplate returns the allowed part of t, which shares memory with t, and a sorted message
// for each dropped setting.
//
// PodTemplate has no fields for volumes, ServiceAccounts, host access or privileges. This filter
// removes the indirect ways to get them: labels and annotations that other controllers act on,
// environment variables that change code or trust, and device resources.
func FilterPodTemplate(t configv1.PodTemplate) (kept configv1.PodTemplate, dropped []string) {
	drop := func(field, name, why string) {
		dropped = append(dropped, fmt.Sprintf("podTemplate.%s %s is dropped: %s", field, name, why))
	}
	kept = t
	kept.Labels = allowed(t.Labels, CheckLabel, func(name, why string) { drop("labels", name, why) })
	kept.Annotations = allowed(t.Annotations, CheckAnnotation, func(name, why string) { drop("annotations", name, why) })
	if c := t.PriorityClassName; c != nil && strings.HasPrefix(*c, systemPriority) {
		kept.PriorityClassName = nil
		drop("priorityClassName", *c, "system priority classes are reserved for cluster components")
	}
	if t.Resources != nil {
		kept.Resources = &configv1.PodResources{
			Requests: amounts(t.Resources.Requests, func(name, why string) { drop("resources.requests", name, why) }),
			Limits:   amounts(t.Resources.Limits, func(name, why string) { drop("resources.limits", name, why) }),
		}
	}
	kept.Env = nil
	for _, e := range t.Env {
		if why := CheckEnvVar(e.Name); why != "" {
			drop("env", e.Name, why)
			continue
		}
		kept.Env = append(kept.Env, e)
	}
	slices.Sort(dropped)
	return kept, dropped
}

// FilterMetadata returns the labels or annotations for which why returns "".
func FilterMetadata(all map[string]string, why func(name string) string) map[string]string {
	return allowed(all, why, func(string, string) {})
}

func allowed(all map[string]string, why func(string) string, drop func(name, why string)) map[string]string {
	out := maps.Clone(all)
	for name := range all {
		if reason := why(name); reason != "" {
			delete(out, name)
			drop(name, reason)
		}
	}
	return out
}

func amounts(all corev1.ResourceList, drop func(name, why string)) corev1.ResourceList {
	out := maps.Clone(all)
	for name := range all {
		switch name {
		case corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage:
		default:
			delete(out, name)
			drop(string(name), "only cpu, memory and ephemeral-storage are allowed")
		}
	}
	return out
}
