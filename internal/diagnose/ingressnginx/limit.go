package ingressnginx

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
)

// Limit narrows the parameters of a class to the namespaces and annotations that the controller allows. It returns
// the names of the fields that it has changed.
func (c *Controller) Limit(spec *configv1.IngressParametersSpec) (changed []string) {
	own := &c.Settings.Ingress
	if !ptr.Deref(own.AllowSnippets, true) && ptr.Deref(spec.AllowSnippets, true) {
		spec.AllowSnippets = new(false)
		changed = append(changed, "allowSnippets")
	}
	if nginx.Exceeds(spec.MaxAnnotationRisk, own.MaxAnnotationRisk) {
		spec.MaxAnnotationRisk = own.MaxAnnotationRisk
		changed = append(changed, "maxAnnotationRisk")
	}
	for _, r := range ptr.Deref(own.NamespaceSelector, metav1.LabelSelector{}).MatchExpressions {
		spec.NamespaceSelector = cmp.Or(spec.NamespaceSelector, &metav1.LabelSelector{})
		if !requires(spec.NamespaceSelector, r) {
			spec.NamespaceSelector.MatchExpressions = append(spec.NamespaceSelector.MatchExpressions, r)
			changed = append(changed, "namespaceSelector")
		}
	}
	return slices.Compact(changed)
}

func requires(s *metav1.LabelSelector, r metav1.LabelSelectorRequirement) bool {
	value, has := s.MatchLabels[r.Key]
	return has && r.Operator == metav1.LabelSelectorOpIn && slices.Contains(r.Values, value) ||
		slices.ContainsFunc(s.MatchExpressions, func(own metav1.LabelSelectorRequirement) bool { return own.String() == r.String() })
}

// convertNamespaces converts the flags that select namespaces. If one cannot be read, no namespace is selected.
func (c *Controller) convertNamespaces() {
	var all []metav1.LabelSelectorRequirement
	for _, f := range []struct{ name, prefix string }{{"watch-namespace", corev1.LabelMetadataName + "="}, {"watch-namespace-selector", ""}} {
		value := c.flags[f.name].value
		if value == "" {
			continue
		}
		list, err := parseSelector(f.prefix + value)
		if err != nil {
			c.report(Unknown, c.at(f.name), "--%s cannot be converted, so namespaceSelector selects no namespace: %v", f.name, err)
			list = []metav1.LabelSelectorRequirement{{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpDoesNotExist}}
		} else {
			c.report(Converted, c.at(f.name), "--%s: the IngressParameters need a namespaceSelector", f.name)
		}
		all = append(all, list...)
	}
	if len(all) > 0 {
		c.Settings.Ingress.NamespaceSelector = &metav1.LabelSelector{MatchExpressions: all}
	}
}

// parseSelector is like [metav1.ParseToLabelSelector], which lacks != and loses the conditions of a repeated key.
func parseSelector(text string) (list []metav1.LabelSelectorRequirement, err error) {
	operators := map[selection.Operator]metav1.LabelSelectorOperator{
		selection.Equals: metav1.LabelSelectorOpIn, selection.DoubleEquals: metav1.LabelSelectorOpIn, selection.In: metav1.LabelSelectorOpIn,
		selection.NotEquals: metav1.LabelSelectorOpNotIn, selection.NotIn: metav1.LabelSelectorOpNotIn,
		selection.Exists: metav1.LabelSelectorOpExists, selection.DoesNotExist: metav1.LabelSelectorOpDoesNotExist,
	}
	requirements, err := labels.ParseToRequirements(text)
	for _, r := range requirements {
		operator, known := operators[r.Operator()]
		if !known {
			return nil, errors.New("a namespaceSelector cannot compare numbers")
		}
		list = append(list, metav1.LabelSelectorRequirement{Key: r.Key(), Operator: operator, Values: slices.Sorted(slices.Values(r.ValuesUnsorted()))})
	}
	return list, err
}

// skips reports whether the input shows that the controller does not watch a namespace.
func (c *Controller) skips(namespace string) bool {
	if only := c.flags["watch-namespace"].value; only != "" && only != namespace {
		return true
	}
	o := c.in.Objects[object.Key{Kind: object.Namespace, Name: namespace}]
	selector, err := labels.Parse(c.flags["watch-namespace-selector"].value)
	return o != nil && err == nil && !selector.Matches(labels.Merge(o.GetLabels(), labels.Set{corev1.LabelMetadataName: namespace}))
}

// versionDefaults returns the defaults of the keys that depend on the controller's version, if that is known.
func (c *Controller) versionDefaults() map[string]string {
	defaults, running := map[string]string{}, c.version()
	if running == nil || c.SettingsUnknown {
		return defaults
	}
	defaults[nginx.SnippetsKey] = strconv.FormatBool(running.LessThan(version.MajorMinor(1, 9)))
	if running.LessThan(version.MajorMinor(1, 12)) {
		defaults[nginx.CrossNamespaceKey] = "true"
	} else {
		defaults[nginx.RiskKey] = string(configv1.AnnotationRiskHigh)
	}
	return defaults
}

var imageVersion = regexp.MustCompile(`:(?:v|nginx-)?([01]\.\d+\.\d+)[^/]*$`)

// version returns the version in the tag of the image, or nil.
func (c *Controller) version() *version.Version {
	if c.pod == nil {
		return nil
	}
	tag := imageVersion.FindStringSubmatch(c.pod.Spec.Containers[c.container].Image)
	if tag == nil {
		return nil
	}
	v, _ := version.ParseGeneric(tag[1]) // nil if a number is too large
	return v
}
