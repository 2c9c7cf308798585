package ingress

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
)

// chartGateway is the Gateway that the Helm chart creates.
const chartGateway = "aether-ingress"

// className is the name of the class on a Gateway that exists already. It replaces none of the chart's objects.
const className = "aether-nginx"

// plan assigns the controllers of ingress-nginx to Gateways.
type plan struct {
	config      *Config
	objects     map[object.Key]object.Object // the input
	ingresses   []*networkingv1.Ingress
	parameters  []*configv1.IngressParameters // those with the dialect IngressNginx
	controllers []*ingressnginx.Controller

	gateway   key.Name           // the Gateway for a single controller, or for an unknown one
	classes   []*class           // one for each controller to convert
	documents []analyze.Document // the input as it is once the classes are applied
	withheld  []object.Key       // the Ingresses that are missing from documents, because Aether must not serve them
}

// newPlan converts the controllers. It sets the assumptions of c for the classes and Gateways that are missing.
func newPlan(c *Config, documents []analyze.Document) (*plan, error) {
	c.Analysis.Choices = c.Choices
	controllers, err := analyze.Controllers(c.Analysis, documents)
	if err != nil {
		return nil, err
	}
	c.Analysis.Controllers = &controllers
	p := &plan{config: c, objects: map[object.Key]object.Object{}, controllers: controllers, documents: slices.Clone(documents)}
	p.index()
	p.gateway = p.defaultGateway()
	if p.takesUnowned() {
		c.Analysis.Assumed = assumeOn(p.gateway, c.Analysis.Assumed)
	}
	for _, controller := range c.Chosen(controllers) {
		if !p.converts(controller) {
			continue
		}
		x := p.place(controller)
		if other := p.occupant(x); other != nil {
			return nil, fmt.Errorf("several controllers would share Gateway %s (%s and %s); choose one with --configmap, and give each its own Gateway", x.gateway, other.Key(), controller.Key())
		}
		p.add(x)
	}
	return p, nil
}

// takesUnowned reports whether Ingresses without a known controller are converted. Beside known controllers, the user
// must name them and their Gateway.
func (p *plan) takesUnowned() bool {
	return len(p.controllers) == 0 || len(p.config.Ingresses) > 0 && p.config.Gateway != key.Name{}
}

// covers reports whether the plan has a Gateway for an Ingress that Aether does not serve yet.
func (p *plan) covers(o *networkingv1.Ingress) bool {
	return p.classOf(o) != nil || p.takesUnowned() && ingressnginx.Owner(p.controllers, ingress.ClassName(o)) == nil
}

func (p *plan) index() {
	for _, d := range p.documents {
		if d.Object == nil || p.objects[d.Key] != nil {
			continue
		}
		p.objects[d.Key] = d.Object
		switch o := d.Object.(type) {
		case *networkingv1.Ingress:
			p.ingresses = append(p.ingresses, o)
		case *configv1.IngressParameters:
			if o.Spec.Dialect == configv1.IngressDialectNginx {
				p.parameters = append(p.parameters, o)
			}
		}
	}
}

func gatewayOf(p *configv1.IngressParameters) key.Name {
	return key.Name{Namespace: p.Namespace, Name: string(p.Spec.GatewayRef.Name)}
}

func (p *plan) defaultGateway() key.Name {
	if len(p.parameters) > 0 {
		return cmp.Or(p.config.Gateway, gatewayOf(p.parameters[0]))
	}
	return cmp.Or(p.config.Gateway, key.Name{Namespace: p.config.Analysis.ReleaseNamespace, Name: chartGateway})
}

// parametersOn returns the parameters of the classes that a Gateway has already.
func (p *plan) parametersOn(gateway key.Name) []*configv1.IngressParameters {
	return slices.DeleteFunc(slices.Clone(p.parameters), func(o *configv1.IngressParameters) bool { return gatewayOf(o) != gateway })
}

// namesOn returns the class names that a Gateway has taken over from other controllers.
func (p *plan) namesOn(gateway key.Name) (names []string) {
	for _, o := range p.parametersOn(gateway) {
		names = slice.AppendNew(names, o.Spec.AdditionalClasses...)
	}
	return names
}

// converts reports whether the command is about a controller.
func (p *plan) converts(c *ingressnginx.Controller) bool {
	selected := func(o *networkingv1.Ingress) bool {
		return c.Owns(ingress.ClassName(o)) && p.config.selects(migrate.KeyOf(object.Ingress, o))
	}
	switch {
	case p.config.ConfigMap != (key.Name{}) || len(p.config.Classes) > 0:
		return true
	case slices.ContainsFunc(p.parameters, c.ServedBy):
		return false
	case len(c.Classes) == 0 && len(p.parameters) > 0: // Aether may have taken over its IngressClass
		return false
	case len(p.controllers) == 1 && len(p.parameters) == 0, slices.ContainsFunc(p.ingresses, selected):
		return true
	}
	return len(p.config.Ingresses) == 0 && (p.config.Namespace == "" || p.config.Namespace == c.Key().Namespace)
}

// place selects the Gateway of a controller, and the names of its objects.
func (p *plan) place(c *ingressnginx.Controller) *class {
	x := &class{controller: c, gateway: p.gateway}
	name := className
	alone := len(p.controllers) == 1 && !slices.ContainsFunc(p.parameters, func(o *configv1.IngressParameters) bool {
		return len(o.Spec.AdditionalClasses) > 0 && !c.ServedBy(o)
	})
	if !alone {
		name = p.nameFor(c)
	}
	serving := slices.IndexFunc(p.parameters, c.ServedBy)
	switch {
	case p.config.Gateway != (key.Name{}):
	case serving >= 0:
		x.gateway = gatewayOf(p.parameters[serving])
	case !alone || !p.keepsRestrictions(p.gateway, c):
		name = p.nameFor(c)
		x.gateway = key.Name{Namespace: p.config.Analysis.ReleaseNamespace, Name: name}
		x.newGateway = p.objects[x.gateway.Object(object.Gateway)] == nil
	}
	if x.gateway.Name == p.nameFor(c) { // a later run replaces the objects of the first
		name = x.gateway.Name
	}
	x.name = key.Name{Namespace: x.gateway.Namespace, Name: name}
	if on := p.parametersOn(x.gateway); len(on) > 0 {
		x.existing = on[max(0, slices.IndexFunc(on, c.ServedBy))].DeepCopy()
		x.served = c.ServedBy(x.existing)
	}
	return x
}

// nameFor returns a name that neither the chart nor the class of another controller has.
func (p *plan) nameFor(c *ingressnginx.Controller) string {
	base := c.Key().Name
	if i := slices.IndexFunc(c.Classes, func(name string) bool { return name != "" }); i >= 0 {
		base = c.Classes[i]
	}
	base = "aether-" + strings.NewReplacer(".", "-", "/", "-", "_", "-").Replace(strings.ToLower(base))
	for n := 1; ; n++ {
		name := migrate.Numbered(base, n)
		planned := slices.ContainsFunc(p.classes, func(x *class) bool { return x.name.Name == name })
		applied := slices.ContainsFunc(p.parameters, func(o *configv1.IngressParameters) bool { return o.Name == name && !c.ServedBy(o) })
		if name != chartGateway && !planned && !applied {
			return name
		}
	}
}

// occupant returns another controller whose Gateway a class would join, or nil.
func (p *plan) occupant(x *class) *ingressnginx.Controller {
	for _, other := range p.classes {
		if other.gateway == x.gateway {
			return other.controller
		}
	}
	for _, other := range p.controllers {
		if !x.served && slices.ContainsFunc(p.parametersOn(x.gateway), other.ServedBy) {
			return other
		}
	}
	return nil
}

// classOf returns the conversion of the controller to which an Ingress belongs, or nil.
func (p *plan) classOf(o *networkingv1.Ingress) *class {
	if i := slices.IndexFunc(p.classes, func(x *class) bool { return x.controller.Owns(ingress.ClassName(o)) }); i >= 0 {
		return p.classes[i]
	}
	return nil
}

// hasClass reports whether the input or the result gives a Gateway a class with the dialect IngressNginx.
func (p *plan) hasClass(gateway key.Name) bool {
	return len(p.parametersOn(gateway)) > 0 || slices.ContainsFunc(p.classes, func(x *class) bool { return x.gateway == gateway && len(x.names) > 0 })
}
