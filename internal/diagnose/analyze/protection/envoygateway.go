package protection

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

const (
	securityPolicy      object.Kind = "SecurityPolicy"
	clientTrafficPolicy object.Kind = "ClientTrafficPolicy"
	extensionPolicy     object.Kind = "EnvoyExtensionPolicy"
	patchPolicy         object.Kind = "EnvoyPatchPolicy"

	authorizationPath = "spec.authorization"
)

// attachedPolicy is a policy of Envoy Gateway. Even without checks, it replaces the less specific ones of its kind.
type attachedPolicy struct {
	*foreign.Object
	merges bool
	fields map[string]*json.RawMessage
	checks []routeCheck
}

func (f *finder) readEnvoyGateway() {
	readers := map[object.Kind]func(attachedPolicy) ([]routeCheck, error){
		securityPolicy: f.securityChecks, clientTrafficPolicy: f.clientChecks, extensionPolicy: f.extensionChecks, patchPolicy: f.extensionChecks,
	}
	for _, o := range f.Foreign {
		read := readers[o.Key.Kind]
		if o.Product != foreign.EnvoyGateway || read == nil {
			continue
		}
		p := attachedPolicy{Object: o}
		err := o.Spec(&p.fields)
		if err == nil {
			p.checks, err = read(p)
		}
		if err != nil {
			p.checks = []routeCheck{f.needsReplacement(checkOf(o, "spec", malformedCheck))}
		}
		p.merges = p.fields["mergeType"] != nil
		f.attached = append(f.attached, p)
	}
}

// settings returns the sorted names of the fields that are set, except those that attach the policy.
func (p attachedPolicy) settings() []string {
	return slice.Where(key.Sorted(p.fields, strings.Compare), func(name string) bool {
		return p.fields[name] != nil && name != "mergeType" && !slices.Contains(foreign.Fields(), name)
	})
}

func (f *finder) securityChecks(p attachedPolicy) (list []routeCheck, err error) {
	// In an AuthPolicy, either a token or a login suffices. Envoy Gateway combines them to check the login's token.
	both := p.fields["jwt"] != nil && p.fields["oidc"] != nil
	for _, field := range p.settings() {
		add := func(name, setting string, has func(*configv1.AuthPolicy) bool) {
			list = append(list, f.needsSetting(checkOf(p.Object, "spec."+field, name), setting, has))
		}
		alone := func(o *configv1.AuthPolicy) bool {
			return both || o.Spec.JWT == nil || o.Spec.OIDC == nil || p.Origin().ReplacedBy(o)
		}
		switch field {
		case "cors":
		case "basicAuth":
			add("password check", "basic", func(o *configv1.AuthPolicy) bool { return o.Spec.Basic != nil })
		case "apiKeyAuth":
			add("API key check", "apiKey", func(o *configv1.AuthPolicy) bool { return o.Spec.APIKey != nil })
		case "jwt":
			add(tokenCheck, "jwt", func(o *configv1.AuthPolicy) bool {
				return o.Spec.JWT != nil && alone(o) || o.Spec.OIDC != nil && (both || p.Origin().ReplacedBy(o))
			})
		case "oidc":
			add("login", "oidc", func(o *configv1.AuthPolicy) bool { return o.Spec.OIDC != nil && alone(o) })
		case "extAuth":
			add(externalCheck, "external", func(o *configv1.AuthPolicy) bool { return o.Spec.External != nil })
		case "authorization":
			var rules authorization
			err = json.Unmarshal(*p.fields[field], &rules)
			list = append(list, f.authorizationChecks(p.Object, rules)...)
		default:
			list = append(list, f.needsReview(checkOf(p.Object, "spec."+field, "setting, which may check access,")))
		}
	}
	return list, err
}

type authorization struct {
	DefaultAction string
	Rules         []struct {
		Action    string
		Operation *json.RawMessage
		Principal map[string]*json.RawMessage
	}
}

func (f *finder) authorizationChecks(o *foreign.Object, a authorization) (list []routeCheck) {
	open, rules := a.DefaultAction == "Allow", a.Rules
	for len(rules) > 0 && (rules[len(rules)-1].Action == "Allow") == open {
		rules = rules[:len(rules)-1]
	}
	if len(rules) == 0 && !open {
		return []routeCheck{f.needsSetting(checkOf(o, authorizationPath, "denial"), "a clientIP that denies all addresses", deniesAllClients)}
	}
	other := f.needsReplacement(checkOf(o, authorizationPath, ruleCheck))
	for _, r := range rules {
		if r.Operation != nil || len(r.Principal) == 0 {
			list = append(list, other)
		}
		for condition := range r.Principal {
			switch {
			case condition == "clientCIDRs":
				list = append(list, f.needsSetting(checkOf(o, authorizationPath, "address check"), "a restrictive clientIP", func(p *configv1.AuthPolicy) bool {
					return p.Spec.ClientIP != nil && (o.Origin().ReplacedBy(p) || limitsAddresses(p.Spec.ClientIP, open))
				}))
			case condition == "jwt" && r.Action == "Allow":
				list = append(list, f.needsSetting(checkOf(o, authorizationPath, "claim check"), "requiredClaims", requiresClaims))
			default:
				list = append(list, other)
			}
		}
	}
	return list
}

// limitsAddresses reports whether a filter has a list of allowed clients, or may deny some of an open default.
func limitsAddresses(ip *configv1.ClientIPFilter, open bool) bool {
	return len(ip.Allow) > 0 && !slices.ContainsFunc(ip.Allow, isEverywhere) || open && len(ip.Deny) > 0
}

func requiresClaims(p *configv1.AuthPolicy) bool {
	token, login := p.Spec.JWT, p.Spec.OIDC
	return (token != nil || login != nil) && (token == nil || len(token.RequiredClaims) > 0) && (login == nil || len(login.RequiredClaims) > 0)
}

func (f *finder) clientChecks(p attachedPolicy) (list []routeCheck, err error) {
	const path = "spec.tls.clientValidation"
	var spec struct {
		TLS struct {
			ClientValidation *struct {
				Optional                                            bool
				Mode                                                string
				SubjectAltNames, SPKIHashes, CertificateHashes, CRL *json.RawMessage
			}
		}
	}
	err = p.Spec(&spec)
	v := spec.TLS.ClientValidation
	if v == nil || v.Mode == "Request" {
		return nil, err
	}
	if v.SubjectAltNames != nil || v.SPKIHashes != nil || v.CertificateHashes != nil || v.CRL != nil {
		list = append(list, f.needsReplacement(checkOf(p.Object, path, "list of accepted or revoked certificates")))
	}
	return append(list, f.needsCertificate(checkOf(p.Object, path, certificateCheck), v.Mode == "VerifyIfGiven" || v.Mode == "" && v.Optional)), err
}

func (f *finder) extensionChecks(p attachedPolicy) ([]routeCheck, error) {
	patches := ptr.Deref(p.fields["jsonPatches"], nil)
	if len(p.settings()) == 0 || p.Key.Kind == patchPolicy && !foreign.MayCheckAccess(patches) {
		return nil, nil
	}
	return []routeCheck{f.needsInspection(checkOf(p.Object, "spec", extensionCheck), p)}, nil
}

// attachedChecks returns the checks that Envoy Gateway applies to a rule on a listener.
func (f *finder) attachedChecks(s site, old listener) []routeCheck {
	list := f.inForce(securityPolicy, s, old)
	if isHTTP(s.route.Kind) {
		list = append(list, f.inForce(extensionPolicy, s, old)...)
	} else {
		list = slice.Where(list, func(c routeCheck) bool { return c.Path == authorizationPath && s.original.Kind != "UDPRoute" })
	}
	if old.mayTerminateTLS() {
		list = append(list, f.inForce(clientTrafficPolicy, s, old)...)
	}
	return append(list, f.inForce(patchPolicy, s, old)...)
}

// inForce returns the checks of the most specific policy of a kind, and those that it inherits from its listener by
// merging. Patches add up, and so do policies whose order the input does not show.
func (f *finder) inForce(kind object.Kind, s site, old listener) (list []routeCheck) {
	var winner *attachedPolicy
	for _, t := range old.targets(s.original, s.section) {
		anySection := t.Object == old.parent && old.Name == ""
		here := slice.Where(f.attached, func(p attachedPolicy) bool { return p.Key.Kind == kind && f.selects(p.Object, t, anySection) })
		if len(here) == 0 || winner != nil && t.Object == s.original {
			continue
		}
		if kind != patchPolicy && !anySection && !here[0].Meta.CreationTimestamp.IsZero() {
			here = here[:1]
		}
		for _, p := range here {
			list = append(list, slice.Where(p.checks, func(c routeCheck) bool { return winner == nil || !winner.overrides(c) })...)
		}
		if winner != nil && len(here) == 1 {
			list = f.mergeAuthorization(list, *winner, here[0])
		}
		switch {
		case kind == patchPolicy:
		case t.Object == s.original && here[0].merges:
			winner = &here[0]
		default:
			return list
		}
	}
	return list
}

// mergeAuthorization replaces the checks of two merged authorizations. The default and the rules are inherited separately.
func (f *finder) mergeAuthorization(list []routeCheck, own, base attachedPolicy) []routeCheck {
	var merged authorization
	for _, p := range []attachedPolicy{base, own} {
		var a authorization
		err := json.Unmarshal(ptr.Deref(p.fields["authorization"], nil), &a)
		if err != nil {
			return list
		}
		merged.DefaultAction = cmp.Or(a.DefaultAction, merged.DefaultAction)
		if len(a.Rules) > 0 {
			merged.Rules = a.Rules
		}
	}
	list = slice.Where(list, func(c routeCheck) bool {
		return c.Path != authorizationPath || c.Origin != own.Origin() && c.Origin != base.Origin()
	})
	return append(list, f.authorizationChecks(own.Object, merged)...)
}

// overrides reports whether a merging policy has its own check in the same field.
func (p attachedPolicy) overrides(c routeCheck) bool {
	return slices.ContainsFunc(p.checks, func(own routeCheck) bool { return own.Path == c.Path })
}

// selects reports whether a policy targets an object or section. A selector may select any Gateway outside the input.
func (f *finder) selects(p *foreign.Object, t target, anySection bool) bool {
	return t.Object.Name != "" && slices.ContainsFunc(p.Targets, func(own foreign.Target) bool {
		if own.Selector == nil {
			return own.Key == t.Object && (anySection || own.Section == t.Section)
		}
		if own.Key.Kind != t.Object.Kind || t.Section != "" || !f.reaches(p, own, t.Object) {
			return false
		}
		if o := f.Objects[t.Object]; o != nil {
			return own.Selector.Matches(labels.Set(o.GetLabels()))
		}
		return t.Object.Kind == object.Gateway
	})
}

// reaches reports whether a selector covers the namespace of an object. Another namespace must grant that.
func (f *finder) reaches(p *foreign.Object, t foreign.Target, k object.Key) bool {
	switch {
	case t.Key.Namespace != "":
		return t.Key.Namespace == k.Namespace
	case !f.maySelectNamespace(t.Namespaces, k.Namespace):
		return false
	case k.Namespace == p.Key.Namespace || !f.Complete:
		return true
	}
	from := gatewayv1.ReferenceGrantFrom{Group: "gateway.envoyproxy.io", Kind: gatewayv1.Kind(p.Key.Kind), Namespace: gatewayv1.Namespace(p.Key.Namespace)}
	for _, o := range f.Objects {
		if g, is := o.(*gatewayv1.ReferenceGrant); is && g.Namespace == k.Namespace && slices.Contains(g.Spec.From, from) {
			return true
		}
	}
	return false
}

// OnlyChecksAccess reports whether a policy that has access checks has no other settings.
func OnlyChecksAccess(o *foreign.Object) bool {
	var spec struct{ CORS *json.RawMessage }
	err := o.Spec(&spec)
	return err == nil && spec.CORS == nil && o.Key.Kind != clientTrafficPolicy
}
