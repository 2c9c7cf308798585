package policyaudit

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/routing/report"
)

// WriteText prints the report for a terminal.
func (r Report) WriteText(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "Policies in audit mode: %d. Running pods observed: %d.\n", len(r.Policies), r.Pods)
	if r.Period.Cause != "" {
		fmt.Fprintf(&b, "Checked since %s (%s).\n", stamp(r.Period.From), printer.OneLine(r.Period.Cause))
	}
	for _, e := range r.Entries {
		lines, err := e.lines()
		if err != nil {
			return err
		}
		fmt.Fprintf(&b, "\n%s\n", printer.OneLine(string(e.Effect)+": "+e.Describe()))
		for _, line := range lines {
			fmt.Fprintf(&b, "  %s\n", printer.OneLine(line))
		}
	}
	printer.List(&b, "", "Notes", r.Notes)
	printer.List(&b, "", "INCOMPLETE. Calls may be missing", r.Gaps)
	fmt.Fprintf(&b, "\n%s\n", r.summary())
	_, err := io.WriteString(w, b.String())
	return err
}

func (r Report) summary() string {
	warnings := plural.Count(r.Count(observe.EffectWarning), "warning")
	if r.Result == Clean {
		length := r.Period.Until.Sub(r.Period.From).Truncate(time.Second)
		return fmt.Sprintf("Clean: enforcement would have denied nothing in the %s since %s. %s.", length, stamp(r.Period.From), warnings)
	}
	return fmt.Sprintf("%s: %d denied, %d redirected, %d unknown, %s, %s.", r.Result,
		r.Count(observe.EffectDenied), r.Count(observe.EffectRedirected), r.Count(observe.EffectUnknown), warnings, plural.Count(len(r.Gaps), "gap"))
}

// Describe returns the call as a phrase.
func (c Call) Describe() string {
	switch {
	case c.Host != "" && c.SentName != "" && c.SentName != c.Host:
		return fmt.Sprintf("connection to port %d of %s (client sent: %s, for %s)", c.Port, c.Host, c.Protocol, c.SentName)
	case c.Host != "":
		return fmt.Sprintf("connection to port %d of %s (client sent: %s)", c.Port, c.Host, c.Protocol)
	case c.CallerPod != "":
		return fmt.Sprintf("plaintext to port %d from pod %s (%s)", c.Port, c.CallerPod, c.Caller)
	}
	what := c.Protocol
	if c.Method+c.Path != "" {
		what = cmp.Or(c.Method, "request for") + " " + cmp.Or(c.Path, "with an ambiguous path")
	}
	return fmt.Sprintf("%s to port %d from %s", what, c.Port, cmp.Or(c.Caller, "many addresses"))
}

func (e Entry) lines() ([]string, error) {
	seen := fmt.Sprintf("%s, first %s, last %s", plural.Count(int(e.Count), "time"), stamp(e.First), stamp(e.Last))
	if e.Open {
		seen += ", still open"
	}
	lines := []string{
		fmt.Sprintf("Policy  %s %s in namespace %s", e.Kind, cmp.Or(strings.Join(e.Policies, ", "), "(none; the default is audit)"), e.Namespace),
		"Pods    " + report.Abbreviate(e.Pods), "Seen    " + seen, "Why     " + e.Reason,
	}
	for _, note := range e.Notes {
		lines = append(lines, "Note    "+note)
	}
	if e.Add.IsEmpty() {
		return lines, nil
	}
	text, err := yaml.Marshal(e.Add)
	if err != nil {
		return nil, fmt.Errorf("encode a rule: %w", err)
	}
	lines = append(lines, "Add to the policy's spec:")
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		lines = append(lines, "  "+line)
	}
	return lines, nil
}
