package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/identity/deny"
	denykube "aether.io/aether/internal/identity/deny/kube"
)

func identityCommand() *cobra.Command {
	return group("identity", "Deny identities in a cluster, or allow them again", denyCommand(), allowCommand(), listDenialsCommand())
}

// denialCommand completes a command that runs with the denial list of the selected cluster.
func denialCommand(cmd *cobra.Command, run func(ctx context.Context, d *denials, args []string) error) *cobra.Command {
	var t target
	t.clusterFlags(cmd, "")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		d, err := t.denials(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		if err != nil {
			return err
		}
		return run(cmd.Context(), d, args)
	}
	return cmd
}

// oneTarget validates the arguments of deny and allow.
func oneTarget(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return errors.New("specify one SPIFFE ID, pod/NAMESPACE/NAME, pod UID or SVID serial number")
	}
	return nil
}

func denyCommand() *cobra.Command {
	var reason string
	cmd := denialCommand(&cobra.Command{
		Use:   "deny SPIFFE_ID | pod/NAMESPACE/NAME | POD_UID | SERIAL",
		Short: "Disconnect an identity, pod or SVID and issue no more SVIDs to it",
		Long: `Add an entry to the denial list. Controllers and registrars close the matching discovery
streams and reject further requests. A denied proxy keeps serving its last configuration.

  SPIFFE_ID           every pod that uses the ServiceAccount, including future pods
  pod/NAMESPACE/NAME  one pod, stored as its UID; a replacement pod is not denied
  POD_UID             the same, for a pod that may be gone
  SERIAL              one discovery SVID, from "aetherctl get proxies -o json"; its pod
                      obtains a new one

An SVID that is already issued stays valid for mesh traffic until it expires.

The list is the ConfigMap ` + deny.ConfigMapName + ` in the release namespace. You need
permission to get, create and update it. The command works while the controllers are down.`,
		Example: `  aetherctl identity deny pod/aether-system/aether-agent-x7k2p --reason "node compromised"
  aetherctl identity deny spiffe://cluster.local/ns/shop/sa/cart`,
		Args: oneTarget,
	}, func(ctx context.Context, d *denials, args []string) error { return d.deny(ctx, args[0], reason) })
	cmd.Flags().StringVar(&reason, "reason", "", fmt.Sprintf("note to store with the entry, of at most %d characters; the denied client does not see it", deny.MaxReason))
	return cmd
}

func allowCommand() *cobra.Command {
	return denialCommand(&cobra.Command{
		Use:   "allow SPIFFE_ID | pod/NAMESPACE/NAME | POD_UID | SERIAL | ENTRY",
		Short: "Remove an entry from the denial list",
		Long: `Remove an entry from the denial list. Denied clients reconnect by themselves within about 30 s.

ENTRY is a name from "aetherctl identity list". It removes all lines with that name, including
invalid ones. This command never grants access that the client did not have before its denial.`,
		Args: oneTarget,
	}, func(ctx context.Context, d *denials, args []string) error { return d.allow(ctx, args[0]) })
}

func listDenialsCommand() *cobra.Command {
	var output string
	cmd := denialCommand(&cobra.Command{
		Use:   "list",
		Short: "List the denied identities, pods and SVIDs",
		Long: `List the entries of the denial list, the pods that each entry matches, and invalid entries.

Matches come from a controller, and are omitted if no controller can be queried.`,
		Args:    cobra.NoArgs,
		PreRunE: func(*cobra.Command, []string) error { return checkOutput(output) },
	}, func(ctx context.Context, d *denials, _ []string) error { return d.list(ctx, output == "json") })
	outputFlag(cmd, &output, "")
	return cmd
}

func (d *denials) deny(ctx context.Context, arg, reason string) error {
	t, err := d.resolve(ctx, arg)
	if err != nil {
		return err
	}
	if err := cmp.Or(d.release.Check(t.Target), d.release.CheckAccount(t.namespace, t.account)); err != nil {
		return fmt.Errorf("deny %s: %w", arg, err)
	}
	if t.pod != "" {
		reason = strings.TrimSuffix("pod "+t.pod+": "+reason, ": ")
	}
	stored, changed, err := d.edit(ctx, func(data map[string]string) bool { return deny.Add(data, t.Target, reason) })
	if err != nil {
		return err
	}
	entry, _ := stored.Find(t.Target)
	if changed {
		fmt.Fprintf(d.out, "Denied %s in %s.\n", t, d.installation.Location())
	} else {
		fmt.Fprintf(d.out, "Nothing changed: entry %s already denies %s.\n", entry.Name, t)
	}
	if reviewed, ok := d.confirm(ctx, stored).Find(t.Target); ok {
		entry = reviewed
	}
	if m := entry.Matches; m != nil && m.Count > 0 {
		fmt.Fprintf(d.out, "Matching pods: %s.\n", describeMatches(m))
	}
	for _, warning := range entry.Warnings {
		d.warn("the entry %s", warning)
	}
	_, err = fmt.Fprintf(d.out, "To undo: aetherctl identity allow %s%s\n", t.Value, d.flags)
	return err
}

func (d *denials) allow(ctx context.Context, arg string) error {
	t, notTarget := d.resolve(ctx, arg)
	if notTarget != nil && !errors.Is(notTarget, deny.ErrTarget) {
		return notTarget
	}
	stored, changed, err := d.edit(ctx, func(data map[string]string) bool {
		if notTarget == nil && deny.Remove(data, t.Target) {
			return true
		}
		_, named := data[arg]
		delete(data, arg)
		return named
	})
	switch {
	case err != nil:
		return err
	case !changed && notTarget != nil:
		return fmt.Errorf("%w, and no entry has that name; see \"aetherctl identity list\"", notTarget)
	case changed:
		fmt.Fprintf(d.out, "Removed %s from the denial list in %s.\n", arg, d.installation.Location())
		d.confirm(ctx, stored)
	default:
		fmt.Fprintf(d.out, "Nothing changed: the denial list has no entry for %s.\n", t)
	}
	for _, e := range stored.Entries {
		if _, namespace, account := e.Account(); t.pod != "" && namespace == t.namespace && account == t.account {
			d.warn("entry %s still denies the ServiceAccount of pod %s", e.Name, t.pod)
		}
	}
	return nil
}

func (d *denials) list(ctx context.Context, asJSON bool) error {
	m, err := denykube.Read(ctx, d.core.ConfigMaps(d.release.Namespace))
	if err != nil {
		return d.explain(err)
	}
	doc := d.release.Parse(m)
	if len(doc.Entries) > 0 {
		doc, _ = d.review(ctx, doc)
	}
	if asJSON {
		return printJSON(d.out, doc)
	}
	return printDenials(d.out, doc)
}

func printDenials(w io.Writer, doc deny.Document) error {
	if len(doc.Entries) == 0 {
		fmt.Fprintln(w, "No identity is denied.")
	} else {
		t := printer.NewTable(w, "ENTRY", "KIND", "VALUE", "PODS", "REASON")
		for _, e := range doc.Entries {
			pods := ""
			if e.Matches != nil {
				pods = fmt.Sprint(e.Matches.Count)
			}
			printer.Row(t, e.Name, string(e.Kind), e.Value, pods, e.Reason)
		}
		if err := t.Flush(); err != nil {
			return err
		}
	}
	for _, e := range doc.Entries {
		for _, warning := range e.Warnings {
			fmt.Fprintf(w, "Warning: entry %s %s\n", e.Name, warning)
		}
	}
	for _, e := range doc.Invalid {
		fmt.Fprintf(w, "Invalid: entry %s: %s\n", e.Name, e.Message)
	}
	return nil
}

func describeMatches(m *deny.Matches) string {
	text := strings.Join(m.Pods, ", ")
	if more := m.Count - len(m.Pods); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
