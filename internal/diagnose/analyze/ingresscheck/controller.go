package ingresscheck

import (
	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
)

// lintControllers reports the settings of each installation of ingress-nginx, and their effects on its Ingresses.
func (x *checker) lintControllers() {
	if len(x.Controllers) == 0 {
		return
	}
	codes := map[ingressnginx.Effect]code.ID{
		ingressnginx.Differs: code.ControllerDiffers, ingressnginx.Unsupported: code.ControllerDiffers,
		ingressnginx.Converted: code.ControllerConverted, ingressnginx.Unknown: code.ControllerUnknown,
	}
	for _, c := range x.Controllers {
		for _, f := range c.Findings {
			if id, reported := codes[f.Effect]; reported {
				x.report(f.Object, id, f.Field, "%s", f.Message)
			}
		}
	}
	for _, k := range x.Ingresses {
		o := x.Objects[k].(*networkingv1.Ingress)
		if c := ingressnginx.Owner(x.Controllers, ingress.ClassName(o)); c != nil {
			for _, f := range c.Check(o) {
				x.findings = append(x.findings, Finding{Object: k, Code: code.IngressRestricted, Path: f.Field, Message: f.Message, Differs: true})
			}
		}
	}
	x.lintServingClasses()
}

// lintServingClasses reports lost limits, and a Gateway that serves the classes of two controllers.
func (x *checker) lintServingClasses() {
	first := map[object.Key]*ingressnginx.Controller{}
	for _, k := range x.Parameters {
		p := x.Objects[k].(*configv1.IngressParameters)
		gw := GatewayOf(k, &p.Spec)
		for _, c := range x.Controllers {
			if c.ServedBy(p) {
				x.lintLimits(k, c)
			}
			switch {
			case !c.ServedBy(p):
			case first[gw] == nil:
				first[gw] = c
			case first[gw] != c:
				x.report(k, code.ControllerDiffers, "spec.additionalClasses", "%s serves the hosts of both %s and %s at one address; give each controller its own Gateway", gw, first[gw].Key(), c.Key())
			}
		}
	}
}

// lintLimits reports parameters that serve the classes of a controller without its limits.
func (x *checker) lintLimits(k object.Key, c *ingressnginx.Controller) {
	for _, field := range c.Limit(x.Objects[k].(*configv1.IngressParameters).Spec.DeepCopy()) {
		x.report(k, code.ControllerDiffers, "spec."+field, "allows more than %s does; aetherctl migrate --configmap %s prints the value", c.Key(), c.ConfigMap)
	}
}
