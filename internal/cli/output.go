package cli

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"
)

func outputFlag(cmd *cobra.Command, output *string, what string) {
	cmd.Flags().StringVarP(output, "output", "o", "", "output format: json"+what)
}

func checkOutput(output string) error {
	if output != "" && output != "json" {
		return fmt.Errorf("unsupported output format %q: use -o json, or omit -o for text", output)
	}
	return nil
}

func printJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// printWarnings prints the facts that a query could not read.
func printWarnings(stderr io.Writer, warnings []string) {
	for _, text := range warnings {
		fmt.Fprintln(stderr, "aetherctl: "+text)
	}
}
