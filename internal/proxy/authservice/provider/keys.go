package provider

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"aether.io/aether/internal/envoy/auth"
)

// These limits bound the work that one token causes.
const (
	maxRSABits  = 8192
	maxAttempts = 16 // keys to try for a token
)

// Keys verifies the signatures of one provider.
type Keys struct {
	client   *Client
	provider auth.Provider
	local    *keySet // nil if the keys are fetched
	pod      *pod    // nil in a gateway
}

// Keys returns the keys of a provider. It does no I/O.
func (c *Client) Keys(p auth.Provider) (keys *Keys, err error) {
	keys = &Keys{client: c, provider: p, pod: c.pod}
	if p.Keys.Local != "" {
		keys.local, err = parseKeys([]byte(p.Keys.Local))
	}
	return keys, err
}

// Load returns an error unless the keys are known or can be fetched.
func (k *Keys) Load(ctx context.Context) error {
	if k.local != nil {
		return nil
	}
	remote, err := k.remote(ctx)
	if err == nil {
		_, err = remote.get(ctx, nil)
	}
	return err
}

// VerifySignature returns the payload of a token. If no known key fits, it fetches the keys again (OpenID
// Connect Core 1.0, 10.1.1).
func (k *Keys) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	signed, err := parseToken(token)
	if err != nil {
		return nil, err
	}
	if k.local != nil {
		return k.verify(k.local, signed)
	}
	remote, err := k.remote(ctx)
	if err != nil {
		return nil, err
	}
	known, err := remote.get(ctx, nil)
	if err != nil {
		return nil, err
	}
	if payload, err := k.verify(known, signed); err == nil {
		return payload, nil
	}
	if newer, err := remote.get(ctx, known); err == nil && newer != known {
		return k.verify(newer, signed)
	}
	return nil, ErrSignature
}

func (k *Keys) verify(set *keySet, t signedToken) ([]byte, error) {
	if k.pod != nil {
		k.pod.verifying.Lock()
		defer k.pod.verifying.Unlock()
	}
	return set.verify(t)
}

func (k *Keys) remote(ctx context.Context) (*document[keySet], error) {
	client, from := k.client, k.provider.Keys.Remote
	if from.URL == "" {
		metadata, err := client.Metadata(ctx, k.provider)
		if err != nil {
			return nil, err
		}
		if from, err = Locate(k.provider, "jwks_uri", metadata.Keys); err != nil {
			return nil, err
		}
	}
	return documentFor(client, from, func(ctx context.Context) (*keySet, error) {
		body, err := client.get(ctx, from)
		if err != nil {
			return nil, err
		}
		set, err := parseKeys(body)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", from.URL, err)
		}
		return set, nil
	}), nil
}

type keySet []jose.JSONWebKey

// parseKeys returns the public signature keys of a set, and ignores all others (RFC 7517, 5).
func parseKeys(text []byte) (*keySet, error) {
	var in struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, err
	}
	var set keySet
	for _, text := range in.Keys {
		if key, err := auth.ReadKey(text); err == nil && usable(key) {
			set = append(set, key)
		}
	}
	if len(set) == 0 {
		return nil, errors.New("the key set has no public signature key")
	}
	return &set, nil
}

func usable(key jose.JSONWebKey) bool {
	public, isRSA := key.Key.(*rsa.PublicKey)
	return key.IsPublic() && (key.Use == "" || key.Use == "sig") && (!isRSA || public.N.BitLen() <= maxRSABits)
}

func (s *keySet) verify(t signedToken) ([]byte, error) {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	candidates := slices.DeleteFunc(slices.Clone(*s), func(key jose.JSONWebKey) bool {
		return differ(key.KeyID, t.keyID) || differ(key.Algorithm, t.method.Alg())
	})
	for _, key := range candidates[:min(len(candidates), maxAttempts)] {
		if t.method.Verify(t.text, t.signature, key.Key) == nil {
			return t.payload, nil
		}
	}
	return nil, ErrSignature
}
