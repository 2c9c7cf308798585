package check

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/credential"
)

// maxCertificates limits the number of the Gateways' Secrets that are read.
const maxCertificates = 1000

// gatherCA validates the CA Secret as the controller does. The private key does not leave this function.
func (g *gatherer) gatherCA(ctx context.Context) {
	secret := get[corev1.Secret](ctx, g, core("secrets"), g.namespace, g.caSecretName)
	if g.ca.err = secret.err; secret.value != nil {
		var m ca.Material
		for key, value := range m.Entries() {
			*value = secret.value.Data[key]
		}
		chain, err := ca.Validate(m, g.trustDomain, time.Now())
		g.ca.value = &authority{chain: chain, invalid: err}
	}
	g.denials = get[corev1.ConfigMap](ctx, g, core("configmaps"), g.namespace, deny.ConfigMapName)
}

// gatherBundles reads the trust bundle of every namespace that has, or should have, a proxy pod.
func (g *gatherer) gatherBundles(ctx context.Context) {
	needed := map[string]bool{g.namespace: true}
	for _, d := range g.deployments.value {
		needed[d.Namespace] = true
	}
	for _, p := range g.clients.value {
		needed[p.Namespace] = true
	}
	namespaces := slices.Collect(maps.Keys(needed))
	g.bundles = map[string]fact[*corev1.ConfigMap]{}
	for n, bundle := range each(namespaces, func(namespace string) fact[*corev1.ConfigMap] {
		return get[corev1.ConfigMap](ctx, g, core("configmaps"), namespace, cakube.BundleName)
	}) {
		g.bundles[namespaces[n]] = bundle
	}
}

// gatherCertificates reads the certificates of the release's Gateways and ListenerSets. Missing and
// invalid Secrets are left to the listeners' status.
func (g *gatherer) gatherCertificates(ctx context.Context) {
	keys, err := g.referencedSecrets(ctx)
	if len(keys) > maxCertificates {
		keys, err = keys[:maxCertificates], fmt.Errorf("only %d of the %d Secrets that Gateways reference are read", maxCertificates, len(keys))
	}
	g.certificates = factOf(map[string]*x509.Certificate{}, err)
	for n, c := range each(keys, func(k object.Key) fact[*x509.Certificate] { return g.certificate(ctx, k.Namespace, k.Name) }) {
		if g.certificates.err = cmp.Or(g.certificates.err, c.err); c.value != nil {
			g.certificates.value[keys[n].Namespace+"/"+keys[n].Name] = c.value
		}
	}
}

func (g *gatherer) referencedSecrets(ctx context.Context) ([]object.Key, error) {
	gateways := listWatched[gatewayv1.Gateway](ctx, g, object.GatewayResource("gateways"), remote.Selector{})
	sets := listWatched[gatewayv1.ListenerSet](ctx, g, object.GatewayResource("listenersets"), remote.Selector{})
	var keys []object.Key
	ours := map[string]bool{}
	for _, gw := range gateways.value {
		if g.serves(string(gw.Spec.GatewayClassName)) {
			keys, ours[gw.Namespace+"/"+gw.Name] = append(keys, credential.OfGateway(&gw)...), true
		}
	}
	for _, set := range sets.value {
		namespace := set.Namespace
		if parent := set.Spec.ParentRef.Namespace; parent != nil {
			namespace = string(*parent)
		}
		if ours[namespace+"/"+string(set.Spec.ParentRef.Name)] {
			keys = append(keys, credential.OfListenerSet(&set)...)
		}
	}
	keys = slice.Filter(keys, func(k object.Key) bool { return k.Kind == object.Secret })
	slices.SortFunc(keys, func(a, b object.Key) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(keys), cmp.Or(gateways.err, sets.err)
}

// certificate returns the first certificate of a TLS Secret, or nil if there is none.
func (g *gatherer) certificate(ctx context.Context, namespace, name string) fact[*x509.Certificate] {
	secret := factOf(g.cache.CachedSecret(object.Key{Kind: object.Secret, Namespace: namespace, Name: name}), nil)
	if secret.value == nil {
		secret = get[corev1.Secret](ctx, g, core("secrets"), namespace, name)
	}
	if secret.value != nil {
		for block, rest := pem.Decode(secret.value.Data[corev1.TLSCertKey]); block != nil; block, rest = pem.Decode(rest) {
			if c, err := x509.ParseCertificate(block.Bytes); err == nil {
				return factOf(c, nil)
			}
		}
	}
	return fact[*x509.Certificate]{err: secret.err}
}
