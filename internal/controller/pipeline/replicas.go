package pipeline

import (
	"maps"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// The proxies of all replicas decide whether a resource is rejected. A probe reaches only this replica's
// proxies, so each replica bisects with its own proxies and adopts the results of the others (ADR 0051).

// sharedFindings is one immutable version of this replica's findings.
type sharedFindings struct {
	quarantine.Findings
	changed chan struct{} // closed when a newer version replaces it
}

// Findings returns this replica's findings, and a channel that is closed when they change. It does not
// wait for a running Apply.
func (p *Pipeline) Findings() (f quarantine.Findings, changed <-chan struct{}) {
	s := p.findings.Load()
	return s.Findings, s.changed
}

// setFindings replaces the findings if they differ. The caller holds mu.
func (p *Pipeline) setFindings(f quarantine.Findings) {
	if old := p.findings.Load(); !maps.Equal(old.Entries, f.Entries) || !maps.Equal(old.Rejected, f.Rejected) {
		p.findings.Store(&sharedFindings{f, make(chan struct{})})
		close(old.changed)
	}
}

// Adopt replaces the findings of another replica. An entry for an object version that this replica has
// not seen yet takes effect when that version arrives.
func (p *Pipeline) Adopt(replica string, f quarantine.Findings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.peers[replica] = f
	if len(f.Entries)+len(f.Rejected) == 0 {
		delete(p.peers, replica)
	}
	if !p.synced {
		return
	}
	if p.bisector.Adopt(f.Entries) {
		p.republish()
	}
	p.advance()
}

// servedElsewhere reports whether only other replicas have responsive proxies in a scope.
func (p *Pipeline) servedElsewhere(s scope.Scope) bool {
	return p.c.Cache.LocalVerdict(s, nil, 0).Total == 0 && p.c.Cache.Verdict(s, nil, 0).Total > 0
}

// canProbe reports whether a resource is in any scope that is not served elsewhere.
func (p *Pipeline) canProbe(n resource.Name) bool {
	for s, resources := range p.current {
		if resources[n] != nil && !p.servedElsewhere(s) {
			return true
		}
	}
	return false
}

// confirmedElsewhere reports whether another replica lists a rejection among its findings.
func (p *Pipeline) confirmedElsewhere(r fleet.ScopeRejection) bool {
	for _, f := range p.peers {
		if hash, ok := f.Rejected[r.Name]; ok && hash == r.Hash {
			return true
		}
	}
	return false
}

// undecided reports whether a bisection may still start: so far every proxy that has responded to a shared
// resource rejects it, and the responses of other replicas' proxies are outstanding.
func (p *Pipeline) undecided(s scope.Scope, r *resource.Resource) bool {
	if !quarantine.IsShared(r) {
		return false
	}
	names := []resource.Name{r.Name}
	all, local := p.c.Cache.Verdict(s, names, 0), p.c.Cache.LocalVerdict(s, names, 0)
	return all.Live == 0 && all.Refusing-local.Refusing < all.Total-local.Total
}
