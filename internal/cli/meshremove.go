package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/mesh/removal"
)

const meshRemoveHelp = `Remove the service mesh from a cluster. Pods keep running and continue in plaintext, also in
strict namespaces. Gateways keep serving.

The chart runs this command when you uninstall it or set mesh.enabled=false. Run it yourself if
the chart's hooks did not run, for example with --no-hooks or Argo CD. Suspend any tool that
would create the agents again.

The command makes all pods leave the mesh, drains their connections and deletes the agents.
Mesh connections that outlast the drain are cut. A temporary DaemonSet then removes the capture
rules, the CNI plugin and the agent's state from each node. The command can be interrupted and
repeated. To restore the mesh afterwards, run "helm upgrade" with mesh.enabled=true.

The temporary DaemonSet takes its settings from the agent DaemonSet. If that is already deleted,
pass --image and any other value that differed from the chart's default.

In the release namespace, you need permission to list pods, to get ServiceAccounts, and to get,
create and delete ConfigMaps and DaemonSets and update the latter. In the watched namespaces, you
need to list pods and patch pods/status. Permission to list nodes lets the command skip nodes
that are down.

Without --yes the command only prints the planned steps. Exit status: 1 if the removal is
incomplete. Nodes that are down are named in a warning and do not change the exit status.`

// removeOptions holds the options of the "mesh remove" command.
type removeOptions struct {
	at  target
	c   removal.Config
	yes bool
}

func meshRemoveCommand() *cobra.Command {
	o := removeOptions{c: removal.Config{Drain: removal.DefaultDrain, Timeout: removal.DefaultTimeout}}
	cmd := &cobra.Command{
		Use:   "remove",
		Short: "Take all pods out of the mesh and clean the nodes",
		Long:  meshRemoveHelp,
		Example: `  aetherctl mesh remove         # print the steps
  aetherctl mesh remove --yes
  aetherctl mesh remove --yes --image registry.example.com/aether-agent:v1   # after the agents were deleted`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context(), cmd.OutOrStdout()) },
	}
	o.at.clusterFlags(cmd, "")
	s, f := cmd.Flags(), &o.c.Fallback
	s.BoolVar(&o.yes, "yes", false, "remove the mesh; without this flag the command is a dry run")
	s.Var((*duration)(&o.c.Drain), "drain", "how long open connections may continue after the last pod has left the mesh")
	s.Var((*duration)(&o.c.Timeout), "timeout", "limit for each of three waits: for pods to leave, agents to stop and nodes to be cleaned")
	s.StringSliceVar(&o.c.Namespaces, "watch-namespaces", nil, "namespaces to search for meshed pods (default: those that the controller watches, or all)")
	const fallback = "without agents: "
	s.StringVar(&f.Image, "image", "", fallback+"the aether-agent image")
	s.StringVar((*string)(&f.PullPolicy), "image-pull-policy", "", fallback+"Always, IfNotPresent or Never")
	s.StringSliceVar(&f.PullSecrets, "image-pull-secrets", nil, fallback+"Secrets in the release namespace for pulling the image")
	s.StringToStringVar(&f.NodeSelector, "node-selector", nil, fallback+"labels of the Linux nodes to clean")
	s.StringVar(&f.CNIBinDir, "cni-bin-dir", "", fallback+"directory of CNI plugins on the nodes (default: "+removal.DefaultCNIBinDir+")")
	s.StringVar(&f.CNIConfDir, "cni-conf-dir", "", fallback+"directory of CNI configuration on the nodes (default: "+removal.DefaultCNIConfDir+")")
	s.StringVar(&f.NetNSDir, "netns-dir", "", fallback+"directory of the pods' network namespaces on the nodes (default: "+removal.DefaultNetNSDir+")")
	return cmd
}

func (o *removeOptions) check() error {
	var errs []error
	if o.c.Drain < 0 {
		errs = append(errs, errors.New("--drain must not be negative"))
	}
	if o.c.Timeout <= 0 {
		errs = append(errs, errors.New("--timeout must be positive"))
	}
	f := o.c.Fallback
	if !slices.Contains([]corev1.PullPolicy{"", corev1.PullAlways, corev1.PullIfNotPresent, corev1.PullNever}, f.PullPolicy) {
		errs = append(errs, fmt.Errorf("invalid --image-pull-policy %q: use Always, IfNotPresent or Never", f.PullPolicy))
	}
	for _, flag := range [][2]string{{"--cni-bin-dir", f.CNIBinDir}, {"--cni-conf-dir", f.CNIConfDir}, {"--netns-dir", f.NetNSDir}} {
		if flag[1] != "" && !path.IsAbs(flag[1]) {
			errs = append(errs, fmt.Errorf("%s %q is not an absolute path", flag[0], flag[1]))
		}
	}
	for _, namespace := range o.c.Namespaces {
		if err := instance.CheckNamespace(namespace); err != nil {
			errs = append(errs, fmt.Errorf("--watch-namespaces: %w", err))
		}
	}
	return errors.Join(errs...)
}

func (o *removeOptions) run(ctx context.Context, out io.Writer) error {
	if err := o.check(); err != nil {
		return err
	}
	installation, err := o.at.Installation()
	if err != nil {
		return err
	}
	if o.c.Client, _, err = o.at.Client(); err != nil {
		return err
	}
	o.c.Namespace, o.c.Out = installation.Namespace(), out
	if len(o.c.Namespaces) == 0 {
		// The controller may be gone. The removal then tries all namespaces and reports its own errors.
		settings, _ := installation.Settings(ctx)
		o.c.Namespaces = settings.Watched
	}
	r, err := removal.New(o.c)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Removal of the mesh in %s:\n", installation.Location())
	if o.yes {
		return r.Run(ctx)
	}
	planned, err := r.DryRun(ctx)
	if planned {
		fmt.Fprintln(out, "Dry run: nothing was changed. Pass --yes to remove the mesh. Traffic between pods is then no longer encrypted.")
	}
	return err
}
