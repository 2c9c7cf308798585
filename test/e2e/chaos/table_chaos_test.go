//go:build cluster

package chaos_test

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// tally counts the requests and stream messages of one kind of traffic.
type tally struct{ sent, lost int }

// columns returns the tally as two table cells.
func (t tally) columns() string {
	if t.sent == 0 {
		return "-\t-"
	}
	return fmt.Sprintf("%d\t%d", t.sent, t.lost)
}

// result is one row of the table.
type result struct {
	fault         string
	gateway, mesh tally
	recovery      time.Duration // 0 if the system did not recover
	passed        bool
}

func printResults(out io.Writer, results []result) {
	if len(results) == 0 {
		return
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nFAULT\tGATEWAY SENT\tLOST\tMESH SENT\tLOST\tRECOVERY\tRESULT")
	for _, r := range results {
		recovery, outcome := "-", "FAIL"
		if r.recovery > 0 {
			recovery = fmt.Sprintf("%.1f s", r.recovery.Seconds())
		}
		if r.passed {
			outcome = "ok"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", r.fault, r.gateway.columns(), r.mesh.columns(), recovery, outcome)
	}
	fmt.Fprintln(w)
	_ = w.Flush()
}
