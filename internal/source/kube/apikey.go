package kube

import (
	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// The entries of a Secret with API keys can have any name. They are held only if an AuthPolicy references the Secret
// for its keys, so a new reference makes the source fetch a trimmed Secret again.

// trim removes the unused parts of an object, and reports whether a Secret has lost entries that could be API keys.
func (m *mirror) trim(k object.Key, o object.Object) (partial bool) {
	secret, isSecret := o.(*corev1.Secret)
	if !isSecret {
		m.kind.Trim(o)
		return false
	}
	entries := secret.Data
	m.kind.Trim(o)
	if secret.Data == nil { // The Secret is withheld.
		return false
	}
	if m.batcher.retention.holdsKeys(k) || m.batcher.retention.isPinned(k) {
		secret.Data = entries
	}
	return len(secret.Data) < len(entries)
}

func (r *retention) holdsKeys(k object.Key) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.keyUsers[k] > 0
}

// trackKeys updates the reference of a changed object to API keys. The caller must hold mu.
func (r *retention) trackKeys(c object.Change) {
	if old, had := r.keySecrets[c.Key]; had {
		delete(r.keySecrets, c.Key)
		r.keyUsers[old]--
		if r.keyUsers[old] == 0 {
			delete(r.keyUsers, old)
		}
	}
	if p, is := c.Object.(*configv1.AuthPolicy); is && p.Spec.APIKey != nil {
		secret := object.Key{Kind: object.Secret, Namespace: c.Key.Namespace, Name: string(p.Spec.APIKey.SecretRef.Name)}
		r.keySecrets[c.Key] = secret
		r.keyUsers[secret]++
	}
}
