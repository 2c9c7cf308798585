package istio_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"github.com/go-jose/go-jose/v4"
	"google.golang.org/grpc/metadata"
	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/authservice"
	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/must"
)

// This file decides calls with Aether's own rules and auth service.

const trustDomain = "aether.test"

var (
	signingKey  = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	publicKeys  = asJSON(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: signingKey.Public()}}})
	sentHeaders = []string{"x-role", "authorization", "cookie"}
)

// sign returns a token. Only the claim groups is a list.
func sign(claims fields, boolean bool) string {
	var members []string
	for name, values := range claims {
		value := asJSON(values[0])
		switch {
		case name == "groups":
			value = asJSON(values)
		case name == "verified" && boolean:
			value = values[0]
		}
		members = append(members, asJSON(name)+":"+value)
	}
	signer := must.OrPanic(jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: signingKey}, nil))
	return must.OrPanic(must.OrPanic(signer.Sign([]byte("{" + strings.Join(members, ",") + "}"))).CompactSerialize())
}

func (c call) Values(name string) []string {
	switch {
	case name == "host":
		return []string{c.host + c.hostPort}
	case name == "x-role":
		return c.roles
	case name == "authorization" && c.place == inHeader:
		return []string{"Bearer " + c.token}
	case name == "cookie" && c.place == inCookie:
		return []string{"session=" + c.token}
	case name == "cookie" && c.place == inLaterCookie:
		return []string{"theme=dark; session=" + c.token}
	}
	return nil
}

func (c call) identity() string { return mesh.AccountIdentity(trustDomain, c.namespace, c.account) }

// noNetwork lets the auth service connect to nothing.
type noNetwork struct{}

func (noNetwork) Adopt(syscall.RawConn) error { return syscall.ENETUNREACH }
func (noNetwork) Verify() error               { return nil }

// checker returns a function that lists the rules whose checks a call passes. The agent's auth service verifies the
// token, and the call holds the answer of the authorization service.
func checker(rules *mesh.Rules) func(call) []string {
	if len(rules.Checked()) == 0 {
		return func(call) []string { return nil }
	}
	isExternal := func(r mesh.Rule) bool { return r.Check != nil && r.Check.Kind == mesh.ExternalCheck }
	tokens := &mesh.Rules{Grants: rules.Grants, Allow: rules.Allow, Deny: slices.DeleteFunc(slices.Clone(rules.Deny), isExternal)}
	service := must.OrPanic(authservice.NewMesh(authservice.MeshConfig{
		Socket:  "unused",
		Secret:  func(string) *resource.Resource { return must.OrPanic(auth.Pod{Rules: tokens}.Resource()) },
		Network: func(string) (provider.Network, error) { return noNetwork{}, nil },
	}))
	return func(c call) (names []string) {
		ctx := metadata.NewIncomingContext(context.Background(), metadata.Pairs(auth.CallKey, fmt.Sprintf("127.0.0.1:%d,%s", c.port, c.identity())))
		answer := must.OrPanic(service.Check(ctx, c.checkRequest()))
		for _, name := range answer.GetDynamicMetadata().GetFields()[hcm.CheckPassed].GetListValue().GetValues() {
			names = append(names, name.GetStringValue())
		}
		for _, r := range rules.Deny {
			if isExternal(r) && c.approved {
				names = append(names, r.Name)
			}
		}
		return names
	}
}

func (c call) checkRequest() *authv3.CheckRequest {
	headers := []*corev3.HeaderValue{
		{Key: ":method", RawValue: []byte(c.method)}, {Key: ":authority", RawValue: []byte(c.host + c.hostPort)}, {Key: ":path", RawValue: []byte(c.path + c.query("1"))},
	}
	for _, name := range sentHeaders {
		for _, value := range c.Values(name) {
			headers = append(headers, &corev3.HeaderValue{Key: name, RawValue: []byte(value)})
		}
	}
	request := &authv3.AttributeContext_HttpRequest{Path: c.path + c.query("1"), HeaderMap: &corev3.HeaderMap{Headers: headers}}
	return &authv3.CheckRequest{Attributes: &authv3.AttributeContext{Request: &authv3.AttributeContext_Request{Http: request}}}
}

func (c call) query(version string) string {
	if c.place == inQuery {
		return "?v=" + version + "&access_token=" + c.token
	}
	return "?v=" + version
}

// hasToken reports whether a request passes the token check of an AuthPolicy. Pods use the same verifier.
func (c call) hasToken(check *configv1.JWTAuth) bool {
	jwt := &configv1.AccessJWT{FromHeader: check.FromHeader, FromCookie: check.FromCookie}
	for _, p := range check.Providers {
		jwt.Providers = append(jwt.Providers, configv1.AccessJWTProvider{Issuer: p.Issuer, Keys: configv1.AccessJWTKeys{Inline: p.Keys.Inline}})
	}
	o := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{JWT: jwt, Rules: []configv1.AccessPolicyRule{{
		Action: configv1.AccessAllow, From: []configv1.AccessSource{{Namespace: "web"}}, Ports: []int32{8080}, JWT: &configv1.JWTMatch{RequiredClaims: check.RequiredClaims},
	}}}}
	o.Namespace, o.Name = cart.namespace, "token"
	c.namespace, c.account, c.port = "web", "front", 8080
	return enforce([]object.Object{o}, cart)(c)
}

// enforce returns Aether's decision for the calls to a pod.
func enforce(objects []object.Object, pod workload) func(call) bool {
	var policies []podpolicy.Policy
	strict := false
	for _, o := range objects {
		switch o := o.(type) {
		case *corev1.Namespace:
			strict = strict || o.Name == pod.namespace && mesh.IsStrict(o.Labels)
		case *configv1.AccessPolicy:
			if p := podpolicy.Compile(o, "", trustDomain); o.Namespace == pod.namespace && p.Selects(pod.labels) {
				policies = append(policies, p)
			}
		}
	}
	slices.SortFunc(policies, func(a, b podpolicy.Policy) int { return strings.Compare(a.Name, b.Name) })
	sum := podpolicy.SumAccess(policies, "", trustDomain)
	passed := checker(sum.Rules)
	return func(c call) bool {
		if c.account == "" {
			return sum.Rules == nil && !strict || sum.Plaintext.Allows(netip.MustParseAddr(c.address), uint16(c.port))
		}
		allowed, _ := sum.Rules.Decide(mesh.Call{
			Identity: c.identity(), Port: uint32(c.port),
			Method: c.method, Path: c.path, Headers: c, Passed: passed(c),
		})
		return allowed
	}
}
