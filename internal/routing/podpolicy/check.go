package podpolicy

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/model/mesh"
)

const defaultTimeoutMilliseconds = 2000

// withCheck adds the conditions that the agent's auth service decides. They make the rule one for requests.
func withCheck(rule mesh.Rule, r configv1.AccessPolicyRule) mesh.Rule {
	switch {
	case r.Action == configv1.AccessExternal:
		rule.Check = &mesh.Check{Kind: mesh.ExternalCheck}
	case r.JWT != nil || r.NotJWT != nil:
		rule.Check = &mesh.Check{Kind: mesh.TokenCheck, Spec: specOf(auth.TokenCondition{With: tokenMatchOf(r.JWT), Without: tokenMatchOf(r.NotJWT)})}
	}
	if rule.Check != nil && len(rule.Requests) == 0 {
		rule.Requests = []mesh.RequestMatch{{}}
	}
	return rule
}

func specOf[T auth.TokenCondition | auth.PodSettings](spec T) string {
	text, _ := json.Marshal(spec) // both types hold only strings, numbers and booleans
	return string(text)
}

func tokenMatchOf(m *configv1.JWTMatch) *auth.TokenMatch {
	if m == nil {
		return nil
	}
	out := &auth.TokenMatch{Optional: m.Optional}
	if len(m.Issuers) > 0 {
		out.Required = []auth.RequiredClaim{{Path: []string{"iss"}, Values: mesh.Strings[string](m.Issuers)}}
	}
	for _, r := range m.RequiredClaims {
		out.Required = append(out.Required, auth.RequiredClaim{Path: auth.ClaimPath(string(r.Claim)), Values: mesh.Strings[string](r.Values), Match: auth.ClaimMatch(r.Match)})
	}
	return out
}

// addSettings adds the rule of kind [mesh.SettingsCheck], if other rules have checks. If the settings are invalid,
// the policy denies every call.
func (p *Policy) addSettings(o *configv1.AccessPolicy, trustDomain string) field.ErrorList {
	var ports []uint32
	for _, r := range (&mesh.Rules{Allow: p.Allow, Deny: p.Deny}).Checked() {
		ports = append(ports, r.Ports...)
	}
	if len(ports) == 0 {
		return nil
	}
	slices.Sort(ports)
	c := settingsCompiler{namespace: o.Namespace}
	rule := mesh.Rule{Name: p.Name + "/jwt", Principals: []string{anyCaller(trustDomain)}}
	if o.Spec.JWT != nil {
		c.addToken(o.Spec.JWT)
	} else {
		rule.Name = p.Name + "/external"
	}
	if o.Spec.External != nil {
		c.addExternal(o.Spec.External)
	}
	if len(c.errs) > 0 {
		p.Deny = []mesh.Rule{rule}
		return c.errs
	}
	rule.Ports = slices.Compact(ports)
	rule.Requests = []mesh.RequestMatch{{Methods: []string{"CONNECT"}}} // matches exactly the opaque calls
	rule.Check = &mesh.Check{Kind: mesh.SettingsCheck, Spec: specOf(c.settings), Headers: c.headers}
	p.Deny = append(p.Deny, rule)
	return nil
}

// settingsCompiler collects the settings of one policy, and the errors that the CRD cannot detect.
type settingsCompiler struct {
	namespace string
	settings  auth.PodSettings
	headers   []string
	errs      field.ErrorList
}

func (c *settingsCompiler) addToken(spec *configv1.AccessJWT) {
	out := &auth.Token{Header: strings.ToLower(string(spec.FromHeader)), Cookie: spec.FromCookie}
	for i, p := range spec.Providers {
		out.Providers = append(out.Providers, c.provider(field.NewPath("spec", "jwt", "providers").Index(i), p))
	}
	for _, h := range spec.ClaimHeaders {
		name := strings.ToLower(string(h.Header))
		out.Headers = append(out.Headers, auth.ClaimHeader{Path: auth.ClaimPath(string(h.Claim)), Header: name, Join: h.ListFormat == configv1.JWTListCommaSeparated})
		c.headers = append(c.headers, name)
	}
	c.settings.Token = out
	c.settings.TokenCAs = c.authorities(field.NewPath("spec", "jwt", "caCertificates"), spec.CACertificates)
}

func (c *settingsCompiler) authorities(path *field.Path, text string) string {
	if text == "" {
		return ""
	}
	pem, err := check.CABundle([]byte(text))
	if err != nil {
		c.errs = append(c.errs, field.Invalid(path, field.OmitValueType{}, err.Error()))
	}
	return string(pem)
}

func (c *settingsCompiler) provider(path *field.Path, spec configv1.AccessJWTProvider) auth.Provider {
	out := auth.Provider{Issuer: string(spec.Issuer), Audiences: mesh.Strings[string](spec.Audiences), InQuery: spec.AllowInQuery}
	switch {
	case spec.Keys.Inline != "":
		keys, _, err := auth.ParseKeys([]byte(spec.Keys.Inline))
		if err != nil {
			c.errs = append(c.errs, field.Invalid(path.Child("keys", "inline"), field.OmitValueType{}, err.Error()))
		}
		out.Keys.Local = keys
	case spec.Keys.Remote.URL != "":
		out.Keys.Remote = c.endpoint(path.Child("keys", "remote", "url"), string(spec.Keys.Remote.URL), spec.Keys.Remote.BackendRef)
	case spec.DiscoveryURL != "":
		out.Discovery = auth.Discovery{Endpoint: c.endpoint(path.Child("discoveryURL"), string(spec.DiscoveryURL), spec.BackendRef), OtherHosts: true}
	default:
		out.Discovery = auth.Discovery{Endpoint: c.endpoint(path.Child("issuer"), auth.DiscoveryURL(out.Issuer), spec.BackendRef), OtherHosts: true}
	}
	return out
}

func (c *settingsCompiler) addExternal(spec *configv1.AccessExternalAuth) {
	c.settings.GRPC = spec.Protocol == configv1.ExternalAuthGRPC
	c.settings.ExternalCAs = c.authorities(field.NewPath("spec", "external", "caCertificates"), spec.CACertificates)
	c.settings.External = &auth.External{
		Endpoint: c.endpoint(field.NewPath("spec", "external", "url"), string(spec.URL), spec.BackendRef),
		Path:     string(spec.Path), PathPrefix: string(spec.PathPrefix), Any2xx: spec.AllowAny2xx,
		RequestHeaders: lowerCase(spec.RequestHeaders), AllHeaders: spec.AllRequestHeaders, IdentityHeaders: lowerCase(spec.IdentityHeaders),
		Timeout: time.Duration(ptr.Deref(spec.TimeoutMilliseconds, defaultTimeoutMilliseconds)) * time.Millisecond,
	}
	c.headers = append(c.headers, c.settings.External.IdentityHeaders...)
}

func (c *settingsCompiler) endpoint(path *field.Path, text string, ref configv1.AccessBackend) auth.Endpoint {
	u, err := url.Parse(text)
	if text != "" && (err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https") {
		c.errs = append(c.errs, field.Invalid(path, text, "must be an http or https URL"))
	}
	out := auth.Endpoint{URL: text}
	if ref.Name != "" {
		out.Cluster = fmt.Sprintf("%s.%s.svc:%d", ref.Name, cmp.Or(string(ref.Namespace), c.namespace), ref.Port)
	}
	return out
}

func lowerCase[T ~string](names []T) (out []string) {
	for _, name := range names {
		out = append(out, strings.ToLower(string(name)))
	}
	return out
}
