package tap

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/top"
)

// The columns have fixed widths, because each line is printed before the next is known.
const columns = "%-12s  %-6s  %8s  %-26s  %-24s  %-30s  %-9s  %s"

// Header returns the heading of the lines of a tap. A tap of a route shows the Services, and the reverse.
func Header(f Filter) string {
	other := "SERVICE"
	if f.Service != "" {
		other = "ROUTE"
	}
	return fmt.Sprintf(columns, "TIME", "STATUS", "DURATION", "CALLER", other, "ENDPOINT", "SECURITY", "REQUEST")
}

// Line formats a request in the time zone of its Time. It escapes all text, because a pod may not be what its labels claim.
func Line(f Filter, r Request) string {
	status, other := "-", r.Route
	if r.Status != 0 {
		status = strconv.Itoa(r.Status)
	}
	if f.Service == "" {
		if other = r.Service; other != "" {
			other += ":" + strconv.Itoa(int(r.Port))
		}
	}
	request := r.Method + " " + r.Authority + r.Path
	var remarks []string
	if r.GRPCStatus != "" {
		remarks = append(remarks, "gRPC "+r.GRPCStatus)
	}
	if r.Cause != nil {
		remarks = append(remarks, r.Cause.String())
	} else if r.Reason != "" {
		remarks = append(remarks, r.Reason)
	}
	remarks = append(remarks, r.InspectionRemarks()...)
	if len(remarks) > 0 {
		request += "  [" + strings.Join(remarks, "; ") + "]"
	}
	return printer.OneLine(fmt.Sprintf(columns, r.Time.Format("15:04:05.000"), status, top.Milliseconds(r.DurationMs), cmp.Or(r.Client, r.Gateway+" (Gateway)"),
		cmp.Or(other, "-"), cmp.Or(r.Destination(), "-"), cmp.Or(r.Security, "-"), request))
}
