package ingressnginx

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/ingress/nginx"
)

// ingressCheck compares what a controller and a class of Aether do with one Ingress.
type ingressCheck struct {
	c        *Controller
	o        *networkingv1.Ingress
	findings []Finding
}

// Check returns the differences that the controller's settings cause for an Ingress of its classes.
func (c *Controller) Check(o *networkingv1.Ingress) []Finding {
	if c.skips(o.Namespace) {
		return nil
	}
	x := &ingressCheck{c: c, o: o}
	x.snippets()
	x.globalAlternative()
	x.globalCheck()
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
	if x.c.flags["watch-namespace-selector"].value != "" && x.c.in.Objects[object.Key{Kind: object.Namespace, Name: x.o.Namespace}] == nil {
		x.report(Unknown, "metadata.namespace", "whether --watch-namespace-selector of %s selects the Ingress is unknown; add Namespace %s to the input", x.c.Key(), x.o.Namespace)
	}
}

// IsTrue reports whether ingress-nginx reads the value of an annotation as true.
func IsTrue(text string) bool {
	on, err := strconv.ParseBool(text)
	return err == nil && on
}

// AllowsExternalNames reports whether the controller forwards to ExternalName Services.
func (c *Controller) AllowsExternalNames() bool { return !c.enabled("disable-svc-external-name") }

// features reports the use of features that a flag turns off.
func (x *ingressCheck) features() {
	if x.c.enabled("disable-catch-all") && x.o.Spec.DefaultBackend != nil {
		x.ignored("spec.defaultBackend", "--disable-catch-all")
	}
	if value, field := x.annotation("ssl-passthrough"); IsTrue(value) && !x.c.enabled("enable-ssl-passthrough") {
		x.report(Exposes, field, "%s lacks --enable-ssl-passthrough, but Aether would pass connections through; remove the annotation", x.c.Key())
	}
	if x.c.AllowsExternalNames() {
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

// snippets reports the snippets of which the input does not show whether the controller allows them.
func (x *ingressCheck) snippets() {
	if !x.c.SettingsUnknown && (x.c.data[nginx.SnippetsKey] != "" || x.c.version() != nil) {
		return
	}
	for _, name := range nginx.SnippetAnnotations() {
		if value, field := x.annotation(name); value != "" {
			x.report(Unknown, field, "whether %s allows snippets is unknown, and Aether applies this one; set %s in its ConfigMap", x.c.Key(), nginx.SnippetsKey)
		}
	}
}
