// Package cli defines the commands of aetherctl: their flags, help and output. The packages below it do the work, and
// the console shares them: instance selects and queries a running Aether, load reads objects for an analysis, and
// workload describes the pods of the mesh. Most others are named after their command.
package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/process/version"
)

// errorStatusAnnotation is a command annotation that sets the exit status for operational errors.
// Commands set it when they reserve status 1 for a failed check.
const errorStatusAnnotation = "exit-status-of-errors"

// checkError means that a check ran and found problems or differences. Its exit status is 1.
type checkError struct{ error }

// ExitStatus returns the process exit status for an error from the command that ran.
func ExitStatus(ran *cobra.Command, err error) int {
	if _, is := errors.AsType[checkError](err); is || ran == nil {
		return 1
	}
	if status, convErr := strconv.Atoi(ran.Annotations[errorStatusAnnotation]); convErr == nil {
		return status
	}
	return 1
}

// NewCommand returns the root command of aetherctl.
func NewCommand(env Environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:           "aetherctl",
		Short:         "Run and inspect Aether, a Kubernetes gateway and service mesh on stock Envoy",
		Version:       version.Get().String(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	addSection(cmd, "Inspection", statusCommand(env), checkCommand(), getCommand(env), topCommand(env), tapCommand(env),
		consoleCommand(env), bundleCommand(env))
	addSection(cmd, "Configuration", analyzeCommand(), explainCommand(), traceCommand(env), migrateCommand(), compareCommand(),
		configCommand(env), policyCommand())
	addSection(cmd, "Administration", caCommand(env), identityCommand(), meshCommand(), discoveryCommand())
	addSection(cmd, "Standalone", standaloneCommand(env), envoyCommand(env))
	addSection(cmd, "Other", versionCommand())
	cmd.SetHelpCommandGroupID("Other")
	cmd.SetCompletionCommandGroupID("Other")
	return cmd
}

// addSection adds commands under one heading of the help. Parsers of the help rely on the heading's last word.
func addSection(root *cobra.Command, name string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: name, Title: name + " Commands:"})
	for _, cmd := range commands {
		cmd.GroupID = name
	}
	root.AddCommand(commands...)
}

// group returns a command that only holds subcommands. An unknown subcommand is an error. By default
// cobra prints help and exits with 0, which a CI pipeline would mistake for a passed check.
func group(use, short string, subcommands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			text := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
			if like := cmd.SuggestionsFor(args[0]); len(like) > 0 {
				text += "; did you mean " + strings.Join(like, " or ") + "?"
			}
			return errors.New(text)
		},
		RunE:                       func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SuggestionsMinimumDistance: 2,
		Annotations:                map[string]string{errorStatusAnnotation: "2"},
	}
	cmd.AddCommand(subcommands...)
	return cmd
}

func versionCommand() *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the aetherctl version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkOutput(output); err != nil {
				return err
			}
			if output == "json" {
				return printJSON(cmd.OutOrStdout(), version.Get())
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), version.Get())
			return err
		},
	}
	outputFlag(cmd, &output, "")
	return cmd
}
