package trace

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/report"
)

func (t *tracer) fromFile(k object.Key) bool {
	d := t.in.Documents[k]
	return d != nil && d.File != ""
}

// noteOrderByName warns that a cluster may break the tie that a route won in another way.
func (a *attempt) noteOrderByName(winner object.Key) {
	if a.fromFile(winner) {
		a.note("manifests have no creation time, so equal routes are ordered by name; on a cluster, the older route wins")
	}
}

// locateRule adds the file and line of the selected rule, if it comes from a file.
func (a *attempt) locateRule(k object.Key, path string) {
	a.Rule.File, a.Rule.Line = a.locate(k, path)
}

// addInputNotes reports the gaps in the input that could change the result, and the policies of other
// implementations that a reader might expect to apply.
func (a *attempt) addInputNotes() {
	var invalid, unlisted []string
	assumed := false // a note already describes the Gateway
	for _, f := range a.in.Findings {
		k := f.Key
		d := a.in.Documents[k]
		affected := slices.ContainsFunc(a.used, func(k object.Key) bool { return slices.Contains(f.Affects, k.String()) })
		switch {
		case f.Code == code.Unlisted:
			unlisted = append(unlisted, f.Object)
		case f.Code == code.Partial:
			a.note("the result may be wrong, because %s", f.Message)
		case f.Path == analyze.StoredPath && slices.Contains(a.used, k):
			a.note("the request may fail, because the status of %s says: %s", k, f.Message)
		case f.Code == code.IngressClassAssumed && a.isAssumed() && (!a.isUnreadable() || f.Ref.String() == a.Gateway):
			assumed = true
			a.note("%s", f.Message)
		case f.Code == code.ProtectionLost && affected:
			a.note("%s: %s", f.Object, f.Message)
		case f.Code == code.NoEffect && affected:
			a.note("%s %s", f.Object, f.Message)
		case f.Code == code.Unreadable, f.Code == code.Duplicate, f.Severity == code.Error && d != nil && d.Object == nil && d.StandIn == nil:
			invalid = append(invalid, describeDocument(f))
		}
	}
	if a.isUnreadable() && !assumed {
		assumed = true
		a.note("%s cannot be read; the trace assumes HTTP and HTTPS listeners for all hosts, and no policies on the Gateway", a.Gateway)
	}
	for _, k := range a.used {
		if a.in.Stubs[k] && (k.Kind != object.Gateway || !assumed) {
			a.note("%s is not in the input and is assumed to exist", k)
		}
	}
	if a.Caller != nil && a.Caller.Identity != "" && a.in.Config.Live && a.installation.TrustDomain == "" {
		a.note("the installation's trust domain cannot be read, and is assumed to be %s", a.installation.trustDomain())
	}
	if len(invalid) > 0 {
		a.note(`invalid documents are left out: %s; proxies may still serve their last known good versions; `+
			`run "aetherctl analyze" for details`, report.Abbreviate(slices.Compact(invalid)))
	}
	if len(unlisted) > 0 {
		a.note("the result may be wrong, because these kinds cannot be listed: %s", report.Abbreviate(unlisted))
	}
}

// unreadable describes the first file or document that cannot be parsed, or returns "". It may hold any object.
func (t *tracer) unreadable() string {
	for _, f := range t.in.Findings {
		if f.Code == code.Unreadable {
			return fmt.Sprintf("%s:%d cannot be read (%s)", f.File, f.Line, strings.TrimPrefix(f.Path+": "+f.Message, ": "))
		}
	}
	return ""
}

func describeDocument(f analyze.Finding) string {
	if f.Object != "" && f.File != "" {
		return fmt.Sprintf("%s in %s", f.Object, f.File)
	}
	return cmp.Or(f.Object, f.File)
}
