package waf

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	coreruleset "github.com/corazawaf/coraza-coreruleset/v4"
	"github.com/corazawaf/coraza/v3"
	"github.com/corazawaf/coraza/v3/experimental/plugins/plugintypes"
	"github.com/corazawaf/coraza/v3/types"

	"aether.io/aether/internal/envoy/firewall"
)

var (
	//go:embed setup.conf
	setupDirectives string
	//go:embed coraza.conf
	corazaDirectives string
)

// The server skips these rules for some requests.
const (
	ruleMalformedBody      = 200002
	ruleMalformedMultipart = 200003
	ruleTooManyValues      = 200007
	ruleContentType        = 920420
)

// maxReported limits the rules in the log entry of one request.
const maxReported = 16

// ruleSet is the compiled Core Rule Set. One instance serves all routes, because settings apply to a transaction.
type ruleSet struct{ waf coraza.WAF }

// transaction adds the methods of Coraza's transactions that apply a route's settings.
type transaction interface {
	types.Transaction
	Variables() plugintypes.TransactionVariables
	RemoveRuleByID(id int)
	RemoveRuleByIDRange(first, last int)
}

// loadRules compiles the rules. Without the build tag no_fs_access, Coraza needs a writable temporary directory.
func loadRules() (ruleSet, error) {
	const unreached = 3 * firewall.MaxBodyLimit // A body can double in UTF-8.
	waf, err := coraza.NewWAF(coraza.NewWAFConfig().WithRootFS(coreruleset.FS).
		WithDirectives(setupDirectives).WithDirectives(corazaDirectives).
		WithRequestBodyLimit(unreached).WithRequestBodyInMemoryLimit(unreached))
	if err != nil {
		return ruleSet{}, fmt.Errorf("load the rule set: %w", err)
	}
	return ruleSet{waf}, nil
}

// evaluate runs the rules. Audit mode runs them in the same way, so it predicts enforcement.
func (rs ruleSet) evaluate(r *request) (v verdict, err error) {
	// The parsers read hostile input, and a panic would also stop logins and xDS. Its value may quote the request.
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the rule engine panicked with a %T", p)
		}
	}()
	tx := rs.waf.NewTransaction().(transaction)
	defer func() { err = errors.Join(err, tx.Close()) }()
	configure(tx, r)
	tx.ProcessURI(r.target, r.method, r.protocol)
	for name, values := range r.header {
		for _, value := range values {
			tx.AddRequestHeader(name, value)
		}
	}
	tx.ProcessRequestHeaders()
	_, _, err = tx.WriteRequestBody(r.bodyFor(tx.Variables().RequestBodyProcessor().Get()))
	if err != nil {
		return v, err
	}
	interruption, err := tx.ProcessRequestBody()
	v = verdict{result: firewall.Allowed, rules: matchedRules(tx)}
	switch {
	case interruption != nil && r.Enforce:
		v.result = firewall.Denied
		v.status = cmp.Or(interruption.Status, http.StatusForbidden)
	case interruption != nil:
		v.result = firewall.Audited
	case r.incomplete || tx.Variables().ArgumentsLimitReached().Get() == "1":
		v.result = firewall.Partial
	}
	return v, err
}

func configure(tx transaction, r *request) {
	variables := tx.Variables().TX()
	variables.Set("blocking_paranoia_level", []string{strconv.Itoa(r.ParanoiaLevel)})
	for _, ids := range r.ExcludedRules {
		tx.RemoveRuleByIDRange(ids[0], ids[1])
	}
	if r.isGRPC() {
		tx.RemoveRuleByID(ruleContentType)
	}
	if r.incomplete { // The start of a document is not well-formed.
		tx.RemoveRuleByID(ruleMalformedBody)
		tx.RemoveRuleByID(ruleMalformedMultipart)
	}
	if r.endless {
		variables.Set("body_endless", []string{"1"})
	}
	if !r.RejectLarger {
		tx.RemoveRuleByID(ruleTooManyValues)
	} else if r.tooLarge {
		variables.Set("body_too_large", []string{"1"})
	}
}

// matchedRules returns the IDs of the rules that found something, the most severe first. The rules that only set
// variables or add up scores have no severity. A rule's message can quote the request, so none is returned.
func matchedRules(tx transaction) (ids []string) {
	var rules []types.RuleMetadata
	for _, m := range tx.MatchedRules() {
		if m.Rule().Severity() != types.RuleSeverityUnset {
			rules = append(rules, m.Rule())
		}
	}
	slices.SortStableFunc(rules, func(a, b types.RuleMetadata) int { return cmp.Compare(a.Severity(), b.Severity()) })
	for _, rule := range rules[:min(len(rules), maxReported)] {
		ids = append(ids, strconv.Itoa(rule.ID()))
	}
	return ids
}
