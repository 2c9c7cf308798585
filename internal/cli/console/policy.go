package console

import (
	"cmp"
	"context"
	"slices"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
)

type policyPage struct {
	Name       string
	Policy     *policy // nil if it is not known
	Loading    bool
	Problems   []*problemGroup
	Spec       string
	Conditions []condition

	PodsRead bool
	Pods     []Workload
	Pager    pager
	Denials  []*problemGroup
	Audit    *audit // nil unless the audit of this policy has been read
}

func (c *Console) policyView(ctx context.Context, p *page) policyPage {
	v := policyPage{Name: p.query.Get("name")}
	p.Title, p.Section = cmp.Or(v.Name, "Policy"), "policies"
	in := c.readInventory(ctx, p, "policies", "the policy's spec")
	v.Loading = p.Loading
	k, _ := object.ParseKey(v.Name) // no policy has the zero key
	i := slices.IndexFunc(in.policies(), func(each policy) bool { return each.Key == k })
	if i < 0 {
		p.notFound()
		return v
	}
	v.Policy = &in.policies()[i]
	v.Problems = group(v.Policy.Problems, pageSize)
	v.Conditions = conditionsOf(in.statuses()[k])
	spec, err := specOf(in.object(k))
	if err != nil {
		p.note(warning, "Cannot show the policy's spec: %v", err)
	}
	v.Spec = spec
	switch {
	case !v.Policy.SelectsPods():
	case !c.source.onCluster():
		p.note(neutral, "Standalone mode has no mesh, so the policy selects no pod.")
	case v.Policy.Audit:
		v.Audit = c.readPolicyAudit(ctx, p, k, in.object(k))
		c.addSelectedPods(ctx, p, &v)
	default:
		c.addSelectedPods(ctx, p, &v)
	}
	return v
}

func (c *Console) addSelectedPods(ctx context.Context, p *page, v *policyPage) {
	w := read(ctx, p, c.workloads.get(v.Policy.Namespace), "the selected pods")
	w.noteWarnings(p)
	selected := slice.Filter(w.Pods, func(pod Workload) bool { return slices.Contains(pod.Policies, v.Policy.Key) })
	v.PodsRead = w.Listed && v.Policy.Selector != ""
	v.Pods, v.Pager = paginate(p, "policy", selected)
	if !v.Policy.Audit {
		v.Denials = group(c.readTraffic(ctx, p).denialsAt(v.Policy.Key, selected), shownProblems)
	}
}

// specOf returns the spec of an object as YAML, or "" for nil.
func specOf(o object.Object) (string, error) {
	if o == nil {
		return "", nil
	}
	spec, err := fieldOf(o, "spec")
	if err != nil {
		return "", err
	}
	text, err := yaml.JSONToYAML(spec)
	return string(text), err
}
