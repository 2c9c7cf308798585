package authservice

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/authservice/provider"
)

const (
	// briefWait limits a check that cannot deny the request, but may have to wait for a server that hangs.
	briefWait = 100 * time.Millisecond
	// slowAuditBackoff is how long a pod's audits get only briefWait after one has used up [auth.AuditWait].
	slowAuditBackoff = 10 * time.Second
)

// podChecks is an [auth.Pod] that is ready for requests.
type podChecks struct {
	auth.Pod
	enforced, audited []*policyChecks
	headers           []string    // the identity headers of the enforced policies
	callers           *mesh.Rules // allows the callers and ports for which Rules may allow a request
	slowAudit         atomic.Pointer[time.Time]
	used              time.Time // guarded by Mesh.mu
}

func (m *Mesh) prepare(spec auth.Pod, client *provider.Client) *podChecks {
	p := &podChecks{Pod: spec, headers: spec.Rules.IdentityHeaders(), callers: byCaller(spec.Rules)}
	seen := map[string]bool{} // Audit repeats the enforced policies
	list := func(rules *mesh.Rules, b *budget) (policies []*policyChecks) {
		for _, r := range rules.Checked() {
			if r.Check.IsCondition() || seen[r.Name] {
				continue
			}
			seen[r.Name] = true
			one := m.newPolicy(spec, r.Policy(), b)
			one.load(r.Check, rules, client)
			policies = append(policies, one)
		}
		return policies
	}
	p.enforced = list(spec.Rules, &m.enforced)
	p.audited = list(spec.Audit, &m.audited)
	return p
}

func byCaller(r *mesh.Rules) *mesh.Rules {
	if r == nil {
		return nil
	}
	out := &mesh.Rules{Grants: r.Grants, Deny: slices.DeleteFunc(slices.Clone(r.Deny), func(rule mesh.Rule) bool { return len(rule.Requests) > 0 })}
	for _, rule := range r.Allow {
		out.Allow = append(out.Allow, forAllRequests(rule))
	}
	return out
}

func forAllRequests(r mesh.Rule) mesh.Rule {
	r.Requests = nil
	r.Check = nil
	return r
}

// isCheckable spares the providers and services the requests that no result could allow.
func (p *podChecks) isCheckable(r *podRequest) bool {
	call := r.call()
	possible, _ := p.callers.Decide(call)
	return possible && call.Visibility() != mesh.Opaque
}

// enforce makes the enforced checks. Envoy's rules decide afterwards, so it denies a request only to give a better
// response than their 403.
func (p *podChecks) enforce(ctx context.Context, r *podRequest) answer {
	a := answer{allowed: true, identity: http.Header{}}
	if len(p.enforced) == 0 || !p.isCheckable(r) {
		return a
	}
	ctx, cancel := context.WithTimeout(ctx, auth.EnforcedWait)
	defer cancel()
	before := r.header.Clone()
	a.header = runChecks(ctx, p.enforced, r)
	if f, found := p.decisiveFailure(r); found {
		return f.answer.with(hcm.DeniedByHeader, f.rule)
	}
	for _, name := range p.headers {
		switch values := r.header.Values(name); {
		case slices.Equal(values, before.Values(name)):
		case len(values) == 0:
			a.removed = append(a.removed, name)
		default:
			a.identity.Set(name, r.value(name))
		}
	}
	return a
}

// decisiveFailure returns the first failure, if the request is denied because of the failures.
func (p *podChecks) decisiveFailure(r *podRequest) (failure, bool) {
	if len(r.failures) == 0 {
		return failure{}, false
	}
	call := r.call()
	allowed, rule := p.Rules.Decide(call)
	if slices.ContainsFunc(r.failures, func(f failure) bool { return f.rule == rule }) {
		return r.failures[0], true
	}
	return r.failures[0], !allowed && rule == "" // an Allow rule has failed, and no other one matches
}

// audit makes the audited checks on the request as enforcement would change it. Envoy learns only what has passed.
func (p *podChecks) audit(ctx context.Context, r *podRequest) {
	if len(p.audited) == 0 || !p.isCheckable(r) {
		return
	}
	wait := auth.AuditWait
	if at := p.slowAudit.Load(); at != nil && time.Since(*at) < slowAuditBackoff {
		wait = briefWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for _, policy := range p.audited {
		for _, name := range policy.headers {
			if name != auth.Authorization && !slices.Contains(p.headers, name) {
				r.header.Del(name)
			}
		}
	}
	runChecks(ctx, p.audited, r)
	if wait == auth.AuditWait && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		p.slowAudit.Store(new(time.Now()))
	}
}

// runChecks asks the authorization services first, because one may exchange a session for a token. It returns their
// headers for the response.
func runChecks(ctx context.Context, policies []*policyChecks, r *podRequest) http.Header {
	response := http.Header{}
	for _, policy := range policies {
		policy.authorize(ctx, r, response)
	}
	for _, policy := range policies {
		policy.authenticate(ctx, r)
	}
	return response
}
