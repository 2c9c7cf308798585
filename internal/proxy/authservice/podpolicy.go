package authservice

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/authservice/provider"
)

// policyChecks holds the checks of one AccessPolicy for one pod.
type policyChecks struct {
	name     string
	owner    owner
	budget   *budget
	results  *prometheus.CounterVec
	log      *slog.Logger
	logLimit rate.Sometimes

	headers       []string
	tokens        *bearer
	tokenRules    []tokenRule
	service       *podExternal
	externalRules []mesh.Rule // without their checks
}

// tokenRule is a rule without its check, and the condition of that check.
type tokenRule struct {
	mesh.Rule
	auth.TokenCondition
	deny bool
}

func (m *Mesh) newPolicy(pod auth.Pod, name string, b *budget) *policyChecks {
	o := owner{pod.Namespace, pod.Namespace + "/" + name}
	return &policyChecks{
		name: name, owner: o, budget: b, results: m.results,
		log: m.config.Log.With(logkey.Object, o.policy, logkey.Pod, pod.Name), logLimit: rate.Sometimes{Interval: logInterval},
	}
}

// load reads the policy's settings and rules. It omits what only a newer agent can read, so no request passes that.
func (p *policyChecks) load(settings *mesh.Check, rules *mesh.Rules, client *provider.Client) {
	errs := []error{p.loadSettings(settings, client)}
	for i, r := range slices.Concat(rules.Deny, rules.Allow) {
		if r.Check.IsCondition() && r.Policy() == p.name {
			errs = append(errs, p.loadRule(r, i < len(rules.Deny)))
		}
	}
	if err := errors.Join(errs...); err != nil {
		p.log.Error("cannot load a check of an AccessPolicy; no request passes it", logkey.Error, err)
	}
}

func (p *policyChecks) loadSettings(c *mesh.Check, client *provider.Client) error {
	settings, err := auth.Decode[auth.PodSettings]([]byte(c.Spec))
	if err != nil {
		return err
	}
	p.headers = c.Headers
	if settings.External != nil {
		p.service = newPodExternal(settings, client.Trusting(settings.ExternalCAs))
	}
	if settings.Token != nil {
		check := auth.Check{Authentication: auth.Authentication{Token: settings.Token}}
		p.tokens, err = newBearer(check, client.Trusting(settings.TokenCAs))
	}
	return err
}

func (p *policyChecks) loadRule(r mesh.Rule, deny bool) error {
	c := r.Check
	r.Check = nil
	switch {
	case c.Kind == mesh.ExternalCheck && p.service != nil:
		p.externalRules = append(p.externalRules, r)
	case c.Kind == mesh.TokenCheck && p.tokens != nil:
		condition, err := auth.Decode[auth.TokenCondition]([]byte(c.Spec))
		if err != nil {
			return fmt.Errorf("%s: %w", r.Name, err)
		}
		p.tokenRules = append(p.tokenRules, tokenRule{r, condition, deny})
	default:
		return fmt.Errorf("%s has no settings for a check of kind %q", r.Name, c.Kind)
	}
	return nil
}

// run makes one check within the budget, and counts and logs its result.
func (p *policyChecks) run(ctx context.Context, r *podRequest, check func(context.Context, *podRequest) answer) answer {
	a := overloaded(errBudget)
	release, admitted := p.budget.take(p.owner, r.size)
	if admitted {
		defer release()
		a = check(ctx, r)
	}
	p.results.WithLabelValues(a.result()).Inc()
	if a.err != nil && !errors.Is(ctx.Err(), context.Canceled) { // otherwise the caller has left
		p.logLimit.Do(func() { p.log.Warn("a check of an AccessPolicy failed", logkey.Error, a.err) })
	}
	return a
}

// authorize asks the service if a rule matches. It applies an approval to the request and to the response's headers.
func (p *policyChecks) authorize(ctx context.Context, r *podRequest, response http.Header) {
	i := slices.IndexFunc(p.externalRules, func(rule mesh.Rule) bool { return rule.Matches(r.call(), true) })
	if i < 0 {
		return
	}
	a := p.run(ctx, r, p.service.check)
	maps.DeleteFunc(a.header, isMeshHeader)
	if !a.allowed {
		r.failures = append(r.failures, failure{p.externalRules[i].Name, a})
		return
	}
	for _, rule := range p.externalRules {
		r.passed = append(r.passed, rule.Name)
	}
	for _, name := range p.service.IdentityHeaders {
		if slices.Contains(a.removed, name) {
			r.header.Del(name)
		} else if value := a.identity.Get(name); value != "" {
			r.header.Set(name, value)
		}
	}
	for name, values := range a.header {
		response[name] = append(response[name], values...)
	}
}

// authenticate verifies the token if a rule is for the request's caller and port, and sets the claim headers.
func (p *policyChecks) authenticate(ctx context.Context, r *podRequest) {
	call := r.call()
	if !slices.ContainsFunc(p.tokenRules, func(rule tokenRule) bool { return forAllRequests(rule.Rule).Matches(call, rule.deny) }) {
		return
	}
	a := p.run(ctx, r, p.verify)
	if a.allowed {
		delete(a.decision.Set, auth.Authorization) // the mesh leaves the caller's spelling
		for name, value := range a.decision.Set {
			r.header.Set(name, value)
		}
	}
	found := p.tokens.find(r.request)
	certain := !found.ambiguous && a.err == nil
	for _, rule := range p.tokenRules {
		switch {
		case certain && rule.holds(found.sent, a.claims) != rule.deny:
			r.passed = append(r.passed, rule.Name)
		case !a.allowed && rule.Matches(call, rule.deny):
			r.failures = append(r.failures, failure{rule.Name, a})
		}
	}
}

func (p *policyChecks) verify(ctx context.Context, r *podRequest) answer {
	call := r.call()
	wait := briefWait // only the claim headers depend on the result
	if slices.ContainsFunc(p.tokenRules, func(rule tokenRule) bool { return rule.Matches(call, rule.deny) }) {
		wait = auth.EnforcedWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	a := p.tokens.check(ctx, r.request)
	if a.err != nil {
		return fail(http.StatusServiceUnavailable, "The keys of the issuer are unavailable.", a.err)
	}
	return a
}

// holds takes nil claims for a request without a valid token.
func (r tokenRule) holds(sent bool, token *claims) bool {
	has := func(m *auth.TokenMatch) bool { return m.Optional && !sent || token != nil && token.hasAll(m.Required) }
	return (r.With == nil || has(r.With)) && (r.Without == nil || !has(r.Without))
}
