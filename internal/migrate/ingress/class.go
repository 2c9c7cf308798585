package ingress

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// class is the conversion of one controller.
type class struct {
	source
	controller *ingressnginx.Controller
	gateway    key.Name
	newGateway bool                           // the result has the Gateway
	existing   *configv1.IngressParameters    // a copy of the parameters of the Gateway's class in the input, if any
	served     bool                           // those parameters serve the controller already
	spec       configv1.IngressParametersSpec // the parameters of a new class
	names      []string                       // the class names to serve; "" stands for no class
	findings   migrate.Result                 // the notes for the controller's objects and Ingresses
}

// add converts the settings of a controller, and applies them to the documents and the assumptions.
func (p *plan) add(x *class) {
	c, analysis := x.controller, &p.config.Analysis
	p.classes = append(p.classes, x)
	x.Subject = c.Key().String()
	x.report()
	p.limitNames(x)
	assumed := assumeOn(x.gateway, analyze.Assumption{Classes: c.Classes, Ingress: analysis.Assumed.Ingress, Gateway: c.Settings.Gateway})
	x.apply(&assumed.Ingress)
	x.spec = assumed.Ingress
	analysis.Planned = append(analysis.Planned, assumed)
	if x.existing != nil {
		changed := x.apply(&x.existing.Spec)
		if len(changed) > 0 {
			x.Note(migrate.Warning, "", "the new values of %s also apply to the other Ingresses of IngressParameters %s; check them before you merge", strings.Join(changed, ", "), x.existing.Name)
		}
		p.replace(migrate.KeyOf(object.IngressParameters, x.existing), x.existing)
	}
	x.Objects = append(x.policies(), x.defaultBackendGrant()...)
	for _, o := range x.Objects { // they replace those of an earlier run
		p.replace(migrate.KeyOf(migrate.KindOf(o), o), o)
	}
}

func (p *plan) replace(k object.Key, o object.Object) {
	p.documents = slices.DeleteFunc(p.documents, func(d analyze.Document) bool { return d.Key == k })
	p.documents = append(p.documents, analyze.Document{Key: k, Object: o})
}

// assumeOn returns an assumption with the given Gateway.
func assumeOn(gateway key.Name, as analyze.Assumption) analyze.Assumption {
	as.Namespace = gateway.Namespace
	as.Ingress.GatewayRef.Name = gatewayv1.ObjectName(gateway.Name)
	return as
}

// serves reports whether the existing parameters serve a class name.
func (x *class) serves(name string) bool {
	spec := deref(x.existing).Spec
	return slices.Contains(spec.AdditionalClasses, name) || name == "" && spec.ServeWithoutClass
}

// apply adds the converted settings to the parameters of a class. It returns the changed fields that decide what
// an Ingress may do.
func (x *class) apply(spec *configv1.IngressParametersSpec) (changed []string) {
	own := &x.controller.Settings.Ingress
	changed = x.controller.Limit(spec)
	if own.AllowCrossNamespaceResources && !spec.AllowCrossNamespaceResources {
		spec.AllowCrossNamespaceResources = true
		changed = append(changed, "allowCrossNamespaceResources")
	}
	spec.DefaultBackend = cmp.Or(spec.DefaultBackend, own.DefaultBackend)
	if len(spec.PublishAddresses) == 0 {
		spec.PublishAddresses = own.PublishAddresses
	}
	spec.Dialect, spec.StrictTransportSecurity = own.Dialect, cmp.Or(own.StrictTransportSecurity, spec.StrictTransportSecurity)
	spec.AnnotationPrefix = cmp.Or(spec.AnnotationPrefix, own.AnnotationPrefix)
	if !strings.Contains(spec.CommonSnippet, own.CommonSnippet) {
		spec.CommonSnippet = own.CommonSnippet + spec.CommonSnippet
	}
	if len(own.NoAuthPaths) > 0 {
		spec.NoAuthPaths = own.NoAuthPaths
	}
	if len(own.NoTLSRedirectPaths) > 0 {
		spec.NoTLSRedirectPaths = own.NoTLSRedirectPaths
	}
	if len(spec.AllowedResponseHeaders) == 0 {
		spec.AllowedResponseHeaders = own.AllowedResponseHeaders
	}
	defaults := map[string]string{}
	maps.Copy(defaults, spec.DefaultAnnotations)
	maps.Copy(defaults, own.DefaultAnnotations)
	spec.DefaultAnnotations = defaults
	return changed
}

// defaultBackendGrant returns the ReferenceGrant for the controller's default backend, if it needs one.
func (x *class) defaultBackendGrant() []object.Object {
	b := x.controller.Settings.Ingress.DefaultBackend
	if b == nil {
		return nil
	}
	x.Note(migrate.Warning, "", "keep Service %s/%s and its pods when you uninstall ingress-nginx, because it is the default backend", b.Namespace, b.Name)
	if string(b.Namespace) == x.name.Namespace {
		return nil
	}
	k := object.Key{Kind: object.ReferenceGrant, Namespace: string(b.Namespace), Name: migrate.Numbered("default-backend."+x.name.Namespace+"."+x.name.Name, 1)}
	return []object.Object{migrate.Identify(k, analyze.DefaultBackendGrant(x.name.Namespace, b))}
}

func (x *class) report() {
	for _, f := range x.controller.Findings {
		switch f.Effect {
		case ingressnginx.Converted: // the result has the objects or the steps
		case ingressnginx.Harmless:
			x.addFinding(migrate.Info, f)
		case ingressnginx.Unsupported:
			x.closed = true
			f.Message += "; it could restrict access, so all paths answer 503 until you leave it out with --ignore-key"
			x.addFinding(migrate.Error, f)
		case ingressnginx.Differs, ingressnginx.Unknown, ingressnginx.Exposes:
			x.addFinding(migrate.Warning, f)
		}
	}
}

// addFinding adds a note to the section of the finding's object.
func (x *class) addFinding(severity migrate.Severity, f ingressnginx.Finding) {
	subject := f.Object.String()
	i := slices.IndexFunc(x.findings, func(s migrate.Section) bool { return s.Subject == subject })
	if i < 0 {
		i = len(x.findings)
		x.findings = append(x.findings, migrate.Section{Subject: subject})
	}
	x.findings[i].Note(severity, f.Field, "%s", f.Message)
}

// policies returns the policies for the whole Gateway.
func (x *class) policies() (list []object.Object) {
	targets := []gatewayv1.LocalPolicyTargetReferenceWithSectionName{targetRef(object.Gateway, x.gateway.Name)}
	if ranges := x.controller.Settings.Blocked; len(ranges) > 0 {
		k := object.Key{Kind: object.AuthPolicy, Namespace: x.name.Namespace, Name: x.name.Name + "-blocked"}
		list = append(list, migrate.Identify(k, &configv1.AuthPolicy{Spec: configv1.AuthPolicySpec{TargetRefs: targets, Binding: true, ClientIP: &configv1.ClientIPFilter{Deny: ranges}}}))
	}
	if check := x.controller.Settings.External; check != nil {
		x.grantService(object.AuthPolicy, check.BackendRef)
		list = append(list, migrate.Identify(x.name.Object(object.AuthPolicy), &configv1.AuthPolicy{Spec: configv1.AuthPolicySpec{TargetRefs: targets, Merge: true, External: check}}))
	}
	if compression := x.controller.Settings.Compression; compression != nil {
		list = append(list, migrate.Identify(x.name.Object(configv1.KindTrafficPolicy), &trafficv1.TrafficPolicy{Spec: trafficv1.TrafficPolicySpec{TargetRefs: targets, Merge: true, Compression: compression}}))
	}
	if len(list) > 0 {
		x.Note(migrate.Warning, "", "the policies apply to all routes of Gateway %s, and not only to Ingresses", x.gateway)
	}
	return list
}

// classSections completes the objects for a controller. It only shows those that exist already.
func (m *migration) classSections(x *class) (migrate.Result, error) {
	m.addGateway(x)
	m.addStreams(x)
	x.addClass()
	x.Objects = append(m.grantObjects(&x.source), x.Objects...)
	if len(x.Merge) > 0 {
		x.Note(migrate.Warning, "", "these objects exist already; merge the settings into them:")
	}
	problem, err := m.config.Problem(slices.Concat(x.Objects, x.Merge))
	if problem != "" {
		return nil, fmt.Errorf("%s gives an invalid object; correct the setting, or leave out its key with --ignore-key: %s", x.Subject, problem)
	}
	x.Verdict = migrate.VerdictOf(append(slices.Clone(x.findings), x.Section)...)
	return append(x.findings, x.Section), err
}

// addClass adds a class that serves the same Ingresses as the controller, or extends the existing one.
func (x *class) addClass() {
	spec := x.spec
	if x.existing != nil {
		spec = x.existing.Spec
	}
	for _, name := range x.names {
		if name == "" {
			spec.ServeWithoutClass = true
			continue
		}
		spec.AdditionalClasses = slice.AppendNew(spec.AdditionalClasses, name)
		x.Note(migrate.Info, "", "keep IngressClass %s when you uninstall ingress-nginx; other webhooks can require it, and it may be the default class", name)
	}
	if !x.served && len(x.names) > 0 {
		spec.PublishStatus = new(false)
		x.Note(migrate.Info, "", "the IngressParameters leave the status of Ingresses to ingress-nginx; set publishStatus to true when you switch")
	}
	if !x.served && len(spec.PublishAddresses) > 0 {
		x.Note(migrate.Warning, "", "publishAddresses has the addresses of ingress-nginx; when you switch, make them lead to Gateway %s, or replace them", x.gateway)
	}
	switch {
	case x.existing != nil:
		x.Merge = append(x.Merge, migrate.Identify(migrate.KeyOf(object.IngressParameters, x.existing), &configv1.IngressParameters{Spec: spec}))
	case len(x.names) > 0:
		x.Objects = append(x.Objects, x.classObjects(spec)...)
	}
}

func (x *class) classObjects(spec configv1.IngressParametersSpec) []object.Object {
	return []object.Object{
		migrate.Identify(x.name.Object(object.IngressParameters), &configv1.IngressParameters{Spec: spec}),
		migrate.Identify(object.Key{Kind: object.IngressClass, Name: x.name.Name}, &networkingv1.IngressClass{Spec: networkingv1.IngressClassSpec{
			Controller: configv1.IngressControllerName,
			Parameters: &networkingv1.IngressClassParametersReference{
				APIGroup: new(configv1.GroupName), Kind: configv1.KindIngressParameters, Namespace: &x.name.Namespace, Name: x.name.Name,
				Scope: new(networkingv1.IngressClassParametersReferenceScopeNamespace),
			},
		}}),
	}
}
