package check

import (
	"fmt"
	"io"
	"strings"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/plural"
)

// Result is the outcome of a check.
type Result string

// Results.
const (
	OK      Result = "ok"
	Warning Result = "warning"
	Failed  Result = "failed"
	Skipped Result = "skipped"
)

// Reasons for skipping a check.
const (
	NotApplicable    = "NotApplicable"    // the installation does not use the feature
	DependencyFailed = "DependencyFailed" // an earlier failure explains everything that the check found
	CannotRun        = "CannotRun"        // a permission is missing, or a request failed
)

// Report is the JSON output of the command.
type Report struct {
	Namespace string  `json:"namespace"`
	Passed    bool    `json:"passed"`   // no check failed
	Complete  bool    `json:"complete"` // every check could read all of its inputs
	Checks    []Check `json:"checks"`
}

// Check is the outcome of one named check. Message and Fix repeat the first finding, if there is one.
type Check struct {
	Name       string    `json:"name"`
	Result     Result    `json:"result"`
	Reason     string    `json:"reason,omitempty"`    // set if the check was skipped
	DependsOn  string    `json:"dependsOn,omitempty"` // the failed check, for DependencyFailed
	Message    string    `json:"message"`
	Fix        string    `json:"fix,omitempty"`
	Findings   []Finding `json:"findings,omitempty"`   // failures first
	Omitted    int       `json:"omitted,omitempty"`    // the number of findings beyond the limit
	NotChecked []string  `json:"notChecked,omitempty"` // why parts of the check could not run
}

// Finding is one problem and its fix.
type Finding struct {
	Result  Result   `json:"result"`
	Objects []string `json:"objects,omitempty"` // all objects that share the problem, if it can affect several
	Message string   `json:"message"`
	Fix     string   `json:"fix"`
	// GatewaySecret is namespace/name if the finding is about the expiry of a Gateway's Secret.
	GatewaySecret string `json:"-"`
}

// Failures returns the names of the failed checks. The first is the likely root cause.
func (r Report) Failures() []string {
	var names []string
	for _, c := range r.Checks {
		if c.Result == Failed {
			names = append(names, c.Name)
		}
	}
	return names
}

// Print writes the report as text.
func (r Report) Print(w io.Writer) error {
	var b strings.Builder
	line := func(result Result, name, text string) {
		fmt.Fprintf(&b, "%-8s %-20s %s\n", result, name, printer.OneLine(text))
	}
	count, incomplete := map[Result]int{}, 0
	for _, c := range r.Checks {
		count[c.Result]++
		line(c.Result, c.Name, c.Message)
		for n, f := range c.Findings {
			if n > 0 {
				line("", "", f.Message)
			}
			line("", "", "  fix: "+f.Fix)
		}
		if c.Omitted > 0 {
			line("", "", "and "+plural.Count(c.Omitted, "more finding"))
		}
		for _, why := range c.NotChecked {
			if why != c.Message {
				line("", "", "not checked: "+why)
			}
		}
		incomplete += min(len(c.NotChecked), 1)
	}
	fmt.Fprintf(&b, "\n%d ok, %s, %d failed, %d skipped\n", count[OK], plural.Count(count[Warning], "warning"), count[Failed], count[Skipped])
	if incomplete > 0 {
		fmt.Fprintf(&b, "The result is incomplete: %s could not run in full.\n", plural.Count(incomplete, "check"))
	}
	_, err := io.WriteString(w, b.String())
	return err
}
