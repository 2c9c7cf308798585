package translate

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/store"
)

// LimitStore is the installation's Valkey or Redis for shared rate limits. Without an Address, there is none.
type LimitStore struct {
	Address string
	TLS     bool
	Timeout time.Duration
	// Secret names the credentials in each namespace where proxies run. It is optional.
	Secret string
	// Installation is part of every key. It defaults to the UID of the release namespace.
	Installation string
}

// limitStore returns the settings for the proxies of a scope. A tenant can read everything that its dedicated proxies
// receive, so they get the credentials and the keys of their own namespace.
func (tr *translator) limitStore(c *incremental.Node, s scope.Scope) *resource.Resource {
	config := tr.config.LimitStore
	namespace, _, dedicated := s.GatewayName()
	if !dedicated {
		namespace = tr.config.ReleaseNamespace
	}
	_, release, _ := store.Lookup[*corev1.Namespace](tr.entries, c, object.Key{Kind: object.Namespace, Name: tr.config.ReleaseNamespace})
	out := traffic.LimitStore{
		Address: config.Address, TLS: config.TLS, Timeout: config.Timeout,
		// The braces put all keys on one shard, which a script with several keys requires.
		KeyPrefix: fmt.Sprintf("aether:{%s}:%s:", namespace, cmp.Or(config.Installation, string(release.UID))),
	}
	var origin []object.Key
	if config.Secret != "" {
		secret := object.Key{Kind: object.Secret, Namespace: namespace, Name: config.Secret}
		origin = append(origin, secret)
		tr.addStoreCredentials(c, &out, secret)
	}
	r, _ := out.Resource(origin...) // Every value of these types can be encoded.
	return r
}

func (tr *translator) addStoreCredentials(c *incremental.Node, to *traffic.LimitStore, k object.Key) {
	secret, exists := store.Get[*corev1.Secret](tr.entries, c, k)
	if !exists {
		to.Problem = fmt.Sprintf("Secret %s/%s: %s", k.Namespace, k.Name, cmp.Or(tr.entries.Rejection(c, k), "does not exist"))
		return
	}
	to.Username = strings.TrimSpace(string(secret.Data[corev1.BasicAuthUsernameKey]))
	to.Password = bytes.TrimRight(secret.Data[corev1.BasicAuthPasswordKey], "\r\n")
	to.CACerts = secret.Data[certs.BundleKey]
	to.ClientCert = secret.Data[corev1.TLSCertKey]
	to.ClientKey = secret.Data[corev1.TLSPrivateKeyKey]
	if len(to.Password) == 0 && (to.Username != "" || len(to.CACerts)+len(to.ClientCert) == 0) {
		to.Problem = fmt.Sprintf("Secret %s/%s: has no entry %s", k.Namespace, k.Name, corev1.BasicAuthPasswordKey)
	}
}
