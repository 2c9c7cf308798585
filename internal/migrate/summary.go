package migrate

import (
	"slices"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/report"
)

// printed returns the outputs that are in the selected namespace, and the grants that they need.
func (c *Conversion) printed() []*output {
	return slices.DeleteFunc(slices.Clone(c.outputs), func(out *output) bool {
		needed := slices.ContainsFunc(out.subjects, func(s *Subject) bool { return c.Config.inNamespace(s.Key) })
		return !c.Config.inNamespace(out.key) && (!needed || out.key.Kind != object.ReferenceGrant)
	})
}

func (c *Conversion) isSelected(s *Subject) bool {
	return c.Config.inNamespace(s.Key) || s.required || slices.ContainsFunc(c.outputs, func(out *output) bool {
		return c.Config.inNamespace(out.key) && slices.Contains(out.subjects, s)
	})
}

// serves reports whether applying the object can make Aether serve requests.
func (out *output) serves() bool {
	d, _ := routing.Describe(out.key.Kind)
	return d.IsRoute() || d.Kind == object.Gateway || d.Kind == object.ListenerSet
}

// result returns the sections. Gateways and routes come last, so that none is served without its policies.
func (c *Conversion) result() Result {
	printed := c.printed()
	c.noteNextSteps(printed)
	early, late := map[*Subject][]object.Object{}, map[*Subject][]object.Object{}
	for _, out := range printed {
		s := out.subjects[slices.IndexFunc(out.subjects, c.isSelected)]
		if out.serves() {
			late[s] = append(late[s], out.object)
		} else {
			early[s] = append(early[s], out.object)
		}
	}
	var first, last Result
	counts := map[analyze.Verdict]int{}
	for _, s := range c.subjects {
		if !c.isSelected(s) || s.Raw == nil && len(s.Notes)+len(s.Merge)+len(early[s])+len(late[s]) == 0 {
			continue
		}
		s.Verdict = VerdictOf(s.Section)
		s.printsVerdict = true
		counts[s.Verdict]++
		if len(late[s]) == 0 {
			s.Objects = early[s]
			first = append(first, s.Section)
			continue
		}
		s.Objects = late[s]
		first = append(first, Section{Objects: early[s]})
		last = append(last, s.Section)
	}
	var total Section
	total.Note(Info, "", "objects: %s", analyze.CountVerdicts(counts))
	return slices.Concat(Result{c.general}, first, last, Result{total})
}

func (c *Conversion) noteNextSteps(printed []*output) {
	var outside []string
	for _, out := range printed {
		namespace := c.Objects[object.Key{Kind: object.Namespace, Name: out.key.Namespace}]
		if d, _ := routing.Describe(out.key.Kind); d.SelectsPods() && (namespace == nil || namespace.GetLabels()[mesh.ManagedLabel] != "true") {
			outside = slice.AppendNew(outside, out.key.Namespace)
		}
	}
	if len(outside) > 0 {
		c.Note(Info, "the policies for pods take effect once their namespaces have the label %s=true: %s", mesh.ManagedLabel, report.Abbreviate(outside))
	}
	if len(outside) > 0 && c.Config.Analysis.Mesh == analyze.MeshDisabled {
		c.Note(Error, "the policies for pods have no effect, because the mesh is disabled; set the Helm value mesh.enabled")
	}
	for _, d := range c.earlier {
		if c.byKey[d.Key] == nil && c.Config.inNamespace(d.Key) {
			c.Note(Warning, "%s comes from an earlier conversion and is not part of this result; delete it after you apply the result", d.Key)
		}
	}
}
