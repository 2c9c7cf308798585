package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/policyaudit"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/object"
)

// auditRecord is the result of "aetherctl policy audit" for a namespace.
type auditRecord struct {
	report   policyaudit.Report
	policies []object.Object // the versions that the report has checked
}

func (s *source) audit(ctx context.Context, namespace string) (*auditRecord, error) {
	in, err := policyaudit.Read(ctx, s.instance.Cluster, policyaudit.Query{Namespace: namespace, Wait: policyaudit.StreamWait})
	if err != nil {
		return nil, err
	}
	r := &auditRecord{report: in.Report()}
	for _, p := range in.Access {
		r.policies = append(r.policies, p)
	}
	for _, p := range in.Egress {
		r.policies = append(r.policies, p)
	}
	return r, nil
}

// audit is a report, prepared for a page.
type audit struct {
	policyaudit.Report
	Verdict badge
	Shown   excerpt[auditEntry]
}

func newAudit(r policyaudit.Report) *audit {
	a := &audit{Report: r, Verdict: badge{warning, "The record is incomplete"}}
	switch {
	case r.Result == policyaudit.Denials:
		a.Verdict = badge{bad, "Enforcement would deny or redirect calls"}
	case r.Result == policyaudit.Clean && len(r.Entries) > 0:
		a.Verdict = badge{warning, "No denials, but " + countOf(len(r.Entries), "warning")}
	case r.Result == policyaudit.Clean:
		a.Verdict = badge{good, "Enforcement would have denied nothing"}
	}
	var entries []auditEntry
	for _, e := range r.Entries {
		entries = append(entries, auditEntry{e})
	}
	a.Shown = excerptOf(entries)
	return a
}

type auditEntry struct{ policyaudit.Entry }

// Badge returns the effect of enforcement.
func (e auditEntry) Badge() badge {
	if e.Effect == observe.EffectDenied || e.Effect == observe.EffectRedirected {
		return badge{bad, string(e.Effect)}
	}
	return badge{warning, string(e.Effect)}
}

// Times returns the number of calls.
func (e auditEntry) Times() string { return countOf(int(e.Count), "time") }

// Rule returns the YAML that allows the calls, or "".
func (e auditEntry) Rule() (string, error) {
	if e.Add.IsEmpty() {
		return "", nil
	}
	text, err := yaml.Marshal(e.Add)
	return string(text), err
}

const auditContent = "the calls that enforcement would deny"

// readPolicyAudit returns nil until a report has checked this version of a policy.
func (c *Console) readPolicyAudit(ctx context.Context, p *page, k object.Key, version object.Object) *audit {
	r := read(ctx, p, c.audits.get(k.Namespace), auditContent)
	if r == nil {
		return nil
	}
	if !slices.ContainsFunc(r.policies, func(o object.Object) bool {
		return o.GetUID() == version.GetUID() && o.GetGeneration() == version.GetGeneration()
	}) {
		p.note(neutral, "The policy has changed. Its audit appears with the next reading.")
		return nil
	}
	return newAudit(r.report.For(k))
}

type auditPage struct {
	Namespace, Error string
	Audit            *audit
}

func (c *Console) auditView(ctx context.Context, p *page) auditPage {
	v := auditPage{Namespace: p.query.Get("namespace")}
	p.Title, p.Section = "Audit: "+v.Namespace, "policies"
	switch {
	case !isNamespace(v.Namespace):
		v.Error = fmt.Sprintf("%q is not the name of a namespace.", v.Namespace)
		p.status = http.StatusBadRequest
	case !c.source.onCluster():
		p.note(neutral, "Standalone mode has no mesh, so it audits no calls.")
	default:
		c.status.want() // a change of status reloads the audit
		r := read(ctx, p, c.audits.get(v.Namespace), auditContent)
		if r != nil {
			v.Audit = newAudit(r.report)
		}
	}
	return v
}
