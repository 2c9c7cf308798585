package migrate

import (
	"slices"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// SplitEarlier separates the objects that an earlier run has created, and that this run replaces, from the other
// documents. One of their originals must still exist, and be selected. The origin of an Ingress has no product.
func (c *Config) SplitEarlier(documents []analyze.Document, selects func(foreign.Origin) bool) (input, earlier []analyze.Document) {
	exists := c.originals(documents)
	repeated := func(o foreign.Origin) bool { return exists[o.Key] && selects(o) }
	for _, d := range documents {
		if slices.ContainsFunc(createdFrom(d), repeated) {
			earlier = append(earlier, d)
		} else {
			input = append(input, d)
		}
	}
	return input, earlier
}

// originals returns the objects of the input that can be converted. They include the results for Ingresses.
func (c *Config) originals(documents []analyze.Document) map[object.Key]bool {
	hasProduct := func(o foreign.Origin) bool { return o.Product != "" }
	exists := map[object.Key]bool{}
	for _, w := range c.Analysis.Pods {
		exists[w.Owner] = true
	}
	for _, d := range documents {
		switch {
		case d.Foreign != nil:
			exists[d.Foreign.Key] = true
		case d.Workload != nil:
			exists[d.Workload.Owner] = true
		case !slices.ContainsFunc(createdFrom(d), hasProduct):
			exists[d.Key] = true
		}
	}
	return exists
}

// createdFrom returns the originals of an object that a conversion has created. The annotation names an Ingress
// only by its namespace and name.
func createdFrom(d analyze.Document) []foreign.Origin {
	if d.Object == nil || d.Key.Kind == object.Ingress {
		return nil
	}
	origins := foreign.Origins(d.Object)
	if n, isName := key.ParseName(d.Object.GetAnnotations()[foreign.OriginAnnotation]); isName && len(origins) == 0 {
		return []foreign.Origin{{Key: n.Object(object.Ingress)}}
	}
	if foreign.IsEdited(d.Object) {
		return nil
	}
	return origins
}

// noteOrphans reports the policies and routes whose originals are gone. A deletion can end a move, or revoke access.
func (c *Conversion) noteOrphans(converters Converters) {
	for _, d := range c.documents {
		kind, _ := routing.Describe(d.Key.Kind)
		grants := kind.IsRoute() || denialOf(d.Object) != nil
		if grants && c.Config.inNamespace(d.Key) && slices.ContainsFunc(createdFrom(d), converters.converts) {
			c.Note(Warning, "%s stays in effect, although its original is gone; delete it if you meant to revoke it, or else remove its annotation %s", d.Key, foreign.OriginAnnotation)
		}
	}
}
