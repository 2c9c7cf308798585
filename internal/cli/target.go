package cli

import (
	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
)

// target holds the flags that select a running Aether and the output format.
type target struct {
	instance.Selector
	env    Environment
	output string
}

// dial returns a client for the selected Aether. The caller must close it.
func (t *target) dial() (*instance.Instance, error) {
	if err := checkOutput(t.output); err != nil {
		return nil, err
	}
	t.StateHome, t.NoStandalone = t.env.StateHome, t.env.checkStandalone()
	return t.Dial()
}

func (t *target) flags(cmd *cobra.Command) {
	t.selectFlags(cmd)
	outputFlag(cmd, &t.output, "")
}

// selectFlags registers the flags that select a standalone instance or a cluster.
func (t *target) selectFlags(cmd *cobra.Command) {
	s := cmd.Flags()
	s.StringVar(&t.Dir, "dir", "", "manifest directory of the standalone instance to query (default: the only running instance, or the kubeconfig's cluster if none is running)")
	s.StringVar(&t.StateDir, "state-dir", "", "state directory of the standalone instance to query, instead of --dir")
	t.clusterFlags(cmd, "on a cluster: ")
}

// clusterFlags registers the flags that select a cluster. Each help text starts with prefix.
func (t *target) clusterFlags(cmd *cobra.Command, prefix string) {
	s := cmd.Flags()
	s.StringVar(&t.Kubeconfig, "kubeconfig", "", prefix+"path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&t.Context, "context", "", prefix+"kubeconfig context to use (default: the current context)")
	s.StringVar(&t.ReleaseNamespace, "release-namespace", "", prefix+"namespace that Aether is installed in (default: "+remote.DefaultNamespace+")")
}
