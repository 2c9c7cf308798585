package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/cli/remote"
	cakube "aether.io/aether/internal/identity/ca/kube"
	sourcekube "aether.io/aether/internal/source/kube"
)

// epochTimeout limits each API request that reads or writes the epoch.
const epochTimeout = 10 * time.Second

func discoveryCommand() *cobra.Command {
	return group("discovery", "Manage the controller-to-proxy discovery channel in a cluster", resetEpochCommand())
}

func resetEpochCommand() *cobra.Command {
	var t target
	var yes bool
	cmd := &cobra.Command{
		Use:   "reset-epoch",
		Short: "Let proxies accept older configuration after an etcd restore",
		Long: `Let proxies accept older configuration after etcd was restored from a backup.

A proxy never accepts configuration that is older than its own, unless the discovery epoch is
higher. A running controller detects a restore and increments the epoch automatically. If no
controller was running during the restore, proxies keep serving their current configuration
and stay Disconnected. "aetherctl status", a warning in the controller log and the metric
coxswain_discovery_clients_ahead then report proxies with a newer revision than the controller.

This command increments the epoch. Without --yes it only prints the planned change.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return t.resetEpoch(cmd.Context(), cmd.OutOrStdout(), yes) },
	}
	t.clusterFlags(cmd, "")
	cmd.Flags().BoolVar(&yes, "yes", false, "increment the epoch; without this flag the command is a dry run")
	return cmd
}

// resetEpoch increments the epoch. Unless yes is set, it only prints the planned change.
func (t *target) resetEpoch(ctx context.Context, out io.Writer, yes bool) error {
	installation, err := t.Installation()
	if err != nil {
		return err
	}
	controllers, err := installation.Controllers(ctx)
	if err != nil {
		return err
	}
	if len(controllers) == 0 { // probably the wrong namespace, so do not create a ConfigMap there
		return fmt.Errorf("no Aether controller found in %s; check --release-namespace and --context", installation.Location())
	}
	client, _, err := t.Client()
	if err != nil {
		return err
	}
	client = rest.CopyConfig(client)
	client.Timeout = epochTimeout
	at := types.NamespacedName{Namespace: t.ReleaseNamespace, Name: cakube.BundleName}
	if at.Namespace == "" {
		at.Namespace = remote.DefaultNamespace
	}
	epochs, err := sourcekube.NewEpochStore(client, at)
	if err != nil {
		return err
	}
	now, err := epochs.Load(ctx)
	if err != nil {
		return installation.Explain(err, "get", "configmaps", at.Namespace)
	}
	next := now + 1
	if next == 0 {
		return errors.New("cannot increment the epoch: it is already at its maximum value")
	}
	fmt.Fprintf(out, "%s: current epoch %d, next epoch %d (annotation %s of ConfigMap %s).\n", installation.Location(), now, next, sourcekube.EpochAnnotation, at.Name)
	if !yes {
		_, err := fmt.Fprintln(out, "Dry run: nothing was changed. Pass --yes to increment the epoch. Controllers detect it within 30 s, and every proxy then accepts their configuration even if it is older.")
		return err
	}
	if err := epochs.Save(ctx, next); err != nil {
		return installation.Explain(err, "patch", "configmaps", at.Namespace)
	}
	_, err = fmt.Fprintln(out, "Epoch incremented. Controllers detect it within 30 s. Run \"aetherctl status\" to check that the proxies are up to date.")
	return err
}
