package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/analyze/ingresscheck"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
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

// locate sets the object of a finding, which may be a controller's workload or be missing from the input.
func (a *analysis) locate(k object.Key, f Finding) Finding {
	f.Key = k
	return cmp.Or(a.documents[k], a.controllerDocuments[k], &Document{}).locate(f)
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

// controllerVerdicts returns a verdict for each controller, and one for the assumed classes that have none.
func (a *analysis) controllerVerdicts() (list []Finding) {
	for _, c := range a.controllers {
		v, counts := ingresscheck.ControllerVerdict(c)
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
