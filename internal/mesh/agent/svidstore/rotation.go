package svidstore

import "time"

const (
	// replaceInterval spaces the requests that a CA rotation causes, because all agents make them at once.
	replaceInterval = 100 * time.Millisecond

	// Bounds of the delay after a controller replica that lags has signed with the superseded CA again.
	minReplaceRetry = 500 * time.Millisecond
	maxReplaceRetry = 15 * time.Second
)

// rotation tracks the CAs whose SVIDs must be replaced early. An issuer that the agent's own SVID has
// not reached yet is not superseded, so a new SVID is never replaced with an older one.
type rotation struct {
	issuer          string          // the CA that signed the agent's own SVID
	superseded      map[string]bool // by key ID
	nextReplacement time.Time
}

// SetIssuer records the issuer of a new SVID of the agent. The Store then replaces the SVIDs of all other
// issuers that it has seen. It does not block.
func (s *Store) SetIssuer(keyID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.issuer != "" {
		s.superseded[s.issuer] = true
	}
	for _, e := range s.entries {
		if e.svid != nil {
			s.superseded[e.svid.Issuer] = true
		}
	}
	s.issuer = keyID
	delete(s.superseded, keyID)
	s.wake.Send()
}

// due returns the time of an entry's next request.
func (r *rotation) due(e *entry) time.Time {
	if e.svid == nil || !r.superseded[e.svid.Issuer] {
		return e.due
	}
	at := e.replaceAt
	if at.Before(r.nextReplacement) {
		at = r.nextReplacement
	}
	if at.Before(e.due) {
		return at
	}
	return e.due
}

func (r *rotation) startReplacement(e *entry, now time.Time) {
	r.nextReplacement, e.replaceAt = now.Add(replaceInterval), now.Add(e.replacements.Next())
}
