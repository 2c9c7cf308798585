package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/source/loader"
)

// controllerName is the spec.controllerName of the GatewayClasses that Aether manages.
const controllerName = "config.aether.io/gateway-controller"

// analysis holds the options of the analyze command.
type analysis struct {
	c      analyze.Config
	all    bool   // analyze a cluster instead of files
	at     target // the cluster to analyze
	failOn string
	ignore []string
	output string

	withoutPods   bool            // the pods of a cluster are not checked
	settings      remote.Settings // the cluster's settings; zero if unknown
	withoutAether bool            // the cluster has Ingresses, but lacks Aether's CRDs
}

func analyzeCommand() *cobra.Command {
	var a analysis
	cmd := &cobra.Command{
		Use:   "analyze FILE|DIR|-...|-A",
		Short: "Check manifests or a live cluster for configuration problems",
		Long: `Check Gateway API objects, Ingresses, MeshConfigs and the objects they reference. Arguments can be
files, directories (searched recursively for .yaml, .yml and .json files) or - for standard input.
Files that hold no manifest, such as Helm values, are skipped.

Each document is validated as an API server would validate it. The command then runs the
controller's routing logic and reports the status errors that would result, along with likely
mistakes that no status shows, such as a policy that Aether does not implement. No cluster is
contacted.

With -A, the command analyzes a live cluster using your credentials, and uses the controller's
settings if it can reach the controller. Resources you lack permission to list are reported and
assumed to exist. The controller's pod shows the quotas, and whether the mesh and dedicated
Gateways are enabled. For files, the default quotas apply and both are assumed to be enabled,
except with --standalone.

Each Ingress is reported as identical, different or unsupported, compared with ingress-nginx.
Aether need not be installed: for the Ingresses of ingress-nginx, the command assumes an
IngressClass with the dialect IngressNginx.

Each finding has a stable code and, where known, a file, line and field. Run
"aetherctl explain CODE" for details.

A referenced object that is missing from the manifests is assumed to be valid and is reported
as info. With --complete it is an error.

Exit status: 1 if a finding is at or above --fail-on, 2 if the analysis could not run, otherwise 0.`,
		Example: `  aetherctl analyze deploy/
  kustomize build . | aetherctl analyze -
  aetherctl analyze --fail-on warning --ignore AET1206 deploy/
  aetherctl analyze -A --context production
  aetherctl analyze --complete --standalone examples/quickstart`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case a.all && len(args) > 0:
				return errors.New("-A analyzes a cluster and cannot be combined with file arguments")
			case !a.all && len(args) == 0:
				return errors.New("nothing to analyze: specify files or directories, - for standard input, or -A for a cluster")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			a.c.SystemKnown = slices.ContainsFunc(systemFlags, cmd.Flags().Changed)
			if err := a.check(); err != nil {
				return err
			}
			if err := a.checkSystem(); err != nil {
				return err
			}
			reader, err := loader.New(cmd.InOrStdin())
			if err != nil {
				return err
			}
			var documents []analyze.Document
			if a.all {
				documents, err = a.cluster(cmd.Context(), reader, cmd.ErrOrStderr())
			} else {
				documents, err = a.files(cmd.Context(), reader, args)
			}
			if err != nil {
				return err
			}
			return a.report(cmd.OutOrStdout(), documents)
		},
	}
	s := cmd.Flags()
	s.BoolVarP(&a.all, "all", "A", false, "analyze all namespaces of a cluster instead of files")
	s.StringVar(&a.at.Kubeconfig, "kubeconfig", "", "with -A: path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&a.at.Context, "context", "", "with -A: kubeconfig context to use (default: the current context)")
	s.BoolVar(&a.c.Complete, "complete", false, "treat the manifests as complete, so that a reference to a missing object is an error")
	s.BoolVar(&a.c.Standalone, "standalone", false, "apply the rules of \"aetherctl standalone\": listener ports are bound directly and Service selectors match nothing")
	s.Uint32Var(&a.c.PortOffset, "port-offset", 0, "with --standalone: offset added to every listener port")
	s.StringVar(&a.c.ReleaseNamespace, "release-namespace", remote.DefaultNamespace, "namespace that Aether is installed in; all other namespaces inherit its MeshConfig")
	s.BoolVar(&a.c.System.OTelEnabled, "otel-enabled", false, "value of the chart's otel.enabled, which MeshConfigs inherit")
	s.StringVar(&a.c.System.OTelEndpoint, "otlp-endpoint", "", "value of the chart's otel.endpoint, which MeshConfigs inherit")
	s.BoolVar(&a.c.System.OTelLogs, "logs-enabled", false, "value of the chart's otel.logs, which MeshConfigs inherit")
	s.Float64Var(&a.c.System.TraceSampleRate, "trace-sample-rate", otlpflag.DefaultSampleRate, "value of the chart's otel.traceSampleRate, which MeshConfigs inherit")
	s.BoolVar(&a.c.System.TraceExport, "trace-export", false, "value of the chart's otel.traceExport, which MeshConfigs inherit")
	a.prefixFlag(cmd)
	a.defaultAccessFlag(cmd)
	s.StringVar(&a.failOn, "fail-on", string(code.Error), "lowest severity that causes exit status 1: error, warning, info or never")
	s.StringSliceVar(&a.ignore, "ignore", nil, "finding codes to leave out of the report")
	outputFlag(cmd, &a.output, ", a list of findings")
	for _, only := range []string{"standalone", "complete", "port-offset"} {
		cmd.MarkFlagsMutuallyExclusive("all", only)
	}
	return cmd
}

// prefixFlag adds the flag for the annotation prefix of the assumed IngressClass.
func (a *analysis) prefixFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&a.c.Assumed.Ingress.AnnotationPrefix, "annotation-prefix", "",
		"prefix of the annotations of Ingresses, if an IngressClass is assumed (default "+nginx.DefaultPrefix+")")
}

// defaultAccessFlag adds the flag for the default of namespaces without the label.
func (a *analysis) defaultAccessFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar((*string)(&a.c.DefaultAccess), "default-access", "",
		"value of the chart's mesh.defaultAccess: allow, audit or deny (default: the cluster's value, or allow with files)")
}

func (a *analysis) checkDefaultAccess() error {
	if d := a.c.DefaultAccess; d != "" && !d.IsValid() {
		return fmt.Errorf("invalid --default-access %q: use allow, audit or deny", d)
	}
	return nil
}

// checkPrefix rejects an annotation prefix that IngressParameters cannot have.
func (a *analysis) checkPrefix() error {
	if prefix := a.c.Assumed.Ingress.AnnotationPrefix; prefix != "" && len(validation.IsDNS1123Subdomain(prefix)) > 0 {
		return fmt.Errorf("invalid --annotation-prefix %q: use a DNS name without a slash, such as ingress.kubernetes.io", prefix)
	}
	return nil
}

// systemFlags are the flags that set the system values that MeshConfigs inherit.
var systemFlags = []string{"otel-enabled", "otlp-endpoint", "logs-enabled", "trace-sample-rate", "trace-export"}

// checkSystem rejects system values that the controller would also reject.
func (a *analysis) checkSystem() error {
	errs := []error{otlpflag.CheckSampleRate(a.c.System.TraceSampleRate)}
	if a.c.System.OTelEndpoint != "" {
		errs = append(errs, otlpflag.CheckEndpoint(a.c.System.OTelEndpoint))
	}
	return errors.Join(errs...)
}

// files reads the named files and directories. It fails if they are all empty.
func (a *analysis) files(ctx context.Context, reader *loader.Reader, names []string) ([]analyze.Document, error) {
	reader.Standalone = a.c.Standalone
	documents, err := reader.Read(ctx, names)
	if err == nil && len(documents) == 0 {
		return nil, fmt.Errorf("no manifests found in %s", strings.Join(names, ", "))
	}
	return documents, err
}

func isManifest(d analyze.Document) bool { return !d.Skipped }

// foreignObjects lists the policies and routes of kinds that Aether does not implement. A kind that
// cannot be listed is only reported, because another project's failure must not stop the analysis.
func (a *analysis) foreignObjects(ctx context.Context, cluster *remote.Installation) ([]analyze.Document, error) {
	list := func(c loader.Collection) []json.RawMessage {
		items, err := cluster.List(ctx, c.Path)
		if err != nil {
			a.c.Unlisted[c.Kind] = err.Error() + "; policies and routes that have no effect may go unreported"
		}
		return items
	}
	collections, err := loader.ForeignCollections(list(loader.CRDs()))
	if err != nil {
		return nil, err
	}
	var items []json.RawMessage
	for _, c := range collections {
		items = append(items, list(c)...)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return loader.Foreign(items)
}

// cluster lists the objects in a cluster. It writes warnings to stderr.
func (a *analysis) cluster(ctx context.Context, reader *loader.Reader, stderr io.Writer) ([]analyze.Document, error) {
	a.at.ReleaseNamespace = a.c.ReleaseNamespace
	i, err := a.at.DialCluster()
	if err != nil {
		return nil, err
	}
	defer i.Close()
	a.c.Live, a.c.Unlisted = true, map[object.Kind]string{}
	listings, err := i.Cluster.ListKinds(ctx)
	if err != nil {
		return nil, err
	}
	if why := listings[object.MeshConfig].NotListed; why != nil {
		a.withoutAether = why.NotInstalled && len(listings[object.Ingress].Items) > 0
	}
	var out []analyze.Document
	for _, d := range routing.Kinds() {
		l := listings[d.Kind]
		if why := l.NotListed; why != nil && (!why.NotInstalled || !d.Optional && !a.withoutAether) {
			a.c.Unlisted[d.Kind] = why.Error()
		}
		documents, err := reader.Live(ctx, d.Kind, l.Items)
		if err != nil {
			return nil, err
		}
		out = append(out, documents...)
	}
	if a.withoutAether { // there is no controller to ask
		return out, nil
	}
	others, err := a.foreignObjects(ctx, i.Cluster)
	if err != nil {
		return nil, err
	}
	out = append(out, others...)
	a.readSettings(ctx, i.Cluster, stderr)
	out = append(out, a.pods(ctx, i.Cluster, out)...)
	if a.c.SystemKnown {
		return out, nil
	}
	var live inspect.Config
	if err := i.Controller.Get(ctx, inspect.ConfigPath, &live); err != nil {
		fmt.Fprintf(stderr, "aetherctl: cannot read the controller's telemetry settings, assuming the defaults: %v\n", i.Explain(err))
		return out, nil
	}
	a.c.System, a.c.SystemKnown = live.System.Model(), true
	return out, nil
}

// pods returns a document for each pod that has a reserved port, if a Namespace among the documents is managed.
// A failure is only reported, because the user's RBAC role may predate this check.
func (a *analysis) pods(ctx context.Context, cluster *remote.Installation, documents []analyze.Document) (out []analyze.Document) {
	managed := func(d analyze.Document) bool {
		return d.Key.Kind == object.Namespace && d.Object != nil && d.Object.GetLabels()[mesh.ManagedLabel] == "true"
	}
	if a.withoutPods || a.c.Mesh == analyze.MeshDisabled || !slices.ContainsFunc(documents, managed) {
		return nil
	}
	err := cluster.VisitPods(ctx, metav1.NamespaceAll, func(p *corev1.Pod) {
		if pods := analyze.ReadPods(object.Key{Kind: object.Pod, Namespace: p.Namespace, Name: p.Name}, "spec", p); pods != nil {
			out = append(out, analyze.Document{Pods: pods})
		}
	})
	if apierrors.IsForbidden(err) {
		err = &remote.PermissionError{Verb: "list", Resource: "pods"}
	}
	if err != nil {
		a.c.Unlisted[object.Pod] = err.Error() + "; container ports that the mesh reserves may go unreported"
	}
	return out
}

// readSettings reads the installation's mesh state and limits. It writes a warning to stderr if it cannot.
func (a *analysis) readSettings(ctx context.Context, cluster *remote.Installation, stderr io.Writer) {
	s, err := cluster.Settings(ctx)
	if err != nil {
		fmt.Fprintf(stderr, "aetherctl: cannot read whether the mesh is enabled, assuming that it is and that the default limits apply: %v\n", err)
		return
	}
	if a.c.Mesh = analyze.MeshDisabled; s.MeshEnabled {
		a.c.Mesh = analyze.MeshEnabled
	}
	a.settings, a.c.ExcludedRuntimeClasses, a.c.DefaultAccess = s, s.ExcludedRuntimeClasses, cmp.Or(a.c.DefaultAccess, s.MeshAccess)
	limits := analyze.DefaultLimits() // they apply to absent flags; the controller does not start with malformed ones
	limits.SharedOnly = s.SharedOnly
	if memory, err := resource.ParseQuantity(s.SharedMemory); err == nil {
		limits.SharedMemory = memory.Value()
	}
	if memory, err := resource.ParseQuantity(s.MeshMemory); err == nil {
		limits.MeshMemory = memory.Value()
	}
	if n, err := strconv.Atoi(s.SharedListeners); err == nil {
		limits.SharedListeners = n
	}
	if n, err := strconv.Atoi(s.SharedCertificates); err == nil {
		limits.SharedCertificates = n
	}
	a.c.Limits = &limits
}

func (a *analysis) check() error {
	if err := checkOutput(a.output); err != nil {
		return err
	}
	if !slices.Contains([]string{string(code.Error), string(code.Warning), string(code.Info), "never"}, a.failOn) {
		return fmt.Errorf("invalid --fail-on %q: use error, warning, info or never", a.failOn)
	}
	for _, id := range a.ignore {
		if _, err := code.Find(id); err != nil {
			return fmt.Errorf("--ignore: %w", err)
		}
	}
	a.c.ControllerName, a.c.Now = controllerName, time.Now()
	return errors.Join(a.checkPrefix(), a.checkDefaultAccess())
}

// report analyzes documents and prints the findings.
func (a *analysis) report(out io.Writer, documents []analyze.Document) error {
	result, err := analyze.Translate(a.c, documents)
	if err != nil {
		return err
	}
	wanted := func(f analyze.Finding) bool {
		return !slices.ContainsFunc(a.ignore, func(id string) bool { return strings.EqualFold(id, string(f.Code)) })
	}
	list, verdicts := slice.Filter(result.Findings, wanted), slice.Filter(result.Verdicts, wanted)
	if a.output == "json" {
		if err := printJSON(out, append(append([]analyze.Finding{}, list...), verdicts...)); err != nil {
			return err
		}
	} else {
		for _, f := range list {
			fmt.Fprintln(out, printer.OneLine(formatFinding(f)))
		}
		for _, f := range verdicts {
			fmt.Fprintln(out, printer.OneLine(formatVerdict(f)))
		}
		fmt.Fprintln(out, summary(list, len(slice.Filter(documents, isManifest))))
	}
	if n := len(slice.Filter(list, a.fails)); n > 0 {
		return checkError{fmt.Errorf("%s at or above --fail-on %s", printer.Plural(n, "finding"), a.failOn)}
	}
	return nil
}

// fails reports whether a finding makes the command exit with status 1. Missing permission to list
// an optional or foreign kind never does: the user's RBAC role may predate the check of that kind.
func (a *analysis) fails(f analyze.Finding) bool {
	if d, supported := routing.Describe(object.Kind(f.Object)); f.Code == code.Unlisted && (!supported || d.Optional) {
		return false
	}
	return a.failOn != "never" && f.Severity.AtLeast(code.Severity(a.failOn))
}

// formatFinding formats a finding like a compiler diagnostic, so that editors can jump to the line.
func formatFinding(f analyze.Finding) string {
	at := f.File
	if f.Line > 0 {
		at += fmt.Sprintf(":%d", f.Line)
	}
	if at != "" {
		at += ": "
	}
	text := fmt.Sprintf("%s%s %s", at, f.Severity, f.Code)
	for _, more := range []string{f.Object, f.Path, f.Message} {
		if more != "" {
			text += ": " + more
		}
	}
	return text
}

// formatVerdict formats the verdict for an Ingress, or the counts of the verdicts.
func formatVerdict(f analyze.Finding) string {
	return strings.TrimPrefix(f.Object+": "+f.Message, ": ")
}

// summary returns a line with the number of findings of each severity.
func summary(list []analyze.Finding, documents int) string {
	count := map[code.Severity]int{}
	for _, f := range list {
		count[f.Severity]++
	}
	return fmt.Sprintf("%s analyzed: %s, %s, %d info", printer.Plural(documents, "document"),
		printer.Plural(count[code.Error], "error"), printer.Plural(count[code.Warning], "warning"), count[code.Info])
}

// standaloneAnalysis returns the options with which an analysis agrees with a standalone instance.
func standaloneAnalysis(i *instance.Instance) *analysis {
	return &analysis{c: analyze.Config{
		Standalone: true, Complete: true, PortOffset: uint32(i.Settings.PortOffset), ReleaseNamespace: standalone.ReleaseNamespace,
		Assumed: analyze.Assumption{Disabled: true},
	}}
}
