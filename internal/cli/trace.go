package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/analyze"
	"aether.io/aether/internal/routing/trace"
	"aether.io/aether/internal/source/loader"
)

// tracing holds the options of the trace command.
type tracing struct {
	source  analysis // loads the objects
	input   trace.Input
	client  string
	gateway string
	verbose bool
	output  string
}

func traceCommand() *cobra.Command {
	var t tracing
	cmd := &cobra.Command{
		Use:   "trace URL [FILE|DIR|-...]",
		Short: "Show where a request would go, and why",
		Long: `Show the Gateway, listener, rule, filters, policies and backends that a request would get, and
why the other listeners, routes and Ingresses would not. The command sends no request. It runs the
controller's routing logic on the objects in the given files, or in a cluster if there are no
files. Objects are loaded as in "aetherctl analyze".

The URL's scheme (http, https, tls, tcp or udp) and port select the listeners. As with curl, a
Host header replaces the URL's host, but not the TLS server name. For a gRPC call, use the path
/SERVICE/METHOD.

Exit status: 0 if the request was traced, whatever its outcome, otherwise 2.`,
		Example: `  aetherctl trace https://shop.example.com/cart
  aetherctl trace http://shop.example.com/api deploy/ -X POST -H 'X-Canary: true'
  aetherctl trace https://api.example.com/shop.Cart/Add --gateway edge/web -o json
  aetherctl trace tcp://db.example.com:5432`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("nothing to trace: specify a URL, such as https://shop.example.com/cart")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			t.input.URL = args[0]
			return t.run(cmd, args[1:])
		},
	}
	s := cmd.Flags()
	s.StringVarP(&t.input.Method, "method", "X", "", "HTTP method (default GET)")
	s.StringArrayVarP(&t.input.Headers, "header", "H", nil, `request header, as "Name: value"; can be repeated`)
	s.Uint16Var(&t.input.Port, "port", 0, "port of the listener, if a load balancer or port-forward changes it (default: the URL's port)")
	s.StringVar(&t.client, "client-address", trace.DefaultClient, "IP address that the connection comes from")
	s.StringVar(&t.gateway, "gateway", "", "Gateway that receives the request, as NAME or NAMESPACE/NAME (default: the only one that fits)")
	s.BoolVarP(&t.verbose, "verbose", "v", false, "list all candidates, not only the closest")
	s.StringVar(&t.source.at.kubeconfig, "kubeconfig", "", "without files: path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&t.source.at.context, "context", "", "without files: kubeconfig context to use (default: the current context)")
	s.StringVar(&t.source.c.ReleaseNamespace, "release-namespace", remote.DefaultNamespace, "namespace that Aether is installed in")
	s.BoolVar(&t.source.c.Complete, "complete", false, "with files: do not assume that missing Services and Secrets exist")
	s.BoolVar(&t.source.c.Standalone, "standalone", false, "with files: apply the rules of \"aetherctl standalone\", where Service selectors match nothing")
	t.source.prefixFlag(cmd)
	outputFlag(cmd, &t.output, ", with all candidates")
	return cmd
}

func (t *tracing) run(cmd *cobra.Command, files []string) error {
	if err := t.check(cmd, files); err != nil {
		return err
	}
	request, err := trace.NewRequest(t.input)
	if err != nil {
		return err
	}
	translation, err := t.load(cmd.Context(), files, cmd.InOrStdin(), cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	result, err := trace.Run(translation, t.gateway, request)
	switch {
	case errors.Is(err, trace.ErrAmbiguous):
		return fmt.Errorf("%w; choose one with --gateway NAMESPACE/NAME", err)
	case err != nil:
		return err
	case t.output == "json":
		return printJSON(cmd.OutOrStdout(), result)
	}
	return printer.Trace(cmd.OutOrStdout(), result, t.verbose)
}

func (t *tracing) check(cmd *cobra.Command, files []string) error {
	changed := cmd.Flags().Changed
	switch {
	case len(files) > 0 && (changed("kubeconfig") || changed("context")):
		return errors.New("--kubeconfig and --context select a cluster and cannot be combined with file arguments")
	case len(files) == 0 && (changed("complete") || changed("standalone")):
		return errors.New("--complete and --standalone apply only to files; add files or directories after the URL")
	case changed("port") && t.input.Port == 0:
		return errors.New("invalid --port 0: use a number from 1 to 65535")
	}
	var err error
	if t.input.Client, err = netip.ParseAddr(t.client); err != nil {
		return fmt.Errorf("invalid --client-address %q: use an IP address", t.client)
	}
	return errors.Join(t.source.checkPrefix(), checkOutput(t.output))
}

// load translates the objects in the files, or in the cluster if there are no files.
func (t *tracing) load(ctx context.Context, files []string, stdin io.Reader, stderr io.Writer) (*analyze.Translation, error) {
	a := &t.source
	a.c.ControllerName, a.c.Now = controllerName, time.Now()
	a.c.SystemKnown = true // telemetry settings do not affect routing, so the controller is not contacted
	reader, err := loader.New(stdin)
	if err != nil {
		return nil, err
	}
	var documents []analyze.Document
	if len(files) > 0 {
		documents, err = a.files(ctx, reader, files)
	} else {
		documents, err = a.cluster(ctx, reader, stderr)
	}
	if err != nil {
		return nil, err
	}
	a.c.Assumed.Disabled = a.c.Live && !a.withoutAether                                    // the trace shows what the installation serves
	for _, kind := range []object.Kind{object.Gateway, object.HTTPRoute, object.Service} { // Services map the ports of Gateways
		if why, unlisted := a.c.Unlisted[kind]; unlisted {
			return nil, fmt.Errorf("list the kind %s: %s", kind, why)
		}
	}
	return analyze.Translate(a.c, documents)
}
