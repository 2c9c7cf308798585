package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/nginx"
)

// Controllers returns the installations of ingress-nginx among documents.
func Controllers(c Config, documents []Document) ([]*ingressnginx.Controller, error) {
	return newAnalysis(c, documents).findControllers()
}

func (a *analysis) findControllers() ([]*ingressnginx.Controller, error) {
	if a.c.Controllers != nil {
		return *a.c.Controllers, nil
	}
	if a.c.Standalone || a.c.Live && a.c.FetchConfigMap == nil {
		return nil, nil
	}
	pods := map[object.Key]*corev1.Pod{}
	for k, d := range a.controllerDocuments {
		pods[k] = d.Workload.Pod
	}
	return ingressnginx.Read(ingressnginx.Config{
		Objects: a.objects, Workloads: pods, Live: a.c.Live, FetchConfigMap: a.c.FetchConfigMap, Choices: a.c.Choices,
		HasAll: func(kind object.Kind) bool { return a.c.Live && a.listed(kind) },
	})
}

// readControllers reports the settings of each installation of ingress-nginx, and their effects on its Ingresses.
func (a *analysis) readControllers() (err error) {
	a.controllers, err = a.findControllers()
	if len(a.controllers) == 0 {
		return err
	}
	codes := map[ingressnginx.Effect]code.ID{
		ingressnginx.Differs: code.ControllerDiffers, ingressnginx.Unsupported: code.ControllerDiffers,
		ingressnginx.Converted: code.ControllerConverted, ingressnginx.Unknown: code.ControllerUnknown,
	}
	for _, c := range a.controllers {
		for _, f := range c.Findings {
			if id, reported := codes[f.Effect]; reported {
				a.findings = append(a.findings, a.locate(f.Object, Finding{Code: id, Severity: a.severity(id), Path: f.Field, Message: f.Message}))
			}
		}
	}
	for _, k := range a.keysOf(object.Ingress) {
		o := a.objects[k].(*networkingv1.Ingress)
		if c := ingressnginx.Owner(a.controllers, ingress.ClassName(o)); c != nil {
			for _, f := range c.Check(o) {
				a.reportDifference(k, code.IngressRestricted, f.Field, f.Message)
			}
		}
	}
	a.lintServingClasses()
	return nil
}

// locate sets the object of a finding, which may be a controller's workload or be missing from the input.
func (a *analysis) locate(k object.Key, f Finding) Finding {
	f.Key = k
	return cmp.Or(a.documents[k], a.controllerDocuments[k], &Document{}).locate(f)
}

// lintServingClasses reports lost limits, and a Gateway that serves the classes of two controllers.
func (a *analysis) lintServingClasses() {
	first := map[object.Key]*ingressnginx.Controller{}
	for _, k := range a.keysOf(object.IngressParameters) {
		p := a.objects[k].(*configv1.IngressParameters)
		gw := gatewayOf(k, &p.Spec)
		for _, c := range a.controllers {
			if c.ServedBy(p) {
				a.lintLimits(k, c)
			}
			switch {
			case !c.ServedBy(p):
			case first[gw] == nil:
				first[gw] = c
			case first[gw] != c:
				a.report(k, code.ControllerDiffers, "spec.additionalClasses", "%s serves the hosts of both %s and %s at one address; give each controller its own Gateway", gw, first[gw].Key(), c.Key())
			}
		}
	}
}

// lintLimits reports parameters that serve the classes of a controller without its limits.
func (a *analysis) lintLimits(k object.Key, c *ingressnginx.Controller) {
	for _, field := range c.Limit(a.objects[k].(*configv1.IngressParameters).Spec.DeepCopy()) {
		a.report(k, code.ControllerDiffers, "spec."+field, "allows more than %s does; aetherctl migrate --configmap %s prints the value", c.Key(), c.ConfigMap)
	}
}

// assumptions returns the settings for the classes of each controller.
func (a *analysis) assumptions() []Assumption {
	list := slices.Clone(a.c.Planned)
	for _, c := range a.controllers {
		next := Assumption{Classes: c.Classes, Ingress: c.Settings.Ingress, Gateway: c.Settings.Gateway}
		next.Ingress.AnnotationPrefix = cmp.Or(a.c.Assumed.Ingress.AnnotationPrefix, next.Ingress.AnnotationPrefix)
		next.Ingress.CommonSnippet = strings.TrimPrefix(next.Ingress.CommonSnippet, nginx.ClosingDirective) // the key has its own finding
		list = append(list, next)
	}
	return list
}

// lostRestrictions returns the keys that restrict an Ingress behind its controller, and that its assumed class lacks.
func (a *analysis) lostRestrictions(k object.Key) (keys []string) {
	name := ingress.ClassName(a.objects[k].(*networkingv1.Ingress))
	c := ingressnginx.Owner(a.controllers, name)
	if c == nil || !slices.Contains(a.assumedClasses, name) {
		return nil
	}
	for _, f := range c.Findings {
		if f.Effect == ingressnginx.Unsupported {
			keys = append(keys, "the controller's "+f.Field)
		}
	}
	return slices.Compact(keys)
}

// controllerVerdicts returns a verdict for each controller, and one for the assumed classes that have none.
func (a *analysis) controllerVerdicts() (list []Finding) {
	for _, c := range a.controllers {
		v, counts := controllerVerdict(c)
		message := "controller " + string(v)
		if len(counts) > 0 {
			message += " (settings: " + strings.Join(counts, ", ") + ")"
		}
		list = append(list, a.locate(c.Key(), Finding{Code: code.ControllerVerdict, Severity: code.Info, Controller: v, Message: message}))
	}
	unowned := slices.DeleteFunc(slices.Clone(a.assumedClasses), func(name string) bool { return ingressnginx.Owner(a.controllers, name) != nil })
	if len(unowned) > 0 {
		list = append(list, Finding{Code: code.ControllerVerdict, Severity: code.Info, Controller: Unknown, Message: fmt.Sprintf(
			"Controller %s: the verdicts for the Ingresses %s do not cover its flags, ConfigMap and Service", Unknown, describeClasses(unowned))})
	}
	return list
}

// controllerVerdict returns the verdict for a controller, and the number of its findings with each verdict.
func controllerVerdict(c *ingressnginx.Controller) (verdict Verdict, counts []string) {
	verdicts := map[ingressnginx.Effect]Verdict{ingressnginx.Unsupported: Unsupported, ingressnginx.Unknown: Unknown, ingressnginx.Differs: Different}
	found := map[Verdict]int{}
	for _, f := range c.Findings {
		found[verdicts[f.Effect]]++
	}
	for _, v := range []Verdict{Unsupported, Unknown, Different} {
		if found[v] > 0 {
			verdict = cmp.Or(verdict, v)
			counts = append(counts, fmt.Sprintf("%d %s", found[v], v))
		}
	}
	return cmp.Or(verdict, Identical), counts
}
