package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/plural"
)

// finding is the most frequent cause of a row.
type finding struct {
	Cause
	subject string
}

// findings omits the row of a Service if that of a route has the same message.
func (r Report) findings() (list []finding) {
	ofRoutes := map[[2]string]bool{}
	for _, row := range r.Routes {
		if c, found := row.mainCause(); found {
			ofRoutes[[2]string{row.Gateway, c.Message}] = true
			list = append(list, finding{c, fmt.Sprintf("%s, %d of %d requests", strings.TrimSpace(row.RouteKind+" "+cmp.Or(row.Route, "No route")), c.Count, row.Requests)})
		}
	}
	for _, row := range r.Services {
		if c, found := row.mainCause(); found && !ofRoutes[[2]string{row.Gateway, c.Message}] {
			list = append(list, finding{c, fmt.Sprintf("%s, %d of %d requests", strings.Join(pair(row.Flow), " to "), c.Count, row.Requests)})
		}
	}
	for _, row := range r.TCP {
		if len(row.Causes) > 0 {
			list = append(list, finding{row.Causes[0], strings.Join(pair(row.Flow), " to ") + ", " + plural.Count(int(row.Causes[0].Count), "connection")})
		}
	}
	slices.SortStableFunc(list, func(a, b finding) int { return cmp.Compare(b.Count, a.Count) })
	return list
}

// mainCause includes an application's 4xx only if most requests get it.
func (r RequestRow) mainCause() (Cause, bool) {
	switch {
	case len(r.Causes) > 0:
		return r.Causes[0], true
	case len(r.ClientErrors) > 0 && 2*r.ClientErrors[0].Count > r.Requests:
		return r.ClientErrors[0], true
	}
	return Cause{}, false
}

func (r Report) causeLines(limit, width int) []string {
	list := r.findings()
	if len(list) == 0 {
		return nil
	}
	out := []string{"", "MOST FREQUENT CAUSES"}
	for _, f := range list[:min(len(list), limit)] {
		if f.Endpoints > 1 {
			f.subject += fmt.Sprintf(" at %d endpoints, for example", f.Endpoints)
		}
		out = append(out, printer.OneLine(f.subject)+":")
		for _, text := range append([]string{f.String()}, f.Advice()...) {
			out = append(out, indented(printer.OneLine(text), width)...)
		}
	}
	if len(list) > limit {
		out = append(out, fmt.Sprintf("(%d more; --once shows all)", len(list)-limit))
	}
	return out
}

// indented breaks a text between words.
func indented(text string, width int) (lines []string) {
	line := " "
	for i, word := range strings.Fields(text) {
		if i > 0 && len(line)+1+len(word) > width {
			lines = append(lines, line)
			line = "   "
		}
		line += " " + word
	}
	return append(lines, line)
}
