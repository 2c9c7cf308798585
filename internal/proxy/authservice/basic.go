package authservice

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"
	"k8s.io/utils/lru"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/htpasswd"
)

const (
	maxPasswords = 16384 // results to keep, each for right and for wrong passwords
	hashWait     = 10 * time.Second
)

// basic checks user names and passwords (RFC 7617).
type basic struct {
	*auth.Basic
	owner     owner
	passwords *passwords
	decoy     string // a hash for unknown users, so that the time of a denial does not reveal who exists
}

func newBasic(spec *auth.Basic, o owner, p *passwords) basic {
	b := basic{Basic: spec, owner: o, passwords: p}
	for _, hash := range spec.Users {
		b.decoy = min(cmp.Or(b.decoy, hash), hash) // bcrypt sorts before most faster hashes
	}
	return b
}

func (b basic) check(ctx context.Context, r *request) answer {
	encoded, sent := r.credentials("Basic")
	decoded, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "=")) // Envoy needs no padding either
	user, password, complete := strings.Cut(string(decoded), ":")
	if !sent || err != nil || !complete {
		return b.challenge()
	}
	hash, known := b.Users[user]
	right, err := b.passwords.verify(ctx, attempt{b.owner, r.client, user, cmp.Or(hash, b.decoy), password})
	switch {
	case err != nil:
		return overloaded(err)
	case !right || !known:
		return b.challenge()
	}
	d := auth.Decision{Set: map[string]string{}, Expiry: reusableUntil(time.Time{})}
	if b.UserHeader != "" {
		d.Set[b.UserHeader] = user
	}
	if b.RemoveAuthorization {
		d.Remove = []string{auth.Authorization}
	} else {
		r.normalizeScheme("Basic", &d)
	}
	return allow(d)
}

func (b basic) challenge() answer {
	return deny(http.StatusUnauthorized, "A user name and password are required.").with("www-authenticate", `Basic realm="`+b.Realm+`"`)
}

type attempt struct {
	owner
	client               netip.Addr
	user, hash, password string
}

// passwords hashes one password at a time for all policies, and remembers the results.
type passwords struct {
	salt         string
	right, wrong *lru.Cache // separate, so that guesses do not evict users
	running      singleflight.Group
	turns        locks
	hash         func(hash, password string) bool
}

func newPasswords() *passwords {
	return &passwords{salt: rand.Text(), right: lru.New(maxPasswords), wrong: lru.New(maxPasswords), hash: htpasswd.Verify}
}

func (p *passwords) verify(ctx context.Context, a attempt) (bool, error) {
	sum := sha256.Sum256([]byte(p.salt + a.policy + ":" + a.user + ":" + a.hash + ":" + a.password))
	key := string(sum[:])
	right, err, _ := p.running.Do(key, func() (any, error) {
		_, right := p.right.Get(key)
		if _, wrong := p.wrong.Get(key); right || wrong {
			return right, nil
		}
		return p.compute(context.WithoutCancel(ctx), key, a) // other requests may wait for the result
	})
	return right.(bool), err
}

// compute hashes a password in its turn. Each lock lets one caller on to the next, so namespaces take turns, as
// do the policies of a namespace and the clients of a policy.
func (p *passwords) compute(ctx context.Context, key string, a attempt) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, hashWait)
	defer cancel()
	address := a.client.Unmap()
	client, _ := address.Prefix(min(address.BitLen(), 64)) // one party has a whole IPv6 /64
	for _, name := range []string{a.policy + " " + client.String(), a.policy, a.namespace, ""} {
		release, err := p.turns.acquire(ctx, name)
		if err != nil {
			return false, err
		}
		defer release() //nolint:gocritic // all locks are held until the hash is done
	}
	if !p.hash(a.hash, a.password) {
		p.wrong.Add(key, nil)
		return false, nil
	}
	p.right.Add(key, nil)
	return true, nil
}
