package rotation

import (
	"slices"
	"time"

	"aether.io/aether/internal/model/fleet"
)

const (
	// renewalsPerRound limits the load on the CA and on TokenReview.
	renewalsPerRound = 50
	// Delay before a client is asked again. It doubles with every request.
	minRenewRetry = 5 * time.Second
	maxRenewRetry = 5 * time.Minute
)

// clientKey identifies a client. Pod names are unique only within a namespace, and standalone proxies may
// have no UID.
type clientKey struct{ name, uid string }

func keyOf(p fleet.Peer) clientKey { return clientKey{p.ID, p.PodUID} }

// renewals selects the clients that must renew their certificates.
type renewals struct {
	signer string // key ID that asked refers to
	asked  map[clientKey]retry
}

type retry struct {
	at    time.Time
	delay time.Duration
}

// due returns the clients of replica self to ask now. It returns none while replicas sign with different
// CAs, because the client's request may reach any of them.
func (r *renewals) due(signer, self string, f Fleet, now time.Time) map[clientKey]bool {
	if slices.ContainsFunc(f.Replicas, func(c fleet.Replica) bool { return c.Connected && c.Trust.SignerKeyID != signer }) {
		return nil
	}
	before := r.asked
	if signer != r.signer {
		before = nil
	}
	r.signer, r.asked = signer, map[clientKey]retry{}
	outdated := func(keyID string) bool { return keyID != "" && keyID != signer }
	out := map[clientKey]bool{}
	for _, c := range f.Clients {
		local := c.Connected && (c.Replica == "" || c.Replica == self)
		if !local || !outdated(c.Status.IssuerKeyID) && !slices.ContainsFunc(c.Status.WorkloadIssuers, outdated) {
			continue
		}
		key := keyOf(c.Peer)
		next := before[key]
		if len(out) < renewalsPerRound && !now.Before(next.at) {
			next.delay = min(max(2*next.delay, minRenewRetry), maxRenewRetry)
			next.at, out[key] = now.Add(next.delay), true
		}
		r.asked[key] = next
	}
	return out
}
