package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
)

// tracing holds the options of the trace command.
type tracing struct {
	source  inputFlags
	input   trace.Input
	client  string
	gateway string
	from    string
	failOn  string
	all     *bool
	verbose bool
	output  string
}

// traceOutput is the JSON output of the trace command.
type traceOutput struct {
	Source load.Source `json:"source"`
	trace.Result
}

func traceCommand(env Environment) *cobra.Command {
	t := tracing{source: inputFlags{at: target{env: env}}}
	cmd := &cobra.Command{
		Use:   "trace URL [FILE|DIR|-...]",
		Short: "Show where a request would go, and which rule allows or denies it",
		Long: `Show the Gateway, listener, rule, filters, policies and backends that a request would get, and
why the other listeners, routes and Ingresses would not. The command sends no request. It runs the
controller's routing logic on the objects in the given files, which are loaded as in
"aetherctl analyze". The first line of the output names the source of the objects.

Without files, the command reads the manifests of the standalone instance selected by --dir or
--state-dir, or else of the one running on this machine. It reads a cluster if no instance is
running, or if you pass --kubeconfig, --context, --release-namespace, --namespace, -A, --from,
--default-access or --annotation-prefix. If your RBAC permissions cover only one namespace, name it
with -n. A note then says what could not be read.

For a request that would fail, the command names the cause and the fix. For a 404, that is the
route that comes closest.

The URL's scheme (http, https, tls, tcp or udp) and port select the listeners. As with curl, a
Host header replaces the URL's host, but not the TLS server name. For a gRPC call, use -X POST
and the path /SERVICE/METHOD.

With --from, a pod, workload or ServiceAccount sends the request through the mesh. The URL's host is then a
Service, a cluster IP, a pod IP or a host outside the cluster. The trace names the rule of an
AccessPolicy or EgressPolicy that allows or denies the call, and shows the effect of audit mode.
It does the same for a Gateway whose backends are in the mesh.

Exit status: 0 if the request was traced, whatever its outcome, otherwise 2. With --fail-on, it
is 1 for a call that the mesh denies or whose verdict is unknown. "--fail-on audited" also
includes a call that passes only because of audit mode.`,
		Example: `  aetherctl trace https://shop.example.com/cart
  aetherctl trace http://shop.example.com/api deploy/ -X POST -H 'X-Canary: true'
  aetherctl trace https://api.example.com/shop.Cart/Add --gateway edge/web -o json
  aetherctl trace tcp://db.example.com:5432
  aetherctl trace http://cart.shop/items/7 -X DELETE --from serviceaccount/web/front
  aetherctl trace https://api.example.com --from pod/shop/cart-0 --fail-on denied`,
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
	s.StringVar(&t.from, "from", "", "caller in the mesh, as KIND/NAMESPACE/NAME, where KIND is pod, serviceaccount, deployment, statefulset, daemonset, replicaset or job (default: a client of a Gateway)")
	t.all = namespaceFlags(cmd, &t.source.c.Namespace, "namespace to read if you may not read the whole cluster, or that of manifests without one (default on a cluster: the caller's)",
		"without files: read a cluster, and ignore -n")
	s.StringVar(&t.failOn, "fail-on", "never", "verdict that causes exit status 1: denied, audited or never")
	s.BoolVarP(&t.verbose, "verbose", "v", false, "list all candidates, not only the closest")
	s.StringVar(&t.source.at.Dir, "dir", "", "without files: manifest directory of the running standalone instance to read")
	s.StringVar(&t.source.at.StateDir, "state-dir", "", "without files: state directory of that instance, instead of --dir")
	s.StringVar(&t.source.at.Kubeconfig, "kubeconfig", "", "without files: path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&t.source.at.Context, "context", "", "without files: kubeconfig context to use (default: the current context)")
	s.StringVar(&t.source.c.ReleaseNamespace, "release-namespace", remote.DefaultNamespace, "namespace that Aether is installed in")
	s.BoolVar(&t.source.c.Complete, "complete", false, "with files: do not assume that missing Services and Secrets exist")
	s.BoolVar(&t.source.c.Standalone, "standalone", false, "with files: apply the rules of \"aetherctl standalone\", where Service selectors match nothing")
	t.source.prefixFlag(cmd)
	t.source.defaultAccessFlag(cmd)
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
	var from object.Key
	if cmd.Flags().Changed("from") {
		if from, err = trace.ParseCaller(t.from); err != nil {
			return fmt.Errorf("invalid --from %q: %w", t.from, err)
		}
	}
	if len(files) == 0 {
		t.source.c.Namespace = cmp.Or(t.source.c.Namespace, from.Namespace)
	}
	in, err := t.read(cmd, files)
	if err != nil {
		return err
	}
	tracer, err := load.NewTracer(in)
	if err != nil {
		return err
	}
	if port := tracer.PortBeforeOffset(t.input.URL); port != 0 && t.input.Port == 0 {
		t.input.Port = port
		request, err = trace.NewRequest(t.input)
		if err != nil {
			return err
		}
	}
	result, err := tracer.Trace(cmd.Context(), trace.Query{Request: request, Gateway: t.gateway, From: from})
	if err != nil && in.Source.Kind == load.FromStandalone { // the user may have expected a cluster
		err = fmt.Errorf("%s: %w", in.Source, err)
	}
	switch {
	case errors.Is(err, trace.ErrAmbiguous):
		return fmt.Errorf("%w; choose one with --gateway NAMESPACE/NAME", err)
	case err != nil:
		return err
	case t.output == "json":
		err = printJSON(cmd.OutOrStdout(), traceOutput{in.Source, *result})
	default:
		err = printer.Trace(cmd.OutOrStdout(), in.Source.String(), result, t.verbose)
	}
	if least, fails := failingVerdicts()[t.failOn]; err == nil && fails && result.Verdict.AtLeast(least) {
		return checkError{fmt.Errorf("the verdict is %s, which fails --fail-on %s", result.Verdict, t.failOn)}
	}
	return err
}

// read loads the files, or else the objects of a standalone instance or a cluster.
func (t *tracing) read(cmd *cobra.Command, files []string) (*load.Input, error) {
	t.source.c.SystemKnown = true // telemetry settings do not affect routing, so the controller is not contacted
	t.source.c.WithoutPods = true
	at := &t.source.at
	findsNoInstance := at.env.StateHome == "" && at.Dir == "" && at.StateDir == "" // a CI job may have no home directory
	if len(files) > 0 || clusterOnlyFlag(cmd) != "" || findsNoInstance {
		return t.source.read(cmd, files)
	}
	i, err := at.dial()
	if err != nil {
		return nil, err
	}
	defer i.Close()
	if i.Cluster == nil && !i.Running() {
		return nil, i.NotRunning()
	}
	return t.source.readInstance(cmd, i)
}

// clusterOnlyFlag returns the name of a given flag that has no meaning for a standalone instance, or "".
func clusterOnlyFlag(cmd *cobra.Command) string {
	for _, name := range []string{"kubeconfig", "context", "release-namespace", "namespace", allNamespaces, "from", "default-access", "annotation-prefix"} {
		if cmd.Flags().Changed(name) {
			return name
		}
	}
	return ""
}

// failingVerdicts returns the least severe failing verdict for each value of --fail-on.
func failingVerdicts() map[string]trace.Verdict {
	return map[string]trace.Verdict{"audited": trace.Audited, "denied": trace.Unknown} // an unknown call may be denied
}

func (t *tracing) check(cmd *cobra.Command, files []string) error {
	changed := cmd.Flags().Changed
	local := changed("dir") || changed("state-dir")
	switch {
	case local && len(files) > 0:
		return errors.New("--dir and --state-dir select a standalone instance and cannot be combined with file arguments")
	case local && clusterOnlyFlag(cmd) != "":
		return fmt.Errorf("--dir and --state-dir select a standalone instance and cannot be combined with --%s", clusterOnlyFlag(cmd))
	case len(files) > 0 && (changed("kubeconfig") || changed("context")):
		return errors.New("--kubeconfig and --context select a cluster and cannot be combined with file arguments")
	case len(files) > 0 && *t.all:
		return errors.New("-A selects a cluster and cannot be combined with file arguments")
	case len(files) == 0 && (changed("complete") || changed("standalone")):
		return errors.New("--complete and --standalone apply only to files; add files or directories after the URL")
	case changed("from") && slices.ContainsFunc([]string{"gateway", "port", "client-address", "standalone"}, changed):
		return errors.New("--from traces a call in the mesh, and cannot be combined with --gateway, --port, --client-address or --standalone")
	case t.failOn != "never" && failingVerdicts()[t.failOn] == "":
		return fmt.Errorf("invalid --fail-on %q: use denied, audited or never", t.failOn)
	case changed("port") && t.input.Port == 0:
		return errors.New("invalid --port 0: use a number from 1 to 65535")
	}
	var err error
	if t.input.Client, err = netip.ParseAddr(t.client); err != nil {
		return fmt.Errorf("invalid --client-address %q: use an IP address", t.client)
	}
	if !*t.all {
		err = t.source.checkNamespace(cmd)
	}
	return errors.Join(err, t.source.checkPrefix(), t.source.checkDefaultAccess(), checkOutput(t.output))
}
