package ingressnginx

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/version"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// ingressCheck compares what a controller and a class of Aether do with one Ingress.
type ingressCheck struct {
	c        *Controller
	o        *networkingv1.Ingress
	findings []Finding
}

// Check returns the differences that the controller's settings cause for an Ingress of its classes.
func (c *Controller) Check(o *networkingv1.Ingress) []Finding {
	x := &ingressCheck{c: c, o: o}
	x.snippets()
	x.blockLists()
	x.globalAlternative()
	if c.pod != nil {
		x.class()
		x.namespace()
		x.features()
	}
	return x.findings
}

func (x *ingressCheck) report(effect Effect, field, format string, args ...any) {
	x.findings = append(x.findings, place{nameOf(x.o).Object(object.Ingress), field}.finding(effect, format, args...))
}

// ignored reports an Ingress that only Aether would serve.
func (x *ingressCheck) ignored(field, why string) {
	x.report(Exposes, field, "%s ignores the Ingress because of %s, but Aether would serve it; change or delete the Ingress", x.c.Key(), why)
}

// annotation returns the value and the field of an annotation.
func (x *ingressCheck) annotation(short string) (value, field string) {
	name := x.c.flags["annotations-prefix"].value + "/" + short
	return strings.TrimSpace(x.o.Annotations[name]), expansion.AnnotationField(name)
}

func (x *ingressCheck) class() {
	c, name := x.c, ingress.ClassName(x.o)
	switch byField := x.o.Spec.IngressClassName != nil; {
	case name == "" || c.assigned:
	case !byField && !c.isNamed(name):
		x.ignored(expansion.AnnotationField(ingress.ClassAnnotation), "--ingress-class="+c.flags["ingress-class"].value)
	case byField && c.in.class(name) == nil && (c.in.HasAll(object.IngressClass) || slices.ContainsFunc(c.in.classes, c.accepts)):
		x.ignored("spec.ingressClassName", "the missing IngressClass "+name)
	}
}

func (x *ingressCheck) namespace() {
	const field = "metadata.namespace"
	if only := x.c.flags["watch-namespace"].value; only != "" && only != x.o.Namespace {
		x.ignored(field, "--watch-namespace="+only)
	}
	text := x.c.flags["watch-namespace-selector"].value
	selector, err := labels.Parse(text)
	switch namespace := x.c.in.Objects[object.Key{Kind: object.Namespace, Name: x.o.Namespace}]; {
	case text == "":
	case err != nil:
		x.report(Exposes, field, "%s may ignore the Ingress, because its --watch-namespace-selector cannot be read: %v", x.c.Key(), err)
	case namespace == nil:
		x.report(Exposes, field, "whether --watch-namespace-selector of %s selects the Ingress is unknown; add Namespace %s to the input", x.c.Key(), x.o.Namespace)
	case !selector.Matches(labels.Set(namespace.GetLabels())):
		x.ignored(field, "--watch-namespace-selector="+text)
	}
}

func isTrue(text string) bool {
	on, err := strconv.ParseBool(text)
	return err == nil && on
}

// features reports the use of features that a flag turns off.
func (x *ingressCheck) features() {
	if x.c.enabled("disable-catch-all") && x.o.Spec.DefaultBackend != nil {
		x.ignored("spec.defaultBackend", "--disable-catch-all")
	}
	if value, field := x.annotation("ssl-passthrough"); isTrue(value) && !x.c.enabled("enable-ssl-passthrough") {
		x.report(Exposes, field, "%s lacks --enable-ssl-passthrough, but Aether would pass connections through; remove the annotation", x.c.Key())
	}
	if !x.c.enabled("disable-svc-external-name") {
		return
	}
	x.externalName(x.o.Spec.DefaultBackend, "spec.defaultBackend")
	for i, rule := range x.o.Spec.Rules {
		for j := 0; rule.HTTP != nil && j < len(rule.HTTP.Paths); j++ {
			x.externalName(&rule.HTTP.Paths[j].Backend, expansion.FieldOf(expansion.PathName(i, j))+".backend")
		}
	}
}

func (x *ingressCheck) externalName(b *networkingv1.IngressBackend, field string) {
	to, _ := expansion.BackendOf(x.o.Namespace, b, field)
	if s := x.c.in.service(to.Service); s != nil && s.Spec.Type == corev1.ServiceTypeExternalName {
		x.report(Exposes, field, "%s has --disable-svc-external-name, but a converted route would reach Service %s; remove the backend", x.c.Key(), to.Service)
	}
}

func (x *ingressCheck) snippets() {
	for _, name := range []string{"auth-snippet", "configuration-snippet", "modsecurity-snippet", "server-snippet", "stream-snippet"} {
		value, field := x.annotation(name)
		if value == "" {
			continue
		}
		switch by, known := x.c.forbidsSnippets(); {
		case by != "":
			x.report(Exposes, field, "%s forbids snippets by the key %s, but Aether would apply this one; remove the annotation", x.c.Key(), by)
		case !known:
			x.report(Unknown, field, "whether %s allows snippets is unknown, and Aether applies this one; set allow-snippet-annotations in its ConfigMap", x.c.Key())
		}
	}
}

var imageVersion = regexp.MustCompile(`:(?:v|nginx-)?([01]\.\d+\.\d+)[^/]*$`)

// forbidsSnippets returns the key whose value or default forbids snippets, or "".
func (c *Controller) forbidsSnippets() (by string, known bool) {
	const allowKey, riskKey = "allow-snippet-annotations", "annotations-risk-level"
	running := c.version()
	since := func(minor uint) bool { return running != nil && running.AtLeast(version.MajorMinor(1, minor)) }
	switch allow, risk := c.data[allowKey], c.data[riskKey]; {
	case c.SettingsUnknown:
		return "", false
	case !isTrue(allow) && (allow != "" || since(9)):
		return allowKey, true
	case !strings.EqualFold(risk, "Critical") && (risk != "" || since(12)):
		return riskKey, true
	default:
		return "", allow != "" || running != nil
	}
}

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

var endsSnippet = regexp.MustCompile(`\bbreak\s*;`)

// blockLists reports a snippet that can end before the block lists, which follow it in the class's snippet.
func (x *ingressCheck) blockLists() {
	snippet, field := x.annotation("configuration-snippet")
	for _, name := range []string{"block-user-agents", "block-referers"} {
		if x.c.data[name] != "" && endsSnippet.MatchString(snippet) {
			x.report(Differs, field, "while Aether serves the Ingress, requests that reach break skip the key %s; repeat its condition at the start of the snippet", name)
		}
	}
}
