package printer

import (
	"cmp"
	"fmt"
	"strings"

	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/routing/report"
)

// maxRules is the number of rules that [Trace] lists by default for one decision.
const maxRules = 3

func caller(c *trace.Caller) string { return c.Object + details(cmp.Or(c.Identity, "no identity")) }

// decision returns the lines for a group of pods. Unless all is set, it lists only the closest rules.
func decision(d trace.Decision, all bool) []string {
	call := join(" ", d.Method, d.Path, "to", d.Backend)
	switch pods := report.Abbreviate(d.Pods); {
	case d.Egress:
		call = join(" from ", call, pods)
	case d.Port != 0:
		call = join(" of ", fmt.Sprintf("%s, port %d", call, d.Port), cmp.Or(pods, "its pods"))
	}
	if d.Method == "" {
		call = "connection " + call
	}
	lines := []string{strings.ToLower(string(d.Verdict)) + ": " + call, "  " + ruling(d.Ruling)}
	if a := d.Audit; a != nil {
		lines = append(lines, "  "+strings.ToLower(string(a.Verdict))+" by the audited policies: "+ruling(*a))
	}
	for i, c := range d.Candidates {
		if i == maxRules && !all {
			return append(lines, "  "+plural.Count(len(d.Candidates)-i, "rule")+" not shown; add --verbose")
		}
		name, why := candidate(c)
		lines = append(lines, "  "+name, "    "+why)
	}
	return lines
}

func ruling(r trace.Ruling) string { return r.Message + details(position(r.File, r.Line)) }
