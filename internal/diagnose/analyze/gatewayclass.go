package analyze

import (
	"cmp"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/route"
)

// classProducts returns the product of each GatewayClass in the input. Istio creates its class itself.
func (a *analysis) classProducts() map[string]foreign.Product {
	all := map[string]foreign.Product{foreign.IstioClass: foreign.Istio}
	for _, k := range a.keysOf(object.GatewayClass) {
		if class := a.documents[k].Object.(*gatewayv1.GatewayClass); string(class.Spec.ControllerName) != a.c.ControllerName {
			all[k.Name] = foreign.ProductOfClass(class)
		}
	}
	return all
}

// assumeGatewayClasses decides which classes of other products are analyzed as Aether's. A class keeps its controller
// once one of its Gateways has a successor, even if the class is not in the input.
func (a *analysis) assumeGatewayClasses() {
	gateways := map[object.Key][]object.Key{}
	for _, k := range a.keysOf(object.Gateway) {
		if class := a.classOf(k); !a.isOwnClass(class) {
			gateways[class] = append(gateways[class], k)
		}
	}
	if len(gateways) == 0 {
		return
	}
	products := a.classProducts()
	converted, shared := a.gatewaysWithSuccessors()
	for class, list := range gateways {
		hasCopy := slices.ContainsFunc(list, func(k object.Key) bool { return converted[k] })
		sharesRoutes := slices.ContainsFunc(list, func(k object.Key) bool { return shared[k] })
		switch {
		case a.mayStub(class) && (hasCopy || sharesRoutes && a.hasProducts()):
			a.putStub(class, &gatewayv1.GatewayClass{Spec: gatewayv1.GatewayClassSpec{ControllerName: standInDomain + "/other"}})
			delete(a.stubs, class) // Otherwise addStubs would replace it.
			a.report(list[0], code.Absent, "spec.gatewayClassName", "%s is not in the input; assuming that another controller manages it", class)
		case a.c.AssumeGatewayClass && !a.c.Standalone && a.objects[class] != nil && products[class.Name] != "" && !hasCopy && !sharesRoutes:
			a.assumeClass(class, products[class.Name], list)
		}
	}
}

func (a *analysis) hasProducts() bool {
	return slices.ContainsFunc(a.foreign, func(d *Document) bool { return d.Foreign.Product != "" })
}

func (a *analysis) assumeClass(class object.Key, product foreign.Product, gateways []object.Key) {
	o := a.objects[class].(*gatewayv1.GatewayClass).DeepCopy()
	o.Spec = gatewayv1.GatewayClassSpec{ControllerName: gatewayv1.GatewayController(a.c.ControllerName)}
	a.objects[class] = o
	a.report(class, code.GatewayClassAssumed, "spec.controllerName",
		"belongs to %s; assuming that Aether serves its Gateways with default parameters (--assume-class=false leaves them out)", product.Title())
	for _, k := range gateways {
		gw := a.objects[k].(*gatewayv1.Gateway).DeepCopy()
		cmp.Or(gw.Spec.Infrastructure, &gatewayv1.GatewayInfrastructure{}).ParametersRef = nil
		a.objects[k] = gw
	}
	a.assumedGateways = append(a.assumedGateways, gateways...)
}

// classOf returns the class of a Gateway, or the zero key for any other object.
func (a *analysis) classOf(k object.Key) object.Key {
	if gw, is := a.objects[k].(*gatewayv1.Gateway); is {
		return object.Key{Kind: object.GatewayClass, Name: string(gw.Spec.GatewayClassName)}
	}
	return object.Key{}
}

func (a *analysis) isOwnClass(k object.Key) bool {
	if class, is := a.objects[k].(*gatewayv1.GatewayClass); is {
		return string(class.Spec.ControllerName) == a.c.ControllerName
	}
	return k.Name == DefaultClass
}

// gatewaysWithSuccessors returns the Gateways that were converted, and those that share a route with Aether.
func (a *analysis) gatewaysWithSuccessors() (converted, shared map[object.Key]bool) {
	converted, shared = map[object.Key]bool{}, map[object.Key]bool{}
	for origin := range a.origins() {
		converted[origin.Key] = true
	}
	for k, r := range a.readRoutes() {
		var parents []object.Key
		for _, ref := range r.Parents {
			p, _ := route.ParentOf(k.Namespace, &ref)
			parents = append(parents, p.Object(p.Kind))
		}
		served := slices.ContainsFunc(parents, func(p object.Key) bool { return a.isOwnClass(a.classOf(p)) })
		for _, p := range parents {
			shared[p] = shared[p] || served
		}
	}
	return converted, shared
}
