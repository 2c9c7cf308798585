package authpolicy

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/htpasswd"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/routepolicy"
)

// Defaults of optional fields.
const (
	defaultRealm               = "Restricted"
	defaultRedirectPath        = "/oauth2/callback"
	defaultLogoutPath          = "/oauth2/logout"
	defaultTimeoutMilliseconds = 2000
)

// compiler is the state of compiling one policy. It continues after a problem, so that the status lists all.
type compiler struct {
	env      routepolicy.Env
	policy   *configv1.AuthPolicy
	invalid  []condition.Problem
	refs     []condition.Problem
	warnings []condition.Problem
}

func compile(o object.Object, env routepolicy.Env) routepolicy.Effect {
	if why := env.Rejection(); why != "" {
		return routepolicy.Effect{Invalid: condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s", why).At("spec")}
	}
	c := &compiler{env: env, policy: o.(*configv1.AuthPolicy)}
	spec := &c.policy.Spec
	model := auth.Policy{
		Key: object.Key{Kind: object.AuthPolicy, Namespace: o.GetNamespace(), Name: o.GetName()}, Prefix: env.Name(""), Binding: spec.Binding,
		Authentication: auth.Authentication{Basic: c.basic(spec.Basic), APIKey: c.apiKey(spec.APIKey), Token: c.token(spec.JWT), Login: c.login(spec.OIDC)},
		External:       c.external(spec.External),
		SatisfyAny:     spec.Satisfy == configv1.AuthSatisfyAny,
		SoftDeny:       env.Inline(),
	}
	if spec.ClientIP != nil {
		model.Allow, model.Deny = c.ranges("spec.clientIP.allow", spec.ClientIP.Allow), c.ranges("spec.clientIP.deny", spec.ClientIP.Deny)
	}
	effect := routepolicy.Effect{Endpoints: loginPaths(model.Login), Warnings: c.warnings, Alternatives: model.HasAlternatives(), Identity: model.SetHeaders()}
	if len(c.invalid)+len(c.refs) == 0 {
		var err error
		if effect.Chains, effect.Resources, err = model.Encode(); err != nil {
			c.reject("spec", "%v", err)
		} else if spec.Public != (len(effect.Chains) == 0) {
			c.reject("spec", "set either public: true, or at least one check")
		}
	}
	if len(effect.Chains) > 0 { // a virtual host has both once
		effect.Chains[0].Footprint += route.OwnPathFootprint(effect.Endpoints)
	}
	effect.Invalid, effect.Refs = condition.Combine(c.invalid), condition.Combine(c.refs)
	return effect
}

// reject records that a field of the policy is invalid.
func (c *compiler) reject(path, format string, args ...any) {
	c.invalid = append(c.invalid, at(path, condition.Problemf(gatewayv1.PolicyReasonInvalid, format, args...)))
}

// unresolved records that the object which a field references is missing or unusable, unless p is zero.
func (c *compiler) unresolved(path string, p condition.Problem) {
	if !p.IsZero() {
		c.refs = append(c.refs, at(path, p))
	}
}

func at(path string, p condition.Problem) condition.Problem {
	return condition.Problem{Reason: p.Reason, Message: path + ": " + p.Message, Field: path}
}

func (c *compiler) ranges(path string, list []configv1.CIDR) []netip.Prefix {
	out := make([]netip.Prefix, len(list))
	for i, cidr := range list {
		var err error
		if out[i], err = wire.ParseRange(string(cidr)); err != nil {
			c.reject(fmt.Sprintf("%s[%d]", path, i), "%q is not a CIDR such as 192.0.2.0/24", cidr)
		}
	}
	return out
}

func (c *compiler) basic(spec *configv1.BasicAuth) *auth.Basic {
	if spec == nil {
		return nil
	}
	out := &auth.Basic{Realm: cmp.Or(spec.Realm, defaultRealm), RemoveAuthorization: spec.RemoveAuthorization, AllowPreflights: spec.AllowPreflights}
	if spec.UserHeader != "" {
		out.UserHeader = c.identityHeader("spec.basic.userHeader", spec.UserHeader)
	}
	const path = "spec.basic.secretRef"
	read := htpasswd.Parse
	if c.env.Options().LenientUsers {
		read = htpasswd.ParseLenient
	}
	parse := func(value []byte) (err error) {
		out.Users, err = read(value)
		return err
	}
	if c.env.Options().UserPerEntry {
		c.userEntries(path, spec.SecretRef, parse)
	} else {
		c.secret(path, spec.SecretRef, []string{configv1.BasicAuthKey, configv1.BasicAuthAlternateKey}, parse)
	}
	return out
}

// identityHeader returns the name of a header that an authentication method sets. The client's value is
// removed first, so the header cannot also carry a credential.
func (c *compiler) identityHeader(path string, header configv1.AuthIdentityHeader) string {
	name := strings.ToLower(string(header))
	if name == auth.Authorization || name == c.tokenHeader() {
		c.reject(path, "%s carries the client's credentials; choose another header", header)
	}
	return name
}

// tokenHeader returns the header other than Authorization that carries a token or key, or "".
func (c *compiler) tokenHeader() string {
	if key := c.policy.Spec.APIKey; key != nil {
		return keyHeader(key)
	}
	if jwt := c.policy.Spec.JWT; jwt != nil {
		return strings.ToLower(string(jwt.FromHeader))
	}
	return ""
}

func lower[T ~string](list []T) []string {
	out := texts(list)
	for i := range out {
		out[i] = strings.ToLower(out[i])
	}
	return out
}

func texts[T ~string](list []T) []string {
	out := make([]string, len(list))
	for i, v := range list {
		out[i] = string(v)
	}
	return out
}
