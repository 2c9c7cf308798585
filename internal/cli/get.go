package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing"
)

const getHelp = `Show one aspect of a running Aether:

  processes   standalone processes with their logs and state directory, or on a cluster,
              Aether's pods with their readiness
  proxies     each proxy's configuration version and its pending and rejected resources;
              the mesh's agents are listed in scope Mesh
  resources   the Envoy resources sent to proxies and the objects they come from
  identity    the CA and the certificate requests it granted or denied
  replicas    the controller replicas of a cluster, and whether they report to the queried one
  workloads   each pod's identity and mTLS mode in the mesh, or why it is not meshed,
              and whether the ports of its Services are carried as HTTP or as TCP

Columns for proxies:

  CURRENT          whether the proxy runs the latest configuration
  PENDING          resources that were sent but are not yet active in Envoy
  REFUSED          resources that Envoy rejected, listed below the table
  PORTS            TCP ports that Envoy listens on
  SVID REMAINING   time until the proxy's certificate expires
  LAGGARD          why the proxy is out of date
  NODE             the proxy's node; shown if there are agents
  REPLICA          the controller pod that serves the proxy; shown on a cluster

Columns for resources:

  SCOPE    the recipients: the shared proxies, the proxies of one Gateway, all agents (Mesh)
           or the agent of one node
  HASH     hash of the content
  ORIGIN   the objects that the resource was generated from

Columns for workloads:

  IDENTITY   the SPIFFE ID of a meshed pod
  MTLS       strict: the pod accepts only mutual TLS; permissive: it also accepts plaintext;
             none: it is not meshed
  REASON     why the pod is not meshed, or a problem of a meshed pod; the fix follows the table
  POLICIES   the AccessPolicies that select the pod, and a default of audit or deny if it
             applies; "(audit)" marks audit mode; shown if any pod has one
  EGRESS     the same for EgressPolicies

Reasons for workloads, besides those of the pod condition aether.io/Meshed:

  installation   MeshDisabled, MeshRemoval, NamespaceNotWatched, NoReadyAgent, NotRemoved
  namespace      NamespaceNotManaged, SystemNamespace
  pod            OptedOut, HostNetwork, ExcludedRuntimeClass, GatewayProxy, Finished
  temporary      NotScheduled, Pending, Leaving, Terminating
  no permission  Unknown

A second table lists the TCP ports of the Services that select meshed pods:

  CARRIED AS   WHY
  HTTP         Route, Declared, Telemetry
  TCP          OnDemand, NotDeclared, Headless
  unknown      Unknown

Workloads are read from the Kubernetes API, and need permission to list pods. Without permission
to read the namespace, its policies or the pods of the release namespace, some values are
unknown. Ports need permission to list services. Their routes and telemetry settings come from
the controller, which needs permission to create pods/portforward in the release namespace.`

// getOptions holds the options of the get command.
type getOptions struct {
	target
	namespace string
	all       *bool
}

func getCommand(env Environment) *cobra.Command {
	o := getOptions{target: target{env: env}}
	cmd := &cobra.Command{
		Use:   "get processes|proxies|resources|identity|replicas|workloads",
		Short: "List the processes, proxies, Envoy resources, identities, replicas or workloads of a running Aether",
		Long:  getHelp,
		Example: `  aetherctl get proxies
  aetherctl get workloads -n shop
  aetherctl get workloads -A -o json`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 1 && parseTopic(args[0]) != "" {
				return nil
			}
			if len(args) == 1 {
				return unknownTopic(args[0])
			}
			return fmt.Errorf("get needs exactly one argument: one of %s", strings.Join(topics(), ", "))
		},
		ValidArgs: topics(),
		RunE:      func(cmd *cobra.Command, args []string) error { return o.run(cmd, parseTopic(args[0])) },
	}
	o.flags(cmd)
	o.all = namespaceFlags(cmd, &o.namespace, "workloads: namespace to list (default: that of the kubeconfig context)",
		"workloads: list all namespaces")
	cmd.MarkFlagsMutuallyExclusive("namespace", allNamespaces)
	return cmd
}

func (o *getOptions) run(cmd *cobra.Command, what string) error {
	if what != "workloads" && (*o.all || o.namespace != "") {
		return errors.New("-n and -A apply only to workloads; to select an installation, use --release-namespace")
	}
	if err := instance.CheckNamespace(o.namespace); err != nil && o.namespace != "" {
		return fmt.Errorf("-n: %w", err)
	}
	i, err := o.dial()
	if err != nil {
		return err
	}
	defer i.Close()
	r, err := o.read(cmd.Context(), i, what, cmd.ErrOrStderr())
	if err != nil {
		return i.Explain(err)
	}
	if o.output == "json" {
		return printJSON(cmd.OutOrStdout(), r.value)
	}
	w := printer.NewTable(cmd.OutOrStdout())
	r.table(w)
	return w.Flush()
}

// listing is a topic as a value for JSON output, and as a function that prints a table.
type listing struct {
	value any
	table func(io.Writer)
}

// read queries a topic, and prints the warnings.
func (o *getOptions) read(ctx context.Context, i *instance.Instance, what string, stderr io.Writer) (listing, error) {
	warn := func(warnings []string) {
		for _, text := range warnings {
			fmt.Fprintln(stderr, "warning: "+printer.OneLine(text))
		}
	}
	switch what {
	case "processes":
		v, err := i.Processes(ctx)
		return listing{v, func(w io.Writer) {
			processTable(w, v)
			if i.Cluster == nil {
				fmt.Fprintf(w, "\nstate directory: %s\n", i.State.Root())
			}
		}}, err
	case "proxies":
		v, warnings, err := i.Proxies(ctx)
		warn(warnings)
		return listing{v, func(w io.Writer) { proxyTable(w, v) }}, err
	case "resources":
		v, err := i.Resources(ctx)
		return listing{v, func(w io.Writer) { resourceTable(w, v) }}, err
	case "replicas":
		v, err := i.Replicas(ctx)
		return listing{v, func(w io.Writer) { replicaTable(w, v) }}, err
	case "workloads":
		return o.workloads(ctx, i, stderr)
	default:
		v, warnings, err := i.Identity(ctx)
		warn(warnings)
		return listing{v, func(w io.Writer) { identityTable(w, v) }}, err
	}
}

// workloads is like read, for the pods of the selected namespace.
func (o *getOptions) workloads(ctx context.Context, i *instance.Instance, stderr io.Writer) (listing, error) {
	if i.Cluster == nil {
		return listing{}, errors.New("standalone mode has no mesh: select a cluster with --context or --kubeconfig")
	}
	if o.namespace == "" && !*o.all {
		namespace, _, err := o.ClientConfig().Namespace()
		if err != nil {
			return listing{}, fmt.Errorf("kubeconfig: %w", err)
		}
		o.namespace = namespace
	}
	v, warnings, err := workload.List(ctx, i, o.namespace)
	printWarnings(stderr, warnings)
	return listing{v, func(w io.Writer) { workloadTable(w, v, o.namespace) }}, err
}

// unknownTopic returns the error for an invalid argument. If the argument is an object kind, the error
// suggests "aetherctl status".
func unknownTopic(typed string) error {
	text := fmt.Sprintf("unknown argument %s: use one of %s", typed, strings.Join(topics(), ", "))
	kind, _, _ := strings.Cut(typed, "/")
	if slices.ContainsFunc(routing.Kinds(), func(d object.Descriptor) bool { return instance.SameKind(string(d.Kind), kind) }) {
		text += "; to show objects, run \"aetherctl status " + typed + "\""
	}
	return errors.New(text)
}

func topics() []string {
	return []string{"processes", "proxies", "resources", "identity", "replicas", "workloads"}
}

// parseTopic returns the topic with the given singular or plural name, or "" if there is none.
func parseTopic(typed string) string {
	typed = strings.ToLower(typed)
	for _, what := range topics() {
		if typed == what || instance.SameKind(typed, what) || typed == "proxy" && what == "proxies" {
			return what
		}
	}
	return ""
}

func processTable(w io.Writer, list []instance.Process) {
	printer.Row(w, "PROCESS", "PID", "RUNNING", "LOG")
	for _, p := range list {
		pid := ""
		if p.PID > 0 {
			pid = strconv.Itoa(p.PID)
		}
		printer.Row(w, p.Name, pid, strconv.FormatBool(p.Running), p.Log)
	}
}

func proxyTable(w io.Writer, list []fleet.Proxy) {
	if len(list) == 0 {
		fmt.Fprintln(w, "no proxy is connected yet")
		return
	}
	header := []string{"PROXY", "SCOPE", "CONNECTED", "VERSION", "CURRENT", "PENDING", "REFUSED", "PORTS", "ENVOY", "SVID REMAINING", "LAGGARD"}
	nodes := slices.ContainsFunc(list, instance.IsAgent)
	if nodes {
		header = append(header, "NODE")
	}
	if slices.ContainsFunc(list, func(p fleet.Proxy) bool { return p.Replica != "" }) {
		header = append(header, "REPLICA")
	}
	printer.Row(w, header...)
	for _, p := range list {
		cells := []string{
			p.ID, p.ScopeName, strconv.FormatBool(p.Connected), short(p.Version), strconv.FormatBool(p.Current),
			strconv.Itoa(len(p.Pending)), strconv.Itoa(len(p.Refused)), ports(p.BoundPorts), p.EnvoyVersion, remaining(time.Until(p.NotAfter)), p.Laggard,
		}
		if nodes {
			cells = append(cells, p.Node)
		}
		printer.Row(w, append(cells, p.Replica)[:len(header)]...)
	}
	for _, p := range list {
		for _, r := range p.Refused {
			fmt.Fprintf(w, "\n%s rejected %s: %s\n", p.ID, r.Name, r.Detail)
		}
	}
}

func ports(list []uint32) string {
	var part []string
	for _, p := range list {
		part = append(part, strconv.FormatUint(uint64(p), 10))
	}
	return strings.Join(part, ",")
}

// remaining formats a duration rounded to minutes.
func remaining(d time.Duration) string {
	return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
}

func short(s string) string { return s[:min(12, len(s))] }

func resourceTable(w io.Writer, list []inspect.Resource) {
	if len(list) == 0 {
		fmt.Fprintln(w, "no resources have been generated yet")
		return
	}
	printer.Row(w, "SCOPE", "TYPE", "NAME", "HASH", "BYTES", "ORIGIN")
	for _, r := range list {
		printer.Row(w, r.Scope, r.Type, r.Name, short(r.Hash), strconv.Itoa(r.Bytes), strings.Join(r.Origin, ","))
	}
}

func identityTable(w io.Writer, v inspect.Identity) {
	fmt.Fprintf(w, "TRUST DOMAIN\t%s\nCA\t%s, key %s, until %s\n", v.TrustDomain, v.CA.Subject, short(v.CA.KeyID), v.CA.NotAfter.Format(time.RFC3339))
	for _, r := range v.Roots {
		fmt.Fprintf(w, "ROOT\t%s\n", r)
	}
	fmt.Fprintln(w)
	printer.Row(w, "AT", "IDENTITY", "POD", "SERIAL", "UNTIL", "RESULT", "REASON")
	for _, s := range v.Issued {
		if s.ClaimedIdentity != "" {
			s.Identity, s.Pod = "unverified:"+s.ClaimedIdentity, s.ClaimedPod
		}
		printer.Row(w, s.At.Format(time.RFC3339), s.Identity, s.Pod, short(s.Serial), s.NotAfter.Format(time.RFC3339), s.Result, s.Reason)
	}
}

func replicaTable(w io.Writer, list []fleet.Replica) {
	if len(list) == 0 {
		fmt.Fprintln(w, "this controller does not list replicas")
		return
	}
	printer.Row(w, "REPLICA", "READY", "CONNECTED", "ROOTS", "SIGNER", "ERROR")
	for _, r := range list {
		printer.Row(w, r.Name, strconv.FormatBool(r.Ready), strconv.FormatBool(r.Connected), strconv.Itoa(len(r.Trust.Roots)), short(r.Trust.SignerKeyID), printer.OneLine(r.Error))
	}
}
