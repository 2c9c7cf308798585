package top

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/process/inspect"
)

// Text returns the report as plain tables.
func (r Report) Text() string { return strings.Join(r.lines(math.MaxInt, math.MaxInt), "\n") + "\n" }

// Screen returns the text that replaces the content of a terminal with the report. It shortens the tables
// and lines to fit, because scrolling would move the top of the report out of view.
func (r Report) Screen(width, height int) string {
	const home, eraseLine, eraseBelow = "\x1b[H", "\x1b[K", "\x1b[J"
	height = max(height-1, 1) // the cursor takes the last line
	lines := r.lines(height, width)
	for limit := height - 1; limit > 0 && len(lines) > height; limit-- {
		lines = r.lines(limit, width)
	}
	var b strings.Builder
	b.WriteString(home)
	for _, line := range lines[:min(len(lines), height)] {
		fmt.Fprintf(&b, "%s%.*s\n", eraseLine, width, line)
	}
	return b.String() + eraseBelow
}

// lines formats the report with at most limit rows in each table, and wraps the causes at width.
func (r Report) lines(limit, width int) []string {
	out := []string{fmt.Sprintf("%s  last %.0f s from %s", r.Time.Format(time.TimeOnly), r.WindowSeconds, plural.Count(r.Sources, "Envoy"))}
	if len(r.Incomplete) > 0 {
		out = append(out, section(r.Incomplete, limit, []string{"INCOMPLETE", "REASON"}, func(g instance.Gap) []string { return []string{g.Source, g.Message} })...)
	}
	if len(r.Routes)+len(r.Services)+len(r.TCP)+len(r.Denials) == 0 {
		return append(out, "", "No traffic.")
	}
	figures := []string{"RPS", "SUCCESS", "P50", "P99", "SECURITY"}
	out = append(out, section(r.Routes, limit, append([]string{"ROUTE", "KIND", "GATEWAY"}, figures...), func(row RequestRow) []string {
		return append([]string{cmp.Or(row.Route, "(no route)"), row.RouteKind, cmp.Or(row.Gateway, "(mesh)")}, row.figures()...)
	})...)
	out = append(out, section(r.Services, limit, append([]string{"CALLER", "SERVICE"}, figures...), func(row RequestRow) []string {
		return append(pair(row.Flow), row.figures()...)
	})...)
	out = append(out, section(r.TCP, limit, []string{"CALLER", "TCP DESTINATION", "OPEN", "OPENED/S", "FAILED/S", "SECURITY"}, func(row ConnectionRow) []string {
		return append(pair(row.Flow), strconv.FormatUint(row.Open, 10), rate(row.OpenedPerSecond), rate(row.FailedPerSecond), securities(row.Security))
	})...)
	out = append(out, section(r.Denials, limit, []string{"DENIED CALLER", "DESTINATION", "PROTOCOL", "POLICY", "MODE", "DENIED/S"}, DenialRow.cells)...)
	out = append(out, section(r.Unmatched, limit, []string{"UNMATCHED AT", "RPS", "REQUEST"}, func(row UnmatchedRow) []string {
		return []string{row.Gateway, rate(row.RequestsPerSecond), row.Authority + row.Path}
	})...)
	return append(out, r.causeLines(limit, width)...)
}

func (r DenialRow) cells() []string {
	cells, policy := pair(r.Flow), "EgressPolicy"
	if r.Host == "" {
		cells[1], policy = fmt.Sprintf("%s:%d", r.Peer, r.Port), "AccessPolicy"
	}
	if r.Address != "" {
		cells[0] = r.Address + " (plaintext)"
	}
	return append(cells, r.protocol(), policy, r.mode(), rate(r.PerSecond))
}

func (r DenialRow) protocol() string {
	if r.TCP {
		return "TCP"
	}
	return "HTTP"
}

func (r DenialRow) mode() string {
	if r.Audited {
		return "Audit"
	}
	return "Enforce"
}

// section formats a table after an empty line. It escapes the cells, which hold names from users.
func section[T any](rows []T, limit int, header []string, cells func(T) []string) []string {
	if len(rows) == 0 {
		return nil
	}
	var b bytes.Buffer
	w := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	fmt.Fprint(w, "\n", strings.Join(header, "\t"))
	for _, row := range rows[:min(len(rows), limit)] {
		line := cells(row)
		for i, cell := range line {
			line[i] = printer.OneLine(cmp.Or(cell, "-"))
		}
		fmt.Fprint(w, "\n", strings.Join(line, "\t"))
	}
	_ = w.Flush() // a Buffer never fails
	if len(rows) > limit {
		fmt.Fprintf(&b, "\n(%d more; --once shows all)", len(rows)-limit)
	}
	return strings.Split(b.String(), "\n")
}

// pair returns the cells for the caller and the destination.
func pair(f inspect.Flow) []string {
	caller, destination := f.Client, fmt.Sprintf("%s:%d", f.Service, f.Port)
	if caller == "" {
		caller = f.Gateway + " (Gateway)"
	}
	switch {
	case f.Host != "":
		destination = net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port))) + " (outside)"
	case f.Service == "":
		destination = strings.TrimSpace(f.Peer + " (pod IP)")
	}
	return []string{caller, destination}
}

func (r RequestRow) figures() []string {
	// Rounding down keeps a rare failure from showing as 100%.
	success := fmt.Sprintf("%.2f%%", math.Floor(r.SuccessRate*1e4+1e-9)/100)
	return []string{rate(r.RequestsPerSecond), success, latency(r.P50), latency(r.P99), securities(r.Security)}
}

func rate(perSecond float64) string {
	if perSecond > 0 && perSecond < 0.1 {
		return "<0.1"
	}
	return fmt.Sprintf("%.1f", perSecond)
}

func latency(ms *float64) string {
	if ms == nil {
		return ""
	}
	return Milliseconds(*ms)
}

// Milliseconds formats a latency with its unit.
func Milliseconds(ms float64) string {
	switch {
	case ms < 1:
		return fmt.Sprintf("%.2fms", ms)
	case ms < 10:
		return fmt.Sprintf("%.1fms", ms)
	case ms < 1000:
		return fmt.Sprintf("%.0fms", ms)
	}
	return fmt.Sprintf("%.1fs", ms/1000)
}

func securities(list []inspect.Security) string {
	names := make([]string, len(list))
	for i, s := range list {
		names[i] = string(s)
	}
	return strings.Join(names, "+")
}
