package cli

import "github.com/spf13/cobra"

// allNamespaces is the long name of -A.
const allNamespaces = "all-namespaces"

// namespaceFlag adds -n to a command that cannot cover all namespaces.
func namespaceFlag(cmd *cobra.Command, namespace *string, usage string) {
	cmd.Flags().StringVarP(namespace, "namespace", "n", "", usage)
}

// namespaceFlags adds -n and -A to a command for which an empty namespace means all.
func namespaceFlags(cmd *cobra.Command, namespace *string, usage, allUsage string) (all *bool) {
	namespaceFlag(cmd, namespace, usage)
	return allNamespacesFlag(cmd, allUsage, func() { *namespace = "" })
}

// allNamespacesFlag adds -A. As in kubectl, it overrides -n in any order: the command's PreRun calls clearNamespace.
func allNamespacesFlag(cmd *cobra.Command, usage string, clearNamespace func()) (all *bool) {
	all = cmd.Flags().BoolP(allNamespaces, "A", false, usage)
	cmd.PreRun = func(*cobra.Command, []string) {
		if *all {
			clearNamespace()
		}
	}
	return all
}

// wholeClusterFlags adds -A to a command that reads files or a cluster, and already has -n. These commands were
// released with the long name --all, and reject it together with -n. --all-namespaces sets --all, so checks need
// only that name.
func wholeClusterFlags(cmd *cobra.Command, all *bool, usage string) {
	s := cmd.Flags()
	s.BoolVarP(all, "all", "A", false, usage)
	s.BoolFunc(allNamespaces, "same as --all", func(value string) error { return s.Set("all", value) })
	cmd.MarkFlagsMutuallyExclusive("all", "namespace")
}
