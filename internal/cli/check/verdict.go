package check

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"aether.io/aether/internal/model/abridge"
)

// Limits for the output of one check.
const (
	maxFindings = 20
	maxNamed    = 5    // objects named in one message
	maxMessage  = 1500 // bytes; messages quote pods and Events
)

// verdict collects the observations of one check.
type verdict struct {
	summary      string // the message if there are no findings
	inapplicable bool
	findings     []*finding
	unknown      []string // why parts of the check could not run
	optional     bool     // the report stays complete even if this check cannot run
	unverified   string   // why the check had nothing to observe, which an earlier failure may explain
}

// finding is one problem.
type finding struct {
	result  Result
	objects []string // the subject of the message, if any
	message string
	remedy  string
	causes  []string // checks whose failure explains this finding

	gatewaySecret string
}

func (v *verdict) ok(format string, args ...any) { v.summary = fmt.Sprintf(format, args...) }

func (v *verdict) notApplicable(why string) { v.summary, v.inapplicable = why, true }

func (v *verdict) fail(format string, args ...any) *finding { return v.add(Failed, format, args...) }

func (v *verdict) warn(format string, args ...any) *finding { return v.add(Warning, format, args...) }

func (v *verdict) add(result Result, format string, args ...any) *finding {
	f := &finding{result: result, message: fmt.Sprintf(format, args...)}
	v.findings = append(v.findings, f)
	return f
}

// known reports whether all facts were gathered. Otherwise it records the errors, which keeps the
// check from being reported as ok.
func (v *verdict) known(errs ...error) bool {
	for _, err := range errs {
		if err != nil && !slices.Contains(v.unknown, err.Error()) {
			v.unknown = append(v.unknown, err.Error())
		}
	}
	return cmp.Or(errs...) == nil
}

// about names the finding's object. Findings that differ only in their object are merged.
func (f *finding) about(object string) *finding {
	f.objects = []string{object}
	return f
}

func (f *finding) fix(format string, args ...any) *finding {
	f.remedy = fmt.Sprintf(format, args...)
	return f
}

// causedBy omits the finding if one of the earlier checks failed.
func (f *finding) causedBy(checks ...string) { f.causes = checks }

// evaluate runs the checks in order.
func evaluate(f *facts, checks []definition) Report {
	r := Report{Namespace: f.namespace, Passed: true, Complete: true}
	roots := map[string]string{} // by check: the failed check that it is or depends on
	for _, d := range checks {
		var v verdict
		d.evaluate(f, &v)
		c := v.conclude(d.name, roots)
		if roots[d.name] = c.DependsOn; c.Result == Failed {
			roots[d.name], r.Passed = d.name, false
		}
		r.Complete = r.Complete && (len(c.NotChecked) == 0 || v.optional)
		r.Checks = append(r.Checks, c)
	}
	return r
}

// conclude turns the observations into a result.
func (v *verdict) conclude(name string, roots map[string]string) Check {
	root := ""
	findings := merge(slices.DeleteFunc(v.findings, func(f *finding) bool {
		n := slices.IndexFunc(f.causes, func(cause string) bool { return roots[cause] != "" })
		if n >= 0 {
			root = cmp.Or(root, roots[f.causes[n]])
		}
		return n >= 0
	}))
	if v.unverified != "" && len(v.unknown) == 0 {
		for _, cause := range append(controllerFailures(), connectionFailures()...) {
			root = cmp.Or(root, roots[cause])
		}
		if root == "" {
			v.unknown = []string{v.unverified}
		}
	}
	c := Check{Name: name, Result: OK, Message: v.summary}
	for _, why := range v.unknown[:min(len(v.unknown), maxNamed)] {
		c.NotChecked = append(c.NotChecked, bounded(why))
	}
	switch {
	case len(findings) > 0:
		for _, f := range findings[:min(len(findings), maxFindings)] {
			c.Findings = append(c.Findings, f.export())
		}
		c.Result, c.Message, c.Fix = c.Findings[0].Result, c.Findings[0].Message, c.Findings[0].Fix
		c.Omitted = len(findings) - len(c.Findings)
	case root != "":
		c.Result, c.Reason, c.DependsOn, c.Message = Skipped, DependencyFailed, root, "fix "+root+" first"
	case len(c.NotChecked) > 0:
		c.Result, c.Reason, c.Message = Skipped, CannotRun, c.NotChecked[0]
	case v.inapplicable:
		c.Result, c.Reason = Skipped, NotApplicable
	}
	return c
}

// merge joins findings that differ only in their object, and sorts failures first.
func merge(findings []*finding) []*finding {
	type key struct {
		result          Result
		message, remedy string
	}
	var failures, warnings []*finding
	seen := map[key]*finding{}
	for _, f := range findings {
		k := key{f.result, f.message, f.remedy}
		if first := seen[k]; first != nil {
			first.objects = append(first.objects, f.objects...)
			continue
		}
		if seen[k] = f; f.result == Failed {
			failures = append(failures, f)
		} else {
			warnings = append(warnings, f)
		}
	}
	return append(failures, warnings...)
}

func (f *finding) export() Finding {
	slices.Sort(f.objects)
	out := Finding{Result: f.result, Objects: slices.Compact(f.objects), Message: bounded(f.message), Fix: bounded(f.remedy), GatewaySecret: f.gatewaySecret}
	if len(out.Objects) > 0 {
		out.Message = some(out.Objects) + ": " + out.Message
		out.Fix = forPod(out.Fix, path.Base(out.Objects[0]))
	}
	return out
}

// some joins the first names of a list and counts the rest.
func some(names []string) string { return abridge.Names(names, maxNamed) }

func bounded(text string) string { return abridge.Text(text, maxMessage) }
