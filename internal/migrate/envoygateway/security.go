package envoygateway

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
)

type securitySpec struct {
	attachment `json:",inline"`

	CORS          *cors          `json:"cors"`
	Basic         *basicAuth     `json:"basicAuth"`
	APIKey        *apiKeyAuth    `json:"apiKeyAuth"`
	JWT           *jwtAuth       `json:"jwt"`
	OIDC          *oidcAuth      `json:"oidc"`
	External      *externalAuth  `json:"extAuth"`
	Authorization *authorization `json:"authorization"`
}

type basicAuth struct {
	Users      reference                   `json:"users"`
	UserHeader configv1.AuthIdentityHeader `json:"forwardUsernameHeader"`
}

type apiKeyAuth struct {
	CredentialRefs []reference `json:"credentialRefs"`
	ExtractFrom    []struct {
		Headers []configv1.AuthHeaderName `json:"headers"`
		Params  raw                       `json:"params" differs:"a key in the query is not accepted"`
		Cookies raw                       `json:"cookies" differs:"a key in a cookie is not accepted"`
	} `json:"extractFrom"`
	ClientHeader configv1.AuthIdentityHeader `json:"forwardClientIDHeader"`
	Sanitize     bool                        `json:"sanitize"`
}

func (s securitySpec) authenticates() bool {
	return s.Basic != nil || s.APIKey != nil || s.JWT != nil || s.OIDC != nil
}

// independentOf reports whether a merge with another policy combines only whole settings of an AuthPolicy.
func (s securitySpec) independentOf(base securitySpec) bool {
	overlaps := s.authenticates() && base.authenticates() || s.External != nil && base.External != nil || s.Authorization != nil && base.Authorization != nil
	return !overlaps && (s.JWT != nil || !s.Authorization.checksClaims()) && (base.JWT != nil || !base.Authorization.checksClaims())
}

// authBuilder converts a SecurityPolicy or an EnvoyExtensionPolicy for one site.
type authBuilder struct {
	effective
	c      *converter
	at     site
	kind   object.Kind // The result has this kind.
	out    configv1.AuthPolicySpec
	failed bool
}

// fail reports a check that cannot be converted. The policy then denies all requests.
func (b *authBuilder) fail(field, format string, args ...any) {
	b.Close(field, format, args...)
	b.failed = true
}

func (c *converter) placeSecurity(e effective, at site) {
	e.Fallback(migrate.DenyRequests(at.Namespace, at.ref()))
	b := &authBuilder{effective: e, c: c, at: at, kind: object.AuthPolicy, failed: !e.valid}
	if e.base != nil && !e.base.valid {
		b.fail("spec.mergeType", "%s cannot be converted", e.base.Key)
	}
	// Aether's own merge is preferred, because an inherited check can then use the Secrets of another namespace.
	spec := specOf[securitySpec](effective{source: e.source})
	inherits := e.base != nil && !at.belowRoutePolicy && spec.independentOf(specOf[securitySpec](effective{source: e.base}))
	if !inherits {
		spec = specOf[securitySpec](e)
	}
	b.convert(spec)
	b.out.Public = equal(b.out, configv1.AuthPolicySpec{})
	b.out.Merge = inherits
	if b.failed || b.out.Public && inherits {
		return
	}
	if (spec.authenticates() || spec.External != nil) && (at.Kind == object.Gateway || at.Kind == object.ListenerSet) {
		e.Differs("spec", "a rule that only redirects to HTTPS asks for no credentials")
	}
	shared := placement{e, at.Namespace, at.Kind}
	policy := c.authPolicies[shared]
	if policy == nil || policy.Spec.Merge != inherits || len(policy.Spec.TargetRefs) == maxTargets {
		policy = &configv1.AuthPolicy{Spec: b.out}
		e.Add(object.AuthPolicy, e.nameAt(at), policy)
		c.authPolicies[shared] = policy
	}
	policy.Spec.TargetRefs = append(policy.Spec.TargetRefs, at.ref())
}

func (b *authBuilder) convert(in securitySpec) {
	hasToken := in.JWT != nil || in.OIDC != nil
	if in.Basic != nil && in.APIKey != nil || (in.Basic != nil || in.APIKey != nil) && hasToken {
		b.fail("spec", "an AuthPolicy has one kind of credential; put the other in a second policy with binding: true")
	}
	if in.Basic != nil {
		b.out.Basic = &configv1.BasicAuth{SecretRef: b.secret("spec.basicAuth.users", in.Basic.Users), UserHeader: in.Basic.UserHeader}
		b.Info("spec.basicAuth", "the realm of the challenge is Restricted instead of the request's URL")
	}
	if in.APIKey != nil {
		b.convertAPIKey(in.APIKey)
	}
	required := b.convertAuthorization(in)
	switch {
	case in.JWT != nil:
		b.convertJWT(in.JWT, required)
	case required != nil:
		b.fail("spec.authorization", "a rule has claims, but the policy has no jwt")
	}
	if in.OIDC != nil {
		b.convertOIDC(in.OIDC)
	}
	if in.External != nil {
		b.convertExternal(in.External)
	}
	merged := specOf[securitySpec](b.effective)
	if merged.Authorization.restricts() && (merged.authenticates() || merged.External != nil) || merged.External != nil && merged.authenticates() {
		b.Differs("spec", "Aether checks the address, then the credential, then the external service; a request that fails several checks may get another denial")
	}
}

func (b *authBuilder) secret(field string, ref reference) configv1.AuthObjectReference {
	if ref.name().Namespace != b.at.Namespace {
		b.fail(field, "an AuthPolicy reads only Secrets of its own namespace; copy Secret %s to %s, and refer to the copy", ref.name(), b.at.Namespace)
	}
	return configv1.AuthObjectReference{Name: gatewayv1.ObjectName(ref.Name)}
}

func (b *authBuilder) convertAPIKey(in *apiKeyAuth) {
	const field = "spec.apiKeyAuth."
	var headers []configv1.AuthHeaderName
	for _, from := range in.ExtractFrom {
		headers = append(headers, from.Headers...)
	}
	switch {
	case len(in.CredentialRefs) != 1:
		b.fail(field+"credentialRefs", "an AuthPolicy reads one Secret; put all keys in it")
		return
	case len(headers) == 0:
		b.fail(field+"extractFrom", "Aether reads a key only from a header")
		return
	case len(headers) > 1:
		b.Differs(field+"extractFrom", "a key is accepted only in %s", headers[0])
	}
	if !in.Sanitize {
		b.Differs(field+"sanitize", "backends never get the key")
	}
	b.out.APIKey = &configv1.APIKeyAuth{SecretRef: b.secret(field+"credentialRefs", in.CredentialRefs[0]), FromHeader: headers[0], ClientHeader: in.ClientHeader}
}
