package cli

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/routing"
)

// analysis holds the options of the analyze command.
type analysis struct {
	inputFlags
	all    bool // analyze a cluster instead of files
	failOn string
	ignore []string
	output string
}

func analyzeCommand() *cobra.Command {
	var a analysis
	cmd := &cobra.Command{
		Use:   "analyze FILE|DIR|-...|-A|-n NAMESPACE",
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

With -n, the command reports only on one namespace of the files, or of a cluster if there are no
files. Manifests without a namespace get that one. On a cluster, the role "view" in the namespace
is enough, and the output says what could not be read.

Each Ingress is reported as identical, different or unsupported, compared with ingress-nginx.
Aether need not be installed: for the Ingresses of ingress-nginx, the command assumes an
IngressClass with the dialect IngressNginx. Each controller of ingress-nginx gets a verdict for its
flags, ConfigMaps and Service. That verdict is unknown if the input lacks one of them.

An access check of Envoy Gateway, Istio or Linkerd is an error if Aether would serve its route or
pod without a replacement.

Each finding has a stable code and, where known, a file, line and field. Run
"aetherctl explain CODE" for details.

A referenced object that is missing from the manifests is assumed to be valid and is reported
as info. With --complete it is an error.

Exit status: 1 if a finding is at or above --fail-on, 2 if the analysis could not run, otherwise 0.`,
		Example: `  aetherctl analyze deploy/
  kustomize build . | aetherctl analyze -
  aetherctl analyze --fail-on warning --ignore AET1206 deploy/
  aetherctl analyze -n shop
  aetherctl analyze -A --context production
  aetherctl analyze --complete --standalone examples/quickstart`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case a.all && len(args) > 0:
				return errors.New("-A analyzes a cluster and cannot be combined with file arguments")
			case len(args) == 0 && a.c.Namespace != "" && slices.ContainsFunc(fileFlags, cmd.Flags().Changed):
				return errors.New("--standalone, --complete and --port-offset apply only to files")
			case !a.all && len(args) == 0 && a.c.Namespace == "":
				return errors.New("nothing to analyze: specify files or directories, - for standard input, or -A for a cluster (-n for one namespace)")
			}
			return a.checkNamespace(cmd)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			a.c.WithIngressNginx = true
			a.c.SystemKnown = slices.ContainsFunc(systemFlags, cmd.Flags().Changed)
			if err := a.check(); err != nil {
				return err
			}
			if err := a.checkSystem(); err != nil {
				return err
			}
			in, err := a.read(cmd, args)
			if err != nil {
				return err
			}
			return a.report(cmd.OutOrStdout(), in)
		},
	}
	s := cmd.Flags()
	namespaceFlag(cmd, &a.c.Namespace, "report only on this namespace of the files, or of a cluster if there are no files")
	wholeClusterFlags(cmd, &a.all, "analyze all namespaces of a cluster instead of files")
	s.StringVar(&a.at.Kubeconfig, "kubeconfig", "", "with -A or -n: path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&a.at.Context, "context", "", "with -A or -n: kubeconfig context to use (default: the current context)")
	s.BoolVar(&a.c.Complete, "complete", false, "treat the manifests as complete, so that a reference to a missing object is an error")
	s.BoolVar(&a.c.Standalone, "standalone", false, "apply the rules of \"aetherctl standalone\": listener ports are bound directly and Service selectors match nothing")
	s.Uint32Var(&a.c.PortOffset, "port-offset", 0, "with --standalone: offset added to every listener port")
	s.StringVar(&a.c.ReleaseNamespace, "release-namespace", remote.DefaultNamespace, "namespace that Aether is installed in; all other namespaces inherit its MeshConfig")
	s.BoolVar(&a.c.System.OTelEnabled, "otel-enabled", false, "value of the chart's otel.enabled, which MeshConfigs inherit")
	s.StringVar(&a.c.System.OTelEndpoint, "otlp-endpoint", "", "value of the chart's otel.endpoint, which MeshConfigs inherit")
	s.BoolVar(&a.c.System.OTelLogs, "logs-enabled", false, "value of the chart's otel.logs, which MeshConfigs inherit")
	s.Float64Var(&a.c.System.TraceSampleRate, "trace-sample-rate", otlpflag.DefaultSampleRate, "value of the chart's otel.traceSampleRate, which MeshConfigs inherit")
	s.BoolVar(&a.c.System.TraceExport, "trace-export", false, "value of the chart's otel.traceExport, which MeshConfigs inherit")
	s.BoolVar(&a.c.AssumeGatewayClass, "assume-class", true, "analyze the Gateways of Envoy Gateway and Istio as if Aether served them, unless they have successors")
	a.prefixFlag(cmd)
	a.defaultAccessFlag(cmd)
	s.StringVar(&a.failOn, "fail-on", string(code.Error), "lowest severity that causes exit status 1: error, warning, info or never")
	s.StringSliceVar(&a.ignore, "ignore", nil, "finding codes to leave out of the report")
	outputFlag(cmd, &a.output, ", a list of findings")
	for _, only := range fileFlags {
		cmd.MarkFlagsMutuallyExclusive("all", only)
	}
	return cmd
}

// fileFlags are the flags that have no meaning for a cluster.
var fileFlags = []string{"standalone", "complete", "port-offset"}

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

func isManifest(d analyze.Document) bool { return !d.Skipped }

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
	return errors.Join(a.checkPrefix(), a.checkDefaultAccess())
}

// report analyzes documents and prints the findings.
func (a *analysis) report(out io.Writer, in *load.Input) error {
	documents, err := in.Selected()
	if err != nil {
		return err
	}
	result, err := analyze.Translate(in.Config, in.Documents)
	if err != nil {
		return err
	}
	if a.c.Namespace != "" {
		result.Findings, result.Verdicts = result.Within(a.c.Namespace)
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
		printGeneralDifferences(out, verdicts)
		for _, f := range foldIgnoredKinds(list) {
			fmt.Fprintln(out, printer.OneLine(formatFinding(f)))
			if f.Cause != nil && f.Cause.Fix != "" {
				fmt.Fprintln(out, "  fix:", printer.OneLine(f.Cause.Fix))
			}
		}
		for _, f := range verdicts {
			fmt.Fprintln(out, printer.OneLine(formatVerdict(f)))
		}
		fmt.Fprintln(out, summary(list, len(slice.Filter(documents, isManifest)))+caveat(in.Config))
	}
	if n := len(slice.Filter(list, a.fails)); n > 0 {
		return checkError{fmt.Errorf("%s at or above --fail-on %s", plural.Count(n, "finding"), a.failOn)}
	}
	return nil
}

// maxIgnoredKindLines is the number of documents of unsupported kinds that the text lists separately.
const maxIgnoredKindLines = 3

// foldIgnoredKinds replaces many findings for unsupported kinds, as in a rendered chart, with one that names each kind.
func foldIgnoredKinds(list []analyze.Finding) []analyze.Finding {
	var kinds []string
	var others []analyze.Finding
	for _, f := range list {
		kind := f.UnsupportedKind.Kind
		if kind == "" {
			others = append(others, f)
			continue
		}
		if _, ambiguous := routing.Describe(object.Kind(kind)); ambiguous { // such as the Gateway of Istio
			kind += " of " + f.UnsupportedKind.APIVersion
		}
		kinds = append(kinds, kind)
	}
	if len(kinds) <= maxIgnoredKindLines {
		return list
	}
	names := slices.Compact(slices.Sorted(slices.Values(kinds)))
	message := fmt.Sprintf("%d documents have unsupported kinds (-o json lists them): %s", len(kinds), strings.Join(names, ", "))
	return slices.Insert(others, 0, analyze.Finding{Code: code.IgnoredKind, Severity: code.Info, Message: message})
}

// printGeneralDifferences precedes the findings, so that the long list does not push them off the screen.
func printGeneralDifferences(out io.Writer, verdicts []analyze.Finding) {
	i := slices.IndexFunc(verdicts, func(f analyze.Finding) bool { return len(f.GeneralDifferences) > 0 })
	if i < 0 {
		return
	}
	fmt.Fprintf(out, "General differences from ingress-nginx, whatever the verdict (--ignore %s hides them and the counts):\n", verdicts[i].Code)
	for _, d := range verdicts[i].GeneralDifferences {
		line := fmt.Sprintf("  %s: %s (ingress-nginx: %s)", d.Topic, d.Aether, d.IngressNginx)
		fmt.Fprintln(out, strings.ReplaceAll(line, "`", ""))
	}
	fmt.Fprintln(out)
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

// caveat qualifies the summary of an analysis that could not read everything.
func caveat(c analyze.Config) string {
	if len(c.Unlisted) == 0 {
		return ""
	}
	return "; the result is incomplete, because some objects cannot be listed"
}

// summary returns a line with the number of findings of each severity.
func summary(list []analyze.Finding, documents int) string {
	count := map[code.Severity]int{}
	for _, f := range list {
		count[f.Severity]++
	}
	return fmt.Sprintf("%s analyzed: %s, %s, %d info", plural.Count(documents, "document"),
		plural.Count(count[code.Error], "error"), plural.Count(count[code.Warning], "warning"), count[code.Info])
}
