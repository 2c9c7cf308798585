// Package code is the catalog of diagnostic codes that `aetherctl analyze` reports. Each has a stable
// ID, a severity, an explanation and a fix. The analyzer, `aetherctl explain` and the generated
// reference all use this catalog. The checks themselves are in package analyze.
package code

import (
	"cmp"
	"embed"
	"fmt"
	"path"
	"slices"
	"strings"

	"aether.io/aether/internal/model/object"
)

// Severity is the seriousness of a finding.
type Severity string

// Severities, from most to least severe.
const (
	Error   Severity = "error"   // the configuration is not served as written
	Warning Severity = "warning" // the configuration is served, but probably not as intended
	Info    Severity = "info"    // informational; may need no action
)

// AtLeast reports whether s is at least as severe as other.
func (s Severity) AtLeast(other Severity) bool { return s.rank() <= other.rank() }

func (s Severity) rank() int { return slices.Index([]Severity{Error, Warning, Info}, s) }

// ID identifies a code. It is "AET" followed by four digits.
type ID string

// Scope describes when the analyzer can report a code.
type Scope string

// Values of Scope. They appear in JSON output and must not change.
const (
	Anywhere   Scope = ""                              // in files and on a cluster
	Complete   Scope = "with --complete or -A"         // requires the complete set of objects
	Cluster    Scope = "with -A"                       // requires live cluster state
	Standalone Scope = "with --standalone"             // requires standalone mode, where listeners bind their ports directly
	Dedicated  Scope = "on a Gateway with own proxies" // requires a Gateway with dedicated proxies
)

// Condition matches a status condition that the controller sets. Empty fields match any value.
type Condition struct {
	Kind   object.Kind // kind of the object that has the condition
	Type   string      // condition type
	Reason string
}

// Code describes one type of finding.
type Code struct {
	ID       ID
	Severity Severity // default severity; a finding may override it
	Title    string   // one line, lower case, without a period
	Meaning  string   // cause and effect, in full sentences
	Fix      string   // how to resolve the finding, in full sentences
	Scope    Scope
	From     []Condition // status conditions reported under this code; empty if a separate check reports it
}

//go:embed examples
var examples embed.FS

// fixedMarker separates the faulty manifests in an example file from the corrected ones.
const fixedMarker = "#### fixed\n"

// Example returns manifests that trigger the code, and a corrected version. Both are empty if
// manifests alone cannot trigger it.
func (c Code) Example() (wrong, right string) {
	text, err := examples.ReadFile(path.Join("examples", string(c.ID)+".yaml"))
	if err != nil {
		return "", ""
	}
	wrong, right, _ = strings.Cut(string(text), fixedMarker)
	return wrong, right
}

// All returns all codes, sorted by ID.
func All() []Code {
	out := slices.Concat(reading(), migrations(), gateways(), routes(), namespaceChecks(), effects(), mesh(), ingresses(), ingressControllers(), policies(), accessPolicies(), accessRules(), plaintextPorts(), egressBoundary(), egressHostnames(), routePolicies(), authPolicies(), accessChecks(), trafficSettings(), inspectionPolicies(), meshConfigs())
	slices.SortFunc(out, func(a, b Code) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Find returns the code with the given ID, ignoring case.
func Find(name string) (Code, error) {
	want := ID(strings.ToUpper(name))
	for _, c := range All() {
		if c.ID == want {
			return c, nil
		}
	}
	return Code{}, fmt.Errorf("unknown code %q", name)
}

// Of returns the code with the most specific match for a status condition.
func Of(all []Code, c Condition) (Code, bool) {
	var best Code
	found, most := false, -1
	for _, candidate := range all {
		for _, from := range candidate.From {
			matches := (from.Kind == "" || from.Kind == c.Kind) && (from.Type == "" || from.Type == c.Type) && (from.Reason == "" || from.Reason == c.Reason)
			if n := from.specificity(); matches && n > most {
				best, found, most = candidate, true, n
			}
		}
	}
	return best, found
}

func (c Condition) specificity() int {
	n := 0
	for _, part := range []string{string(c.Kind), c.Type, c.Reason} {
		if part != "" {
			n++
		}
	}
	return n
}

// String returns the explanation that `aetherctl explain` prints.
func (c Code) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s): %s\n\n%s\n\n%s\n", c.ID, c.Severity, c.Title, wrap(c.Meaning), wrap("To fix it: "+c.Fix))
	if c.Scope != Anywhere {
		fmt.Fprintf(&b, "\nReported only %s.\n", c.Scope)
	}
	if wrong, right := c.Example(); wrong != "" {
		fmt.Fprintf(&b, "\nExample:\n\n%s\nFixed:\n\n%s", indent(wrong), indent(right))
	}
	return b.String()
}

func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString("    " + line)
	}
	return b.String()
}

// width is the maximum line length of wrapped text.
const width = 96

func wrap(text string) string {
	var b strings.Builder
	at := 0
	for i, word := range strings.Fields(text) {
		switch {
		case i == 0:
		case at+1+len(word) > width:
			b.WriteByte('\n')
			at = 0
		default:
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at += len(word)
	}
	return b.String()
}
