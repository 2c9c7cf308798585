package printer

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/plural"
)

// maxCandidates is the number of candidates that [Trace] lists by default.
const maxCandidates = 6

// Trace writes the path of a request through the objects of source. Unless all is set, it lists only the closest candidates.
func Trace(w io.Writer, source string, r *trace.Result, all bool) error {
	var b strings.Builder
	row := func(label string, lines ...string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "%-10s%s\n", label, OneLine(line))
			label = ""
		}
	}
	row("Source", source)
	row("Request", strings.TrimSpace(r.Request.Method+" "+r.Request.URL))
	if r.Gateway != "" {
		row("Gateway", strings.TrimPrefix(r.Gateway, "Gateway/"))
	} else {
		row("Caller", caller(r.Caller))
	}
	if r.Service != "" {
		row("Service", strings.TrimPrefix(r.Service, "Service/"))
	}
	if l := r.Listener; l != nil {
		row("Listener", l.Name+details(fmt.Sprint(l.Protocol, " ", r.Request.Port), l.Hostname, unless(l.Object, r.Gateway)))
	}
	if rule := r.Rule; rule != nil {
		row("Route", rule.Route+details(rule.Hostname, position(rule.File, rule.Line)))
		row("Rule", join(": ", strings.TrimPrefix(rule.Path, "spec.")+details(rule.Name), rule.Match))
	}
	row("Filters", each(r.Filters, func(f trace.Filter) string { return f.Type + details(f.Backend) + ": " + f.Detail })...)
	row("Policies", each(r.Policies, func(p trace.Policy) string {
		if p.Omitted != "" {
			p.Detail = join("; ", p.Detail, "not applied: "+p.Omitted)
		}
		return join(": ", join(" on ", p.Object, p.Target)+details(p.Section), p.Detail)
	})...)
	row("Result", result(r)...)
	if r.Gateway != "" && r.Caller != nil {
		row("Caller", caller(r.Caller))
	}
	for _, d := range r.Access {
		row("Access", decision(d, all)...)
	}
	for _, c := range r.Causes {
		if !slices.ContainsFunc(r.Outcomes, func(o trace.Outcome) bool { return strings.HasSuffix(o.Message, c.String()) }) {
			row("Cause", c.String())
		}
		if c.Fix != "" {
			row("Fix", c.Fix)
		}
	}
	row("Notes", r.Notes...)
	candidates(&b, r, all)
	_, err := io.WriteString(w, b.String())
	return err
}

func result(r *trace.Result) []string {
	var lines []string
	for _, p := range r.Policies {
		if p.Restricts {
			lines = append(lines, "if the request passes "+p.Object+", which the trace does not evaluate:")
		}
	}
	for _, o := range r.Outcomes {
		lines = append(lines, outcome(o, r.Request.Protocol == "UDP"))
	}
	return lines
}

func outcome(o trace.Outcome, udp bool) string {
	var share, text string
	if o.Percent != 100 {
		share = fmt.Sprintf("%.4g%%", o.Percent)
	}
	switch {
	case o.Closed && udp:
		text = "datagrams dropped"
	case o.Closed:
		text = "connection closed"
	case o.Backend != "":
		text = "forward to " + o.Backend
		if o.Endpoints > 0 {
			text += details(plural.Count(o.Endpoints, "endpoint"))
		}
		text = join(" as ", text, o.Host+o.Path)
	case o.GRPCStatus != "":
		text = "gRPC status " + o.GRPCStatus
	case o.Location != "":
		text = fmt.Sprintf("%d redirect to %s", o.Status, o.Location)
	default:
		text = fmt.Sprintf("%d from the proxy", o.Status)
	}
	return join(": ", join(" ", share, text), o.Message)
}

func candidates(b *strings.Builder, r *trace.Result, all bool) {
	shown := r.Candidates
	if !all {
		if r.Rule != nil {
			shown = slices.DeleteFunc(slices.Clone(shown), trace.Candidate.Distant)
		}
		shown = shown[:min(len(shown), maxCandidates)]
	}
	if len(r.Candidates) > 0 {
		b.WriteString("\nNot selected:\n")
	}
	for _, c := range shown {
		name, why := candidate(c)
		fmt.Fprintf(b, "  %s\n    %s\n", OneLine(name), OneLine(why))
	}
	if hidden := len(r.Candidates) - len(shown); hidden > 0 {
		fmt.Fprintf(b, "  %s not shown; add --verbose\n", plural.Count(hidden, "candidate"))
	}
}

func candidate(c trace.Candidate) (name, why string) {
	reasons := map[trace.Reason]string{
		trace.LowerPrecedence: "lower precedence", trace.Rejected: "rejected", trace.NotAttached: "not attached", trace.NoMatch: "no match",
	}
	name = join(" ", join(" listener ", c.Object, c.Listener), strings.TrimPrefix(c.Path, "spec.")) + details(position(c.File, c.Line))
	return name, join(" on ", reasons[c.Reason], c.Field) + ": " + c.Message
}

func position(file string, line int) string {
	if line == 0 {
		return ""
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// join joins the parts that are not empty.
func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

// details returns the parts that are not empty in parentheses, after a space.
func details(parts ...string) string {
	if text := join(", ", parts...); text != "" {
		return " (" + text + ")"
	}
	return ""
}

func unless(s, same string) string {
	if s == same {
		return ""
	}
	return s
}

func each[T any](list []T, format func(T) string) []string {
	lines := make([]string, len(list))
	for i, v := range list {
		lines[i] = format(v)
	}
	return lines
}
