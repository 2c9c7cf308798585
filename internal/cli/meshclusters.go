package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
)

// clustersTimeout limits "mesh clusters".
const clustersTimeout = 30 * time.Second

// registrarView is the answer of one registrar replica.
type registrarView struct {
	Pod   string `json:"pod"`
	Error string `json:"error,omitempty"` // why the replica did not answer
	fleet.Registry
}

func meshClustersCommand() *cobra.Command {
	var at target
	var output string
	cmd := &cobra.Command{
		Use:   "clusters",
		Short: "Show the clusters that share exported Services through etcd",
		Long: `Show each registrar's view of the clusters that share exported Services through etcd. A cluster
is Stale while its last known good endpoints are in use.

You need permission to list pods and create pods/portforward.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkOutput(output); err != nil {
				return err
			}
			installation, err := at.Installation()
			if err != nil {
				return err
			}
			views, err := queryRegistrars(cmd.Context(), installation)
			if err != nil {
				return err
			}
			if output == "json" {
				return printJSON(cmd.OutOrStdout(), views)
			}
			return printClusters(cmd.OutOrStdout(), views, time.Now())
		},
	}
	at.clusterFlags(cmd, "")
	outputFlag(cmd, &output, "")
	return cmd
}

// queryRegistrars asks each running replica. It fails unless one of them answers.
func queryRegistrars(ctx context.Context, installation *remote.Installation) ([]registrarView, error) {
	ctx, cancel := context.WithTimeout(ctx, clustersTimeout)
	defer cancel()
	pods, err := installation.Registrars(ctx)
	if err != nil {
		return nil, err
	}
	if pods = slices.DeleteFunc(pods, func(p remote.Pod) bool { return !p.Running }); len(pods) == 0 {
		return nil, fmt.Errorf("found no running registrar pod in %s: check mesh.enabled, or run aetherctl check", installation.Location())
	}
	var errs []error
	views := make([]registrarView, len(pods))
	for i, p := range pods {
		c := installation.PortClient(p, remote.InspectPort)
		views[i].Pod = p.Name
		if err := c.Get(ctx, inspect.ClustersPath, &views[i].Registry); err != nil {
			views[i].Error, errs = err.Error(), append(errs, fmt.Errorf("query pod %s: %w", p.Name, err))
		}
		c.Close()
	}
	if len(errs) == len(pods) {
		return nil, errors.Join(errs...)
	}
	return views, nil
}

func printClusters(w io.Writer, views []registrarView, now time.Time) error {
	if !slices.ContainsFunc(views, func(v registrarView) bool { return len(v.Clusters) > 0 }) {
		_, err := fmt.Fprintln(w, "The mesh spans only this cluster. To add others, set mesh.registrar.backend=etcd.")
		return err
	}
	t := printer.NewTable(w, "REGISTRAR", "CLUSTER", "STATE", "SERVICES", "ENDPOINTS")
	for _, v := range views {
		for _, c := range v.Clusters {
			state := "Current"
			switch {
			case c.Stale():
				state = "Stale for " + now.Sub(c.StaleSince).Round(time.Second).String()
			case c.Local && v.Publisher:
				state = "Local, publishing"
			case c.Local:
				state = "Local"
			}
			printer.Row(t, v.Pod, c.Name, state, strconv.Itoa(c.Services), strconv.Itoa(c.Endpoints))
		}
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, v := range views {
		if v.Error != "" {
			fmt.Fprintf(w, "\n%s did not answer: %s\n", v.Pod, printer.OneLine(v.Error))
		}
		for _, p := range v.Problems() {
			fmt.Fprintf(w, "\n%s: %s\n  Fix: %s\n", v.Pod, printer.OneLine(p.Message), printer.OneLine(p.Fix))
		}
	}
	return nil
}
