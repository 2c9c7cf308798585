package printer

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// NewTable returns a writer that aligns rows in columns when it is flushed. The header is optional.
func NewTable(w io.Writer, header ...string) *tabwriter.Writer {
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	if len(header) > 0 {
		Row(t, header...)
	}
	return t
}

// Row writes a table row. Empty cells become dashes, so that scripts can split on whitespace.
func Row(w io.Writer, cells ...string) {
	for i, c := range cells {
		if c == "" {
			cells[i] = "-"
		}
	}
	fmt.Fprintln(w, strings.Join(cells, "\t"))
}

// List prints a non-empty list under a heading. Every line starts with mark.
func List(w io.Writer, mark, what string, list []string) {
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s%s (%d):\n", mark, what, len(list))
	for _, l := range list {
		fmt.Fprintf(w, "%s  %s\n", mark, OneLine(l))
	}
}
