package probe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/diagnose/compare"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/plural"
)

// maxHeaderExamples limits the URLs for a header, which often differs in every response.
const maxHeaderExamples = 3

// PlanText lists the requests and gaps of a plan.
func PlanText(plan *compare.Plan) string {
	var b strings.Builder
	for _, line := range requestLines(plan.Requests) {
		fmt.Fprintln(&b, line)
	}
	fmt.Fprintln(&b)
	writeGaps(&b, plan.Gaps)
	fmt.Fprintf(&b, "%s planned for each address, none sent\n", plural.Count(len(plan.Requests), "request"))
	return b.String()
}

// ReportText lists each difference once with its requests, then the unknown results, then the counts. Within a
// kind, rare differences come first, so that a header of every response does not hide them.
func ReportText(report compare.Report) string {
	var differences []compare.Difference
	affected := map[compare.Difference][]compare.Request{}
	unknown := map[string][]compare.Request{}
	for _, r := range report.Results {
		for _, d := range r.Differences {
			if affected[d] == nil {
				differences = append(differences, d)
			}
			affected[d] = append(affected[d], r.Request)
		}
		if r.Message != "" {
			unknown[r.Message] = append(unknown[r.Message], r.Request)
		}
	}
	slices.SortStableFunc(differences, func(a, b compare.Difference) int {
		return cmp.Or(a.Kind.Compare(b.Kind), cmp.Compare(len(affected[a]), len(affected[b])))
	})

	var b strings.Builder
	for _, d := range differences {
		title, lines := "LOST AUTHENTICATION", requestLines(affected[d])
		if d.Kind != compare.Authentication { // every exposed URL is listed
			title = strings.TrimSpace(fmt.Sprintf("DIFFERENT %s %s", d.Kind, d.Name))
			lines = abridge.List(lines, printer.MaxListed)
		}
		if d.Kind == compare.Header && len(lines) > maxHeaderExamples {
			lines = append(lines[:maxHeaderExamples], fmt.Sprintf("%d requests in all; -o json lists them", len(affected[d])))
		}
		writeSection(&b, title, append([]string{"OLD: " + d.Old, "NEW: " + d.New}, lines...))
	}
	for _, message := range slices.Sorted(maps.Keys(unknown)) {
		writeSection(&b, "UNKNOWN: "+message, abridge.List(requestLines(unknown[message]), printer.MaxListed))
	}
	writeGaps(&b, report.Gaps)
	writeSummary(&b, report)
	return b.String()
}

// requestLines returns a line for each request. A HEAD request shares the line of the GET request before it.
func requestLines(requests []compare.Request) (lines []string) {
	for _, r := range requests {
		line := fmt.Sprintf("%s (%s)", r, abridge.Names(r.Sources, 1))
		rest, isHead := strings.CutPrefix(line, "HEAD ")
		if last := len(lines) - 1; isHead && last >= 0 && lines[last] == "GET "+rest {
			lines[last] = "GET, " + line
			continue
		}
		lines = append(lines, line)
	}
	return lines
}

func writeSection(b *strings.Builder, title string, lines []string) {
	fmt.Fprintf(b, "%s\n  %s\n\n", title, strings.Join(lines, "\n  "))
}

func writeGaps(b *strings.Builder, gaps []compare.Gap) {
	var lines []string
	for _, gap := range gaps {
		lines = append(lines, gap.Source+": "+gap.Message)
	}
	if len(lines) > 0 {
		writeSection(b, "UNKNOWN: not covered by a request", lines)
	}
}

func writeSummary(b *strings.Builder, report compare.Report) {
	s := report.Summary
	fmt.Fprintf(b, "%d same, %d different (%d with lost authentication), %d unknown\n", s.Same, s.Different, s.LostAuthentication, s.Unknown)
	var varying []string
	denied := 0
	for _, r := range report.Results {
		varying = append(varying, r.Varying...)
		if r.Denied {
			denied++
		}
	}
	slices.Sort(varying)
	fmt.Fprintln(b, "Bodies and cookie values were not compared.")
	if len(varying) > 0 {
		fmt.Fprintf(b, "Changing values were not compared: %s.\n", abridge.Names(slices.Compact(varying), printer.MaxListed))
	}
	if denied > 0 {
		fmt.Fprintf(b, "Both addresses denied %s. The responses for authorized clients were not compared.\n", plural.Count(denied, "request"))
	}
}
