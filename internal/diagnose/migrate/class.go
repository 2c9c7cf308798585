package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// The default names. The Helm chart creates the Gateway. The others differ from its names, so that they replace nothing.
const (
	chartGateway = "aether-ingress"
	className    = "aether-nginx"
)

// class is the conversion of the controller's ConfigMap.
type class struct {
	source
	settings *nginx.Settings // nil if no ConfigMap is converted
	gateway  key.Name
	existing *configv1.IngressParameters // the parameters of Aether's class in the input, if any
}

// prepareClass converts the ConfigMap, and returns the documents as they are once the result is applied. It sets
// the assumptions of c for a missing class or Gateway.
func prepareClass(c *Config, documents []analyze.Document) (*class, []analyze.Document, error) {
	x := &class{gateway: c.Gateway}
	existing := slices.IndexFunc(documents, func(d analyze.Document) bool {
		p, is := d.Object.(*configv1.IngressParameters)
		return is && p.Spec.Dialect == configv1.IngressDialectNginx && (c.Gateway == key.Name{} || c.Gateway == gatewayOf(p))
	})
	if existing >= 0 {
		x.existing = documents[existing].Object.(*configv1.IngressParameters)
		x.gateway = gatewayOf(x.existing)
	}
	x.gateway = cmp.Or(x.gateway, key.Name{Namespace: c.Analysis.ReleaseNamespace, Name: chartGateway})
	x.name = key.Name{Namespace: x.gateway.Namespace, Name: className}
	assumed := &c.Analysis.Assumed
	assumed.Namespace, assumed.Ingress.GatewayRef.Name = x.gateway.Namespace, gatewayv1.ObjectName(x.gateway.Name)
	if err := x.read(c, documents); err != nil || x.settings == nil {
		return x, documents, err
	}
	assumed.Gateway = x.settings.Gateway
	if x.apply(&assumed.Ingress); existing >= 0 {
		x.existing = x.existing.DeepCopy()
		x.apply(&x.existing.Spec)
		documents[existing].Object = x.existing
	}
	for _, o := range x.policies() { // they replace those of an earlier run
		k := object.Key{Kind: object.Kind(o.GetObjectKind().GroupVersionKind().Kind), Namespace: o.GetNamespace(), Name: o.GetName()}
		documents = append(slices.DeleteFunc(documents, func(d analyze.Document) bool { return d.Key == k }), analyze.Document{Key: k, Object: o})
		x.Objects = append(x.Objects, o)
	}
	return x, documents, nil
}

func gatewayOf(p *configv1.IngressParameters) key.Name {
	return key.Name{Namespace: p.Namespace, Name: string(p.Spec.GatewayRef.Name)}
}

// apply adds the converted settings to the parameters of a class.
func (x *class) apply(spec *configv1.IngressParametersSpec) {
	own := &x.settings.Ingress
	spec.Dialect, spec.StrictTransportSecurity = own.Dialect, cmp.Or(own.StrictTransportSecurity, spec.StrictTransportSecurity)
	if !strings.Contains(spec.CommonSnippet, own.CommonSnippet) {
		spec.CommonSnippet = own.CommonSnippet + spec.CommonSnippet
	}
	defaults := map[string]string{}
	maps.Copy(defaults, spec.DefaultAnnotations)
	maps.Copy(defaults, own.DefaultAnnotations)
	spec.DefaultAnnotations = defaults
}

// read finds and reads the ConfigMap.
func (x *class) read(c *Config, documents []analyze.Document) error {
	found, inputs := []key.Name{c.ConfigMap}, map[key.Name]*corev1.ConfigMap{}
	var recognized []key.Name
	for _, d := range documents {
		if o, is := d.Object.(*corev1.ConfigMap); is {
			n := key.Name{Namespace: o.Namespace, Name: o.Name}
			if inputs[n] = o; nginx.IsControllerConfigMap(o) {
				recognized = appendNew(recognized, n)
			}
		}
	}
	fetch := c.FetchConfigMap
	if fetch == nil {
		fetch = func(n key.Name) (*corev1.ConfigMap, error) { return inputs[n], nil }
	}
	if c.ConfigMap == (key.Name{}) {
		found = recognized
	}
	switch {
	case len(found) == 0 && x.existing == nil:
		x.note(Warning, "", "found no ConfigMap of ingress-nginx, so its default settings are assumed; add it to the input, or name it with --configmap")
		return nil
	case c.ConfigMap == (key.Name{}) && x.existing != nil:
		return nil
	case len(found) > 1:
		return fmt.Errorf("found the ConfigMaps of several controllers (%s and %s); choose one with --configmap", found[0], found[1])
	}
	o, err := fetch(found[0])
	if err != nil {
		return fmt.Errorf("read ConfigMap %s: %w", found[0], err)
	} else if o == nil {
		return fmt.Errorf("found no ConfigMap %s", found[0])
	}
	x.Subject = found[0].Object(object.ConfigMap).String()
	data := maps.Clone(o.Data)
	for _, name := range c.IgnoredKeys {
		if _, has := data[name]; !has {
			return fmt.Errorf("ConfigMap %s has no key %q to ignore", found[0], name)
		}
		delete(data, name)
	}
	x.settings = nginx.ReadConfigMap(data, fetch)
	x.report()
	return nil
}

func (x *class) report() {
	for _, p := range x.settings.Findings {
		switch p.Reason {
		case report.ReasonUnsupportedSetting:
			x.closed = true
			x.note(Error, p.Field, "%s; it could restrict access, so all paths answer 503 until you leave it out with --ignore-key", p.Message)
		case report.ReasonSettingIgnored:
			x.note(Info, p.Field, "%s", p.Message)
		default:
			x.note(Warning, p.Field, "%s", p.Message)
		}
	}
}

// policies returns the policies for the whole Gateway.
func (x *class) policies() (list []object.Object) {
	targets := []gatewayv1.LocalPolicyTargetReferenceWithSectionName{targetRef(object.Gateway, x.gateway.Name)}
	if ranges := x.settings.Blocked; len(ranges) > 0 {
		k := object.Key{Kind: object.AuthPolicy, Namespace: x.name.Namespace, Name: className + "-blocked"}
		list = append(list, identify(k, &configv1.AuthPolicy{Spec: configv1.AuthPolicySpec{TargetRefs: targets, Binding: true, ClientIP: &configv1.ClientIPFilter{Deny: ranges}}}))
	}
	if check := x.settings.External; check != nil {
		x.grantService(object.AuthPolicy, check.BackendRef)
		list = append(list, identify(x.name.Object(object.AuthPolicy), &configv1.AuthPolicy{Spec: configv1.AuthPolicySpec{TargetRefs: targets, Merge: true, External: check}}))
	}
	if compression := x.settings.Compression; compression != nil {
		list = append(list, identify(x.name.Object(configv1.KindTrafficPolicy), &trafficv1.TrafficPolicy{Spec: trafficv1.TrafficPolicySpec{TargetRefs: targets, Merge: true, Compression: compression}}))
	}
	if len(list) > 0 {
		x.note(Warning, "", "the policies apply to all routes of Gateway %s, and not only to Ingresses", x.gateway)
	}
	return list
}

// classSection completes the objects for the ConfigMap. It only shows those that exist already.
func (m *migration) classSection(x *class) (Section, error) {
	if x.settings == nil {
		return x.Section, nil
	}
	x.Objects = append(m.grantObjects(&x.source), x.Objects...)
	parameters := m.gatewayParameters(x)
	if k, _ := m.parametersOf(x.gateway); parameters != nil && m.translation.Documents[k] != nil {
		x.Merge = append(x.Merge, identify(k, parameters))
	} else if parameters != nil {
		x.Objects = append(x.Objects, identify(x.name.Object(object.GatewayParameters), parameters))
		x.note(Warning, "", "name GatewayParameters %s in spec.infrastructure.parametersRef of Gateway %s, or merge them into its own", className, x.gateway)
	}
	if x.existing != nil {
		k := object.Key{Kind: object.IngressParameters, Namespace: x.existing.Namespace, Name: x.existing.Name}
		x.Merge = append(x.Merge, identify(k, &configv1.IngressParameters{Spec: x.existing.Spec}))
	} else {
		x.Objects = append(x.Objects, m.classObjects(x)...)
	}
	if len(x.Merge) > 0 {
		x.note(Warning, "", "these objects exist already; merge the settings into them:")
	}
	problem, err := m.config.problem(slices.Concat(x.Objects, x.Merge))
	if problem != "" {
		return Section{}, fmt.Errorf("%s gives an invalid object; correct the key, or leave it out with --ignore-key: %s", x.Subject, problem)
	}
	return x.Section, err
}

// gatewayParameters returns the converted settings of the Gateway, or nil if there are none.
func (m *migration) gatewayParameters(x *class) *configv1.GatewayParameters {
	spec := x.settings.Gateway.DeepCopy()
	if deref(m.gateways[x.gateway]).externalNames {
		spec.Backends = cmp.Or(spec.Backends, &configv1.BackendPolicy{})
		spec.Backends.AllowExternalNames = new(true)
	}
	if reflect.ValueOf(*spec).IsZero() {
		return nil
	}
	return &configv1.GatewayParameters{Spec: *spec}
}

// classObjects returns a class that serves the same Ingresses as ingress-nginx, and leaves their status to it.
func (m *migration) classObjects(x *class) []object.Object {
	spec := m.config.Analysis.Assumed.Ingress
	spec.PublishStatus = new(false)
	for _, k := range key.Sorted(m.expansions, object.Key.Compare) {
		switch name := ingress.ClassName(m.objects[k].(*networkingv1.Ingress)); {
		case !m.translation.Stubs[object.Key{Kind: object.IngressClass, Name: m.expansions[k].Class.Name}]:
		case name == "":
			spec.ServeWithoutClass = true
		default:
			spec.AdditionalClasses = appendNew(spec.AdditionalClasses, name)
		}
	}
	if len(m.expansions) == 0 {
		spec.AdditionalClasses = []string{"nginx"}
	}
	x.note(Info, "", "IngressParameters %s leaves the status of Ingresses to ingress-nginx; set publishStatus to true when you switch", x.name)
	return []object.Object{
		identify(x.name.Object(object.IngressParameters), &configv1.IngressParameters{Spec: spec}),
		identify(object.Key{Kind: object.IngressClass, Name: className}, &networkingv1.IngressClass{Spec: networkingv1.IngressClassSpec{
			Controller: configv1.IngressControllerName,
			Parameters: &networkingv1.IngressClassParametersReference{
				APIGroup: new(configv1.GroupName), Kind: configv1.KindIngressParameters, Namespace: &x.name.Namespace, Name: x.name.Name,
				Scope: new(networkingv1.IngressClassParametersReferenceScopeNamespace),
			},
		}}),
	}
}
