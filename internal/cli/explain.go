package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/diagnose/analyze/code"
)

// explanation is the JSON form of a finding code.
type explanation struct {
	Code     code.ID       `json:"code"`
	Severity code.Severity `json:"severity"` // default severity
	Title    string        `json:"title"`
	Meaning  string        `json:"meaning"`
	Fix      string        `json:"mend"`
	Scope    code.Scope    `json:"scope,omitempty"`   // the input needed to detect the problem
	Example  string        `json:"example,omitempty"` // manifests that trigger the finding
	Fixed    string        `json:"mended,omitempty"`  // the example with the fix applied
}

func explained(list []code.Code) []explanation {
	out := []explanation{}
	for _, c := range list {
		wrong, right := c.Example()
		out = append(out, explanation{c.ID, c.Severity, c.Title, c.Meaning, c.Fix, c.Scope, wrong, right})
	}
	return out
}

func explainCommand() *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "explain [CODE]",
		Short: "Explain a finding code of aetherctl analyze, with an example and a fix",
		Long: `Explain a code reported by "aetherctl analyze": its meaning, the fix, and an example before and
after the fix. Without CODE, list all codes. The meaning of a code never changes, and retired
codes are not reused.`,
		Example: `  aetherctl explain
  aetherctl explain AET4001`,
		Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			var out []string
			for _, c := range code.All() {
				out = append(out, string(c.ID)+"\t"+c.Title)
			}
			return out, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkOutput(output); err != nil {
				return err
			}
			list, out := code.All(), cmd.OutOrStdout()
			if len(args) == 1 {
				c, err := code.Find(args[0])
				if err != nil {
					return fmt.Errorf("%w; run \"aetherctl explain\" to list all codes", err)
				}
				if list = []code.Code{c}; output == "" {
					_, err = fmt.Fprint(out, c)
					return err
				}
			}
			if output == "json" {
				return printJSON(out, explained(list))
			}
			t := printer.NewTable(out, "CODE", "SEVERITY", "MEANS")
			for _, c := range list {
				printer.Row(t, string(c.ID), string(c.Severity), c.Title)
			}
			return t.Flush()
		},
	}
	outputFlag(cmd, &output, "")
	return cmd
}
