package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/process/inspect"
)

// caTimeout limits each request of the ca commands.
const caTimeout = 15 * time.Second

func caCommand(env Environment) *cobra.Command {
	return group("ca", "Show and rotate the certificate authority",
		caStatusCommand(env), caRotateCommand(env),
		caStepCommand(env, "prepare", ca.StepPrepare, "Start a CA rotation by distributing a new root"),
		caStepCommand(env, "sign", ca.StepSign, "Sign SVIDs with the new CA without further waiting"),
		caStepCommand(env, "switch", ca.StepSwitch, "Sign server certificates with the new CA without further waiting"),
		caStepCommand(env, "retire", ca.StepIdle, "Stop trusting the previous CA without further waiting"),
	)
}

func caStatusCommand(env Environment) *cobra.Command {
	t := target{env: env}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the CA and the progress of its rotation",
		Long: `Show the CA, the current step of its rotation, and every client, controller replica and
condition that the step is waiting for.

On a cluster you need permission to list pods and create pods/portforward.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			i, err := t.dial()
			if err != nil {
				return err
			}
			defer i.Close()
			s, err := caStatus(cmd.Context(), i)
			if err != nil {
				return err
			}
			return t.printCA(cmd.OutOrStdout(), s)
		},
	}
	t.flags(cmd)
	return cmd
}

func caStatus(ctx context.Context, i *instance.Instance) (rotation.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, caTimeout)
	defer cancel()
	var s rotation.Status
	if err := i.Controller.Get(ctx, inspect.CAPath, &s); err != nil {
		return s, i.Explain(err)
	}
	return s, nil
}

func (t *target) printCA(w io.Writer, s rotation.Status) error {
	if t.output == "json" {
		return printJSON(w, s)
	}
	return printCAStatus(w, s, time.Now())
}

// printCAStatus prints s as text, with durations measured from now.
func printCAStatus(w io.Writer, s rotation.Status, now time.Time) error {
	at := func(t time.Time) string {
		text, d := t.UTC().Format(time.RFC3339), t.Sub(now).Round(time.Second)
		switch {
		case d > 72*time.Hour:
			return fmt.Sprintf("%s (in %d days)", text, d/(24*time.Hour))
		case d > 0:
			return fmt.Sprintf("%s (in %s)", text, d)
		}
		return fmt.Sprintf("%s (%s ago)", text, -d)
	}
	t := printer.NewTable(w)
	line := func(show bool, label, value string) {
		if show {
			printer.Row(t, label+":", value)
		}
	}
	describe := func(c ca.Info) string {
		return fmt.Sprintf("key %s, %s, expires %s", c.KeyID, c.Subject, at(c.NotAfter))
	}
	rotating := s.Step != ca.StepIdle
	line(true, "Mode", s.Mode+", "+s.Location)
	line(s.Error != "", "Error", s.Error)
	line(true, "Step", string(s.Step))
	line(!s.Since.IsZero(), "Since", at(s.Since))
	line(rotating, "Deadline", at(s.Deadline))
	line(!rotating && s.CA.ID != "", "CA", describe(s.CA))
	line(rotating, "New CA", describe(s.CA))
	for _, c := range s.Previous {
		line(true, "Previous CA", describe(c))
	}
	line(rotating && s.KeyID != "", "SVIDs signed by", "key "+s.KeyID)
	line(rotating, "Servers signed by", "key "+s.ServerKeyID)
	line(len(s.Roots) > 0, "Trusted roots", strings.Join(s.Roots, " "))
	line(!s.RotatesAt.IsZero(), "Next rotation", at(s.RotatesAt))
	for _, c := range s.Cuts {
		line(true, "Cut", rotation.DescribeCut(c))
	}
	if len(s.WaitingFor) > 0 {
		fmt.Fprintln(t)
		printer.Row(t, "WAITING FOR", "REASON")
	}
	for _, wait := range s.WaitingFor {
		if !wait.Until.IsZero() {
			wait.Reason += "; until " + at(wait.Until)
		}
		printer.Row(t, wait.Kind+" "+wait.Name, wait.Reason)
	}
	return t.Flush()
}
