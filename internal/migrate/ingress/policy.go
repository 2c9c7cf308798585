package ingress

import (
	"reflect"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
)

// authPolicy returns the AuthPolicy of a rule without targets, or nil.
func (m *migration) authPolicy(r *rule) *configv1.AuthPolicySpec {
	if r.AnswersFirst {
		r.Public = true
		r.Auth = &configv1.AuthPolicySpec{Public: true}
	}
	if r.Auth == nil {
		return nil
	}
	spec := r.Auth.DeepCopy()
	if spec.External != nil && spec.External.BackendRef.Name != "" {
		r.relocate(&spec.External.BackendRef)
	}
	if r.Options.StatusOnly && spec.External != nil {
		nginx.AddControllerHeaders(spec.External)
		r.site.ingress.Note(migrate.Warning, r.Fields["external"], "a client that the authorization service denies gets that service's response, and not just its status")
	}
	isAuthorization := func(h configv1.AuthIdentityHeader) bool { return h == "authorization" }
	if r.Options.ClearAuthorization && slices.ContainsFunc(deref(spec.External).IdentityHeaders, isAuthorization) {
		r.site.ingress.Note(migrate.Warning, r.Fields["external"], "the backend gets the client's own Authorization header if the authorization service returns none")
	}
	if r.Options.UserPerEntry && spec.Basic != nil {
		r.site.ingress.Note(migrate.Error, r.Fields["basic"], "an AuthPolicy reads its users from the entry %s in the htpasswd format; add it to Secret %s, or requests get 500",
			configv1.BasicAuthKey, spec.Basic.SecretRef.Name)
	}
	if spec.Satisfy == configv1.AuthSatisfyAny && len(deref(spec.ClientIP).Deny) > 0 {
		r.site.ingress.Note(migrate.Warning, annotations, "a client in the deny list gets 403 even with credentials; to ask it for them, leave its address out of both lists")
	}
	m.checkPasswordFile(r)
	spec.Merge = true
	if r.Public { // only a policy that does not merge lifts authentication, and it lifts address lists too
		for _, inherited := range m.inherited(r.site) {
			spec.Merge = spec.Merge && inherited.Basic == nil && inherited.APIKey == nil && inherited.JWT == nil && inherited.OIDC == nil && inherited.External == nil
		}
		for _, inherited := range m.inherited(r.site) {
			if !spec.Merge && spec.ClientIP == nil && inherited.ClientIP != nil {
				spec.ClientIP, spec.Public = inherited.ClientIP, false
				r.requireAllChecks(spec)
				r.site.ingress.Note(migrate.Warning, r.field(), "the AuthPolicy has a copy of the Gateway's address list, because it lifts the Gateway's other checks")
			}
		}
	}
	if spec.Public && spec.Merge {
		return nil
	}
	return spec
}

// inherited returns the AuthPolicies of a site's listener and Gateway that a route can lift, the most specific first.
func (m *migration) inherited(s *site) (list []*configv1.AuthPolicySpec) {
	for _, k := range m.policiesAbove(s) {
		if p, is := m.objects[k].(*configv1.AuthPolicy); is && !p.Spec.Binding {
			list = append(list, &p.Spec)
		}
	}
	return list
}

// policiesAbove returns the policies of a site's listener and Gateway, the most specific first.
func (m *migration) policiesAbove(s *site) (list []object.Key) {
	parent := s.Listener.Parent()
	owner := parent.Object(parent.Kind)
	for _, target := range slices.Compact([]policyTarget{{owner, s.Listener.Name}, {owner, ""}, {s.VirtualHost.Table.Gateway.Object(object.Gateway), ""}}) {
		list = append(list, m.policies[target]...)
	}
	return list
}

// policyTarget is an object, or one of its sections.
type policyTarget struct {
	object  object.Key
	section string
}

// indexPolicies returns the AuthPolicies and TrafficPolicies of each target.
func indexPolicies(objects map[object.Key]object.Object) map[policyTarget][]object.Key {
	index := map[policyTarget][]object.Key{}
	for _, k := range key.Sorted(objects, object.Key.Compare) {
		var refs []gatewayv1.LocalPolicyTargetReferenceWithSectionName
		switch p := objects[k].(type) {
		case *configv1.AuthPolicy:
			refs = p.Spec.TargetRefs
		case *trafficv1.TrafficPolicy:
			refs = p.Spec.TargetRefs
		}
		for _, ref := range refs {
			t := policyTarget{object.Key{Kind: object.Kind(ref.Kind), Namespace: k.Namespace, Name: string(ref.Name)}, string(deref(ref.SectionName))}
			index[t] = append(index[t], k)
		}
	}
	return index
}

// relocate makes a reference of the rule's policies valid in the namespace of its Ingress.
func (r *rule) relocate(ref *gatewayv1.BackendObjectReference) {
	to := key.Resolve(r.Owner.Namespace, ref.Namespace, ref.Name)
	ref.Namespace = r.site.ingress.namespaceOf(to)
}

// trafficPolicy returns the TrafficPolicy of a rule without targets, or nil.
func (r *rule) trafficPolicy() *trafficv1.TrafficPolicySpec {
	spec, in := new(deref(r.Traffic)).DeepCopy(), r.site.ingress
	if d := r.Direct; d != nil {
		spec.DirectResponse = &trafficv1.DirectResponse{StatusCode: int32(d.Status)}
		if d.Body != "" {
			spec.DirectResponse.Content = trafficv1.Content{Body: &d.Body, ContentType: optional(d.ContentType)}
		}
	}
	for _, page := range spec.ErrorPages {
		if page.BackendRef != nil {
			r.relocate(page.BackendRef)
		}
	}
	if pages := r.Options.Pages; pages != nil {
		in.Note(migrate.Warning, r.Fields["errorPages"], "a page of a TrafficPolicy keeps the original status and headers, and its Service gets X-Route-Name "+
			"in place of X-Ingress-Name, X-Service-Name and X-Service-Port")
		if pages.OnlyLocal {
			in.Note(migrate.Warning, r.Fields["errorPages"], "a page of a TrafficPolicy also replaces the responses of backends")
		}
	}
	r.noteLimitPage(spec)
	if r.Traffic != nil && r.Owner == in.name {
		spec.RateLimits = append(spec.RateLimits, in.globalLimits()...)
	}
	if hash := deref(spec.LoadBalancer).Hash; hash != nil && strings.HasPrefix(string(deref(hash.Name)), ":") {
		spec.LoadBalancer = nil
		in.Note(migrate.Warning, r.Fields["loadBalancer"], "a TrafficPolicy cannot select an endpoint by the path or the host, so the default balancing applies")
	}
	if r.Options.Edits != nil {
		in.Note(migrate.Warning, annotations, "a TrafficPolicy cannot edit the cookies and redirects of a backend, so clients get them unchanged")
	}
	if limit := spec.MaxRequestBodyKiB; limit != nil && r.Options.MaxBodyBytes%1024 != 0 {
		in.Note(migrate.Warning, annotations, "the limit of %d bytes for request bodies is rounded up to %d KiB", r.Options.MaxBodyBytes, *limit)
	}
	if reflect.ValueOf(*spec).IsZero() {
		return nil
	}
	spec.Merge = true
	return spec
}

// maxTargets is the number of targets that a policy can have.
const maxTargets = 16

// policyUse is the settings of a policy, with all their targets.
type policyUse[Spec any] struct {
	spec    *Spec
	targets []gatewayv1.LocalPolicyTargetReferenceWithSectionName
}

// addTargets adds the rules of a route to the policies that they have. A policy of all rules targets the route.
func addTargets[Spec any](uses []policyUse[Spec], route string, rules []printedRule, of func(printedRule) *Spec) []policyUse[Spec] {
	whole := !slices.ContainsFunc(rules, func(r printedRule) bool { return !reflect.DeepEqual(of(r), of(rules[0])) })
	if whole {
		return addTarget(uses, of(rules[0]), route, nil)
	}
	for _, r := range rules {
		uses = addTarget(uses, of(r), route, r.Name)
	}
	return uses
}

// addTarget adds a route, or one of its rules, to a policy with the given settings. It ignores a nil spec.
func addTarget[Spec any](uses []policyUse[Spec], spec *Spec, route string, rule *gatewayv1.SectionName) []policyUse[Spec] {
	if spec == nil {
		return uses
	}
	at := slices.IndexFunc(uses, func(u policyUse[Spec]) bool { return len(u.targets) < maxTargets && reflect.DeepEqual(u.spec, spec) })
	if at < 0 {
		at = len(uses)
		uses = append(uses, policyUse[Spec]{spec: spec})
	}
	target := targetRef(object.HTTPRoute, route)
	target.SectionName = rule
	uses[at].targets = append(uses[at].targets, target)
	return uses
}

func targetRef(kind object.Kind, name string) gatewayv1.LocalPolicyTargetReferenceWithSectionName {
	return gatewayv1.LocalPolicyTargetReferenceWithSectionName{LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
		Group: gatewayv1.GroupName, Kind: gatewayv1.Kind(kind), Name: gatewayv1.ObjectName(name),
	}}
}

// policyObjects returns the policies for the routes of an Ingress.
func (m *migration) policyObjects(in *source, routes []printedRoute) (list []object.Object) {
	var auth []policyUse[configv1.AuthPolicySpec]
	var firewalls []policyUse[configv1.Firewall]
	for _, r := range routes {
		auth = addTargets(auth, r.object.Name, r.rules, func(r printedRule) *configv1.AuthPolicySpec { return r.auth })
		firewalls = addTargets(firewalls, r.object.Name, r.rules, func(r printedRule) *configv1.Firewall { return r.firewall })
	}
	for _, u := range firewalls {
		p := &configv1.InspectionPolicy{Spec: configv1.InspectionPolicySpec{TargetRefs: u.targets, Firewall: u.spec}}
		list = append(list, m.name(in, object.InspectionPolicy, in.name, p))
	}
	for _, u := range auth {
		p := &configv1.AuthPolicy{Spec: *u.spec}
		p.Spec.TargetRefs, list = u.targets, append(list, m.name(in, object.AuthPolicy, in.name, p))
		if e := p.Spec.External; e != nil && e.BackendRef.Name != "" {
			in.grantService(object.AuthPolicy, e.BackendRef)
		} else if e != nil {
			in.needs.externalNames = true
		}
	}
	for _, u := range in.trafficUses(routes) {
		p := &trafficv1.TrafficPolicy{Spec: *u.spec}
		p.Spec.TargetRefs, list = u.targets, append(list, m.name(in, configv1.KindTrafficPolicy, in.name, p))
		in.needs.unverifiedTLS = in.needs.unverifiedTLS || p.Spec.BackendTLS != nil
		for _, page := range p.Spec.ErrorPages {
			in.grantService(configv1.KindTrafficPolicy, deref(page.BackendRef))
		}
	}
	return list
}
