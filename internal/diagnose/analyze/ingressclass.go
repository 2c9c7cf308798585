package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/analyze/ingresscheck"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// assumedName is the name of the assumed objects, unless the input uses it.
const assumedName = "assumed"

// Assumption configures the IngressClass that is assumed for the Ingresses of ingress-nginx that no IngressClass of
// Aether serves.
type Assumption struct {
	// Disabled leaves those Ingresses unserved. Standalone implies it.
	Disabled bool
	// Classes holds the sorted class names of an entry of Config.Planned. "" stands for no class.
	Classes []string
	// Namespace holds the parameters and the Gateway. The default is the release namespace.
	Namespace string
	// Ingress is the class's parameters. The analysis sets the classes to serve. The default dialect is IngressNginx.
	// If gatewayRef names a Gateway of the input, that Gateway is used with its own parameters.
	Ingress configv1.IngressParametersSpec
	// Gateway is the parameters of the assumed Gateway. The default of backends.allowExternalNames is true.
	Gateway configv1.GatewayParametersSpec
}

// keysOf returns the keys of the valid input objects of a kind, sorted.
func (a *analysis) keysOf(kind object.Kind) (keys []object.Key) {
	for k := range a.documents {
		if k.Kind == kind && !a.rejected[k] {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, object.Key.Compare)
	return keys
}

// mayStub reports whether an object is missing for a reason other than that it does not exist.
func (a *analysis) mayStub(k object.Key) bool {
	return a.objects[k] == nil && (a.rejected[k] || !a.wouldHave(k))
}

// completeIngressClasses creates stubs for the missing parameters and Gateways of Aether's IngressClasses.
func (a *analysis) completeIngressClasses() {
	note := func(from, to object.Key, path, what string) {
		if !a.rejected[to] {
			a.report(from, code.Absent, path, "%s is not in the input; assuming %s", to, what)
		}
	}
	for _, k := range a.keysOf(object.IngressClass) {
		spec := a.objects[k].(*networkingv1.IngressClass).Spec
		ref := spec.Parameters
		if spec.Controller != configv1.IngressControllerName || ref == nil || ref.Kind != configv1.KindIngressParameters || ref.Namespace == nil {
			continue
		}
		at := object.Key{Kind: object.IngressParameters, Namespace: *ref.Namespace, Name: ref.Name}
		if a.mayStub(at) {
			note(k, at, "spec.parameters", fmt.Sprintf("the dialect %s and a Gateway with HTTP and HTTPS listeners", a.stubParameters(at, a.c.Assumed).Dialect))
		}
		if parameters, is := a.objects[at].(*configv1.IngressParameters); is {
			if gw := ingresscheck.GatewayOf(at, &parameters.Spec); a.mayStub(gw) {
				note(at, gw, "spec.gatewayRef", "that it has HTTP and HTTPS listeners for all hosts, and allows external names")
				a.stubGateway(gw, a.c.Assumed)
			}
		}
	}
}

// assumeIngressClass creates stubs that serve the Ingresses of ingress-nginx, and reports those of other controllers.
func (a *analysis) assumeIngressClass(served func(class string) bool) {
	names := map[string]bool{}
	for _, k := range a.keysOf(object.Ingress) {
		o := a.objects[k].(*networkingv1.Ingress)
		name := ingress.ClassName(o)
		class, known := a.objects[object.Key{Kind: object.IngressClass, Name: name}].(*networkingv1.IngressClass)
		switch {
		case served(name):
		case known && !ingressnginx.IsClass(class, a.controllers):
			a.report(k, code.IngressOfAnother, classPath(o), "is not analyzed, because IngressClass %s belongs to the controller %s", name, class.Spec.Controller)
		case a.c.Assumed.Disabled && !a.hidesIngressClasses() || a.c.Standalone:
			a.reportAs(k, code.IngressOfAnother, code.Warning, classPath(o), "no IngressClass of Aether serves Ingresses %s", describeClasses([]string{name}))
		default:
			names[name] = true
			if a.c.Live && a.c.Namespace == k.Namespace && len(o.Status.LoadBalancer.Ingress) == 0 {
				a.reportAs(k, code.IngressOfAnother, code.Warning, classPath(o), "has no address in its status, so perhaps no controller serves Ingresses %s", describeClasses([]string{name}))
			}
		}
	}
	a.assumedClasses = key.Sorted(names, strings.Compare)
	rest := a.c.Assumed
	rest.Classes = a.assumedClasses
	for _, as := range append(a.assumptions(), rest) {
		as.Classes = slices.DeleteFunc(slices.Clone(as.Classes), func(name string) bool { return !names[name] })
		for _, name := range as.Classes {
			delete(names, name)
		}
		if len(as.Classes) > 0 {
			a.stubClass(as)
		}
	}
}

// stubClass creates an IngressClass with its parameters, and with its Gateway unless the input has that.
func (a *analysis) stubClass(as Assumption) {
	at := a.freeKey(object.IngressParameters, cmp.Or(as.Namespace, a.c.ReleaseNamespace), assumedName)
	spec := a.stubParameters(at, as)
	spec.ServeWithoutClass = slices.Contains(as.Classes, "")
	spec.AdditionalClasses = slices.DeleteFunc(slices.Clone(as.Classes), func(name string) bool { return name == "" })
	a.putStub(a.freeKey(object.IngressClass, "", assumedName), &networkingv1.IngressClass{Spec: networkingv1.IngressClassSpec{
		Controller: configv1.IngressControllerName,
		Parameters: &networkingv1.IngressClassParametersReference{
			APIGroup: new(configv1.GroupName), Kind: configv1.KindIngressParameters, Namespace: &at.Namespace, Name: at.Name,
			Scope: new(networkingv1.IngressClassParametersReferenceScopeNamespace),
		},
	}})
	gw := ingresscheck.GatewayOf(at, spec)
	on := gw.String()
	if a.objects[gw] == nil {
		a.stubGateway(gw, as)
		on += " with HTTP and HTTPS listeners for all hosts"
		if ptr.Deref(as.gatewayParameters().Backends.AllowExternalNames, false) {
			on += " and backends.allowExternalNames"
		}
	}
	lack := "no IngressClass of Aether"
	if a.hidesIngressClasses() {
		lack = "cannot check whether an IngressClass of Aether"
	}
	a.findings = append(a.findings, Finding{Code: code.IngressClassAssumed, Severity: code.Info, Ref: gw, Message: fmt.Sprintf(
		"%s serves the Ingresses %s; assuming one with the dialect %s, and %s", lack, describeClasses(as.Classes), spec.Dialect, on)})
}

// classPath returns the field that selects the class of an Ingress.
func classPath(o *networkingv1.Ingress) string {
	if o.Spec.IngressClassName == nil && ingress.ClassName(o) != "" {
		return "metadata.annotations[" + ingress.ClassAnnotation + "]"
	}
	return "spec.ingressClassName"
}

// describeClasses describes sorted class names. The empty name stands for no class.
func describeClasses(names []string) string {
	var parts []string
	if names[0] == "" {
		parts, names = append(parts, "without a class"), names[1:]
	}
	if len(names) > 0 {
		parts = append(parts, "of class "+report.Abbreviate(names))
	}
	return strings.Join(parts, " or ")
}

// freeKey returns a key that no object has. Its name starts with the given one.
func (a *analysis) freeKey(kind object.Kind, namespace, name string) object.Key {
	k := object.Key{Kind: kind, Namespace: namespace, Name: name}
	for n := 2; a.exists(k); n++ {
		k.Name = name + "-" + strconv.Itoa(n)
	}
	return k
}

// putStub names an object and adds it as a stub.
func (a *analysis) putStub(k object.Key, o object.Object) {
	o.SetNamespace(k.Namespace)
	o.SetName(k.Name)
	a.objects[k], a.stubs[k] = o, true
}

// stubParameters creates the assumed IngressParameters, and returns their spec.
func (a *analysis) stubParameters(k object.Key, as Assumption) *configv1.IngressParametersSpec {
	o := &configv1.IngressParameters{Spec: *as.Ingress.DeepCopy()}
	o.Spec.Dialect = cmp.Or(o.Spec.Dialect, configv1.IngressDialectNginx)
	o.Spec.GatewayRef.Name = cmp.Or(o.Spec.GatewayRef.Name, gatewayv1.ObjectName(a.freeKey(object.Gateway, k.Namespace, assumedName).Name))
	a.putStub(k, o)
	if b := o.Spec.DefaultBackend; b != nil && b.Namespace != "" {
		a.putStub(a.freeKey(object.ReferenceGrant, string(b.Namespace), assumedName), DefaultBackendGrant(k.Namespace, b))
	}
	return &o.Spec
}

// DefaultBackendGrant returns an unnamed ReferenceGrant for the default backend of IngressParameters in a namespace.
func DefaultBackendGrant(namespace string, b *configv1.IngressDefaultBackend) *gatewayv1.ReferenceGrant {
	return &gatewayv1.ReferenceGrant{Spec: gatewayv1.ReferenceGrantSpec{
		From: []gatewayv1.ReferenceGrantFrom{{Group: configv1.GroupName, Kind: configv1.KindIngressParameters, Namespace: gatewayv1.Namespace(namespace)}},
		To:   []gatewayv1.ReferenceGrantTo{{Kind: gatewayv1.Kind(object.Service), Name: &b.Name}},
	}}
}

func (as Assumption) gatewayParameters() *configv1.GatewayParametersSpec {
	spec := as.Gateway.DeepCopy()
	spec.Backends = cmp.Or(spec.Backends, &configv1.BackendPolicy{})
	spec.Backends.AllowExternalNames = cmp.Or(spec.Backends.AllowExternalNames, new(true))
	return spec
}

// stubGateway creates a Gateway that can serve every Ingress, with its class, parameters and default certificate.
func (a *analysis) stubGateway(k object.Key, as Assumption) {
	class := object.Key{Kind: object.GatewayClass, Name: DefaultClass}
	if o, is := a.objects[class].(*gatewayv1.GatewayClass); !is || string(o.Spec.ControllerName) != a.c.ControllerName {
		class = a.freeKey(object.GatewayClass, "", assumedName) // a stub under the default name would hide that it is missing
		a.addStub(reference{To: class})
	}
	parameters, certificate := a.freeKey(object.GatewayParameters, k.Namespace, k.Name), a.freeKey(object.Secret, k.Namespace, k.Name+"-default-certificate")
	a.putStub(parameters, &configv1.GatewayParameters{Spec: *as.gatewayParameters()})
	a.addStub(reference{To: certificate})
	a.assumedParameters = append(a.assumedParameters, parameters)
	a.putStub(k, &gatewayv1.Gateway{
		ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(a.c.Now)}, // the Gateways of a cluster keep their precedence
		Spec: gatewayv1.GatewaySpec{
			GatewayClassName: gatewayv1.ObjectName(class.Name),
			Infrastructure: &gatewayv1.GatewayInfrastructure{
				ParametersRef: &gatewayv1.LocalParametersReference{Group: configv1.GroupName, Kind: gatewayv1.Kind(object.GatewayParameters), Name: parameters.Name},
			},
			AllowedListeners: &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{From: new(gatewayv1.NamespacesFromAll)}},
			Listeners:        IngressListeners(gatewayv1.SecretObjectReference{Name: gatewayv1.ObjectName(certificate.Name)}),
		},
	})
}

// IngressListeners returns the listeners of a Gateway that can serve every Ingress and the routes that replace it.
func IngressListeners(certificate gatewayv1.SecretObjectReference) []gatewayv1.Listener {
	all := &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{From: new(gatewayv1.NamespacesFromAll)}}
	tls := &gatewayv1.ListenerTLSConfig{Mode: new(gatewayv1.TLSModeTerminate), CertificateRefs: []gatewayv1.SecretObjectReference{certificate}}
	return []gatewayv1.Listener{
		{Name: "http", Protocol: gatewayv1.HTTPProtocolType, Port: 80, AllowedRoutes: all},
		{Name: "https", Protocol: gatewayv1.HTTPSProtocolType, Port: 443, AllowedRoutes: all, TLS: tls},
	}
}
