package nginx

import (
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// checkAnnotations reports the annotations and defaults that the catalog does not count as identical.
func (r *reader) checkAnnotations() {
	names := slices.AppendSeq(slices.Collect(maps.Keys(r.values)), maps.Keys(r.in.class.Spec.DefaultAnnotations))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		r.checkAnnotation(name)
	}
	r.otherPrefixes()
}

func (r *reader) checkAnnotation(name string) {
	s, known := catalogIndex()[Annotation][name]
	switch {
	case !known:
		r.unknown(name)
	case !s.deviates(r.text):
	case s.Support == Unsupported:
		r.deny(name, "%s", s.Text)
	default:
		r.differs(name, "%s", s.Text)
	}
}

func isAnnotation(name string) bool {
	_, known := catalogIndex()[Annotation][name]
	return known
}

func annotationNames() []string { return key.Sorted(catalogIndex()[Annotation], strings.Compare) }

func (r *reader) unknown(name string) {
	hint := ""
	if near, exists := spelling.Nearest(name, annotationNames()); exists {
		hint = "; did you mean " + near + "?"
	}
	r.report(report.ReasonSettingIgnored, name, "the annotation is unknown, and ingress-nginx ignores it too%s", hint)
}

// otherPrefixes reports the annotations that have a usual prefix other than the class's, unless they have both.
func (r *reader) otherPrefixes() {
	for _, full := range key.Sorted(r.in.object.Annotations, strings.Compare) {
		prefix, name, _ := strings.Cut(full, "/")
		usual := prefix == DefaultPrefix || prefix == "ingress.kubernetes.io"
		if _, both := r.in.object.Annotations[r.in.prefix()+name]; usual && !both && isAnnotation(name) {
			p := condition.Problemf(report.ReasonSettingIgnored, "the annotation is ignored, because the class reads the prefix %s; correct it, or set annotationPrefix in IngressParameters %s", r.in.prefix(), r.in.class.Parameters)
			r.in.findings = append(r.in.findings, remark{Problem: p.At("%s", expansion.AnnotationField(full))})
		}
	}
}
