package cli

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"aether.io/aether/internal/cli/enddrain"
)

const meshEndDrainHelp = `After a mesh upgrade, each old agent pod keeps its open connections for up to
mesh.agent.drainSeconds. This command stops those pods now, for example after a security update
of Envoy. It cuts their connections, and clients reconnect through the new agents.

The command skips a node that has no Ready agent. In the release namespace, you need permission
to list and delete pods.

Without --yes the command only lists the draining pods. Exit status: 1 if a node was skipped or
a pod did not stop in time.`

// Limits of the API requests of "mesh end-drain", which sends one for each pod.
const (
	endDrainRate        = 100 // per second
	endDrainCallTimeout = 20 * time.Second
)

// endDrainOptions holds the options of the "mesh end-drain" command.
type endDrainOptions struct {
	at target
	c  enddrain.Config
}

func meshEndDrainCommand() *cobra.Command {
	o := endDrainOptions{c: enddrain.Config{Timeout: time.Minute}}
	cmd := &cobra.Command{
		Use:   "end-drain",
		Short: "Stop the old agents that keep connections open after an upgrade",
		Long:  meshEndDrainHelp,
		Example: `  aetherctl mesh end-drain         # list the draining pods
  aetherctl mesh end-drain --yes
  aetherctl mesh end-drain --yes --node node-1`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("node") && o.c.Node == "" {
				return errors.New("--node is empty: name a node, or omit the flag to select all nodes")
			}
			return o.run(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	o.at.clusterFlags(cmd, "")
	outputFlag(cmd, &o.at.output, ", a list of the pods that were draining at the start")
	s := cmd.Flags()
	s.BoolVar(&o.c.Apply, "yes", false, "stop the pods; without this flag the command is a dry run")
	s.StringVar(&o.c.Node, "node", "", "select only this node (default: all nodes)")
	s.Var((*duration)(&o.c.Timeout), "timeout", "how long to wait for the pods to stop")
	return cmd
}

func (o *endDrainOptions) run(ctx context.Context, out, stderr io.Writer) error {
	if err := checkOutput(o.at.output); err != nil {
		return err
	}
	if o.c.Timeout <= 0 {
		return errors.New("--timeout must be positive")
	}
	installation, err := o.at.Installation()
	if err != nil {
		return err
	}
	client, _, err := o.at.Client()
	if err != nil {
		return err
	}
	client.Timeout, client.QPS, client.Burst = endDrainCallTimeout, endDrainRate, endDrainRate
	core, err := coreclient.NewForConfig(client)
	if err != nil {
		return err
	}
	o.c.Pods, o.c.Location, o.c.Out = core.Pods(installation.Namespace()), installation.Location(), out
	if o.at.output == "json" {
		o.c.Out = stderr
		o.c.PrintPods = func(pods []enddrain.Pod) error { return printJSON(out, pods) }
	}
	return enddrain.Run(ctx, o.c)
}
