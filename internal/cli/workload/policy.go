package workload

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/podpolicy"
)

// podPolicies holds the policies of one kind by namespace, sorted by name. Their callers have no trust domain.
type podPolicies map[string][]podpolicy.Policy

// add compiles a policy. One that the controller has found invalid is enforced, whatever its mode.
func (all podPolicies) add(o object.Object, status configv1.AccessPolicyStatus) {
	var rejection string
	if c := meta.FindStatusCondition(status.Conditions, configv1.AccessPolicyAccepted); c != nil && c.Status == metav1.ConditionFalse && c.ObservedGeneration == o.GetGeneration() {
		rejection = c.Reason
	}
	all[o.GetNamespace()] = append(all[o.GetNamespace()], podpolicy.Compile(o, rejection, ""))
}

func (all podPolicies) selecting(pod *corev1.Pod) []podpolicy.Policy {
	return slice.Filter(all[pod.Namespace], func(p podpolicy.Policy) bool { return p.Selects(pod.Labels) })
}

// readPolicies adds the AccessPolicies and EgressPolicies to the view.
func (v *meshView) readPolicies(ctx context.Context, cluster *remote.Installation, namespace string) (warnings []string, err error) {
	tolerate := func(err error, warning string) error {
		why, unlisted := errors.AsType[*remote.NotListedError](err)
		if !unlisted {
			return err
		}
		if !why.NotInstalled {
			warnings = append(warnings, warning)
		}
		return nil
	}
	v.policies, v.egress = podPolicies{}, podPolicies{}
	access, err := cluster.AccessPolicies(ctx, namespace)
	if err := tolerate(err, "AccessPolicies are unknown, so a permissive pod may be strict: you need permission to list accesspolicies.config.aether.io"); err != nil {
		return nil, err
	}
	for _, p := range access {
		v.policies.add(p, p.Status)
	}
	egress, err := cluster.EgressPolicies(ctx, namespace)
	for _, p := range egress {
		v.egress.add(p, p.Status)
	}
	err = tolerate(err, "EgressPolicies are not shown: you need permission to list egresspolicies.config.aether.io")
	return warnings, err
}

// access returns the sum of a pod's AccessPolicies. An unknown default counts as allow.
func (v meshView) access(p *corev1.Pod) (sum podpolicy.Access, defaultKnown bool) {
	labels, known := v.labels[p.Namespace]
	byDefault := mesh.DefaultAccessOf(labels)
	if known && v.settings != nil {
		byDefault = cmp.Or(byDefault, v.settings.MeshAccess, mesh.DefaultAllow)
	}
	return podpolicy.SumAccess(v.policies.selecting(p), byDefault, ""), byDefault != ""
}

func policyNames(policies []podpolicy.Policy) (all, audited []string) {
	for _, p := range policies {
		if all = append(all, p.Name); p.Audit {
			audited = append(audited, p.Name)
		}
	}
	return all, audited
}

// AccessSummary lists the AccessPolicies of the pod and its default access on one line, or returns "".
func (w Pod) AccessSummary() string {
	cell := w.summary(w.Policies, w.AuditedPolicies)
	if w.DefaultAccess != "" {
		cell = strings.TrimSpace(cell + " (default: " + string(w.DefaultAccess) + ")")
	}
	return cell
}

// EgressSummary lists the EgressPolicies of the pod on one line, or returns "".
func (w Pod) EgressSummary() string { return w.summary(w.EgressPolicies, w.AuditedEgressPolicies) }

func (w Pod) summary(names, audited []string) string {
	names = slices.Clone(names)
	for i, name := range names {
		if slices.Contains(audited, name) {
			names[i] += "(audit)"
		}
	}
	if len(names) > 0 && !w.Meshed {
		return strings.Join(names, ",") + " (not enforced)"
	}
	return strings.Join(names, ",")
}
