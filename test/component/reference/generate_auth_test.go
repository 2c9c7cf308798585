package reference_test

import (
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/component/reference"
)

// publicKey is a key set whose private key nobody has.
const publicKey = `{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "WGZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmY"}]}`

// generateProtected is like generate, but adds AuthPolicies to every other set.
func generateProtected(seed uint64, at placement) ([]object.Object, []reference.Request) {
	objects, requests := generate(seed, at)
	if seed%2 == 0 {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 61)), placement: at}
		objects = append(objects, g.protect(objects, requests)...)
	}
	return objects, requests
}

// protect returns AuthPolicies for the objects, and their Secrets. It names the rules of the routes, and
// gives some of the requests credentials or another spelling of their path.
func (g *generator) protect(objects []object.Object, requests []reference.Request) (out []object.Object) {
	for _, ns := range g.namespaces() {
		for _, user := range []string{"ann", "bob"} { // one Secret each, so that policies differ in whom they accept
			sum := sha1.Sum([]byte(user + "-password"))
			out = append(out, &corev1.Secret{TypeMeta: kind("v1", "Secret"), ObjectMeta: meta(ns, user), Data: map[string][]byte{
				configv1.BasicAuthKey: []byte(user + ":{SHA}" + base64.StdEncoding.EncodeToString(sum[:])),
			}})
		}
	}
	for _, o := range objects {
		var section string
		switch o := o.(type) {
		case *gatewayv1.HTTPRoute:
			for i := range o.Spec.Rules {
				o.Spec.Rules[i].Name = new(gatewayv1.SectionName(fmt.Sprint("n", i)))
			}
			section = "n"
		case *gatewayv1.Gateway, *gatewayv1.ListenerSet:
			section = "l"
		default:
			continue
		}
		for range pick(g, 0, 0, 1, 1, 2, 3) {
			out = append(out, g.authPolicy(len(out), o, maybe(g, 60, gatewayv1.SectionName(fmt.Sprint(section, g.IntN(3))))))
		}
	}
	for i := range requests {
		g.disguise(&requests[i])
	}
	return out
}

func (g *generator) authPolicy(i int, target object.Object, section *gatewayv1.SectionName) *configv1.AuthPolicy {
	o := &configv1.AuthPolicy{TypeMeta: kind("config.aether.io/v1", "AuthPolicy"), ObjectMeta: meta(target.GetNamespace(), fmt.Sprint("p", i))}
	o.CreationTimestamp = metav1.Unix(1700000000+int64(g.IntN(2)), 0)
	o.Spec.TargetRefs = targetRefs(target, section)
	switch g.IntN(8) {
	case 0:
		o.Spec.Public = true
		return o
	case 1:
		o.Spec.JWT = &configv1.JWTAuth{Providers: []configv1.JWTProvider{{Issuer: "nobody", Keys: configv1.JWTKeys{Inline: publicKey}}}}
	case 2, 3:
	default:
		o.Spec.Basic = &configv1.BasicAuth{SecretRef: configv1.AuthObjectReference{Name: pick[gatewayv1.ObjectName](g, "ann", "ann", "bob", "bob", "missing")}}
	}
	if o.Spec.JWT == nil && o.Spec.Basic == nil || g.chance(20) {
		ranges := []configv1.CIDR{pick[configv1.CIDR](g, "127.0.0.0/8", "192.0.2.0/24")}
		o.Spec.ClientIP = pick(g, &configv1.ClientIPFilter{Allow: ranges}, &configv1.ClientIPFilter{Deny: ranges})
	}
	o.Spec.Binding, o.Spec.Merge = g.chance(15), g.chance(40)
	return o
}

func targetRefs(target object.Object, section *gatewayv1.SectionName) []gatewayv1.LocalPolicyTargetReferenceWithSectionName {
	return []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{
		LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
			Group: gatewayv1.GroupName, Kind: gatewayv1.Kind(target.GetObjectKind().GroupVersionKind().Kind), Name: gatewayv1.ObjectName(target.GetName()),
		},
		SectionName: section,
	}}
}

func (g *generator) disguise(r *reference.Request) {
	if g.chance(60) {
		credentials := pick(g, "ann:ann-password", "bob:bob-password", "ann:bob-password")
		r.Headers = append(r.Headers, reference.Header{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))})
	}
	path, query, hasQuery := strings.Cut(r.Target, "?")
	if !strings.HasPrefix(path, "/") || strings.Contains(path, ".") || strings.Contains(path, "%2e") || g.chance(65) {
		return
	}
	last := strings.LastIndexByte(path, '/')
	r.Target = pick(g, strings.ToUpper(path), "/"+path, path+"/", path+";x", "/;x"+path, "/%2F"+path[1:],
		path[:last]+"/"+pick(g, "/", "%2f", "%5C")+path[last+1:], "/b/..%2F"+path[1:], "/b%2F%2e%2e"+path)
	if hasQuery {
		r.Target += "?" + query
	}
}
