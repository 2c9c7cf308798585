package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
	"runtime"
	"strconv"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/cli/console"
)

// consoleOptions holds the options of the console command.
type consoleOptions struct {
	at        target
	namespace string
	port      uint16
	noBrowser bool
}

func consoleCommand(env Environment) *cobra.Command {
	o := consoleOptions{at: target{env: env}}
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Show problems, routes, Gateways, policies, the mesh and live requests in a browser",
		Long: `Serve a read-only web page about a running Aether, and open it in a browser. The page shows the
results of status, check, analyze, trace, top, tap, get and policy audit. It uses your credentials,
and installs nothing in the cluster. If you lack a permission, each view says which part is missing.

The command listens on 127.0.0.1 and prints its address as the first line of standard output. The
address holds a random token, and gives access to everything that the console shows until you
stop the command with Ctrl-C.

The command selects a standalone instance or a cluster like "aetherctl status".`,
		Example: `  aetherctl console
  aetherctl console --context production
  aetherctl console --no-browser --port 8800   # for "ssh -L 8800:127.0.0.1:8800"`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return o.run(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	o.at.selectFlags(cmd)
	namespaceFlags(cmd, &o.namespace, "namespace to read if you may not list objects in all namespaces (default: that of the kubeconfig context)",
		"ignore -n; the console shows all namespaces that you may list")
	cmd.Flags().Uint16Var(&o.port, "port", 0, "port to listen on (default: a free one)")
	cmd.Flags().BoolVar(&o.noBrowser, "no-browser", false, "only print the address")
	return cmd
}

func (o *consoleOptions) run(ctx context.Context, out, stderr io.Writer) error {
	if o.namespace != "" && len(validation.IsDNS1123Label(o.namespace)) > 0 {
		return fmt.Errorf("invalid --namespace %q: use the name of a namespace", o.namespace)
	}
	i, err := o.at.dial()
	if err != nil {
		return err
	}
	defer i.Close()
	if i.Cluster == nil && !i.Running() {
		return i.NotRunning()
	}
	if i.Cluster != nil && o.namespace == "" {
		o.namespace, _, _ = o.at.ClientConfig().Namespace() // Dialing has already loaded the kubeconfig.
	}
	c, err := console.New(i, o.namespace)
	if err != nil {
		return err
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(o.port))))
	if err != nil {
		return fmt.Errorf("%w; choose another port with --port", err)
	}
	fmt.Fprintln(out, c.URL(l.Addr()))
	fmt.Fprintf(stderr, "%s. Press Ctrl-C to stop the console.\n", c.Location())
	if !o.noBrowser {
		if err := openBrowser(context.WithoutCancel(ctx), c.LaunchURL(l.Addr())); err != nil {
			fmt.Fprintf(stderr, "Open the address in a browser; starting one failed: %v\n", err)
		}
	}
	return c.Run(ctx, l)
}

// openBrowser does not wait for the browser, which may outlive the command.
func openBrowser(ctx context.Context, url string) error {
	cmd := exec.CommandContext(ctx, "xdg-open", url)
	switch runtime.GOOS {
	case "darwin":
		cmd = exec.CommandContext(ctx, "open", url)
	case "windows":
		cmd = exec.CommandContext(ctx, "rundll32", "url.dll,FileProtocolHandler", url)
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // the printed address works whatever the result
	return nil
}
