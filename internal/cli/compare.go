package cli

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"golang.org/x/net/http/httpguts"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/probe"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/compare"
	"aether.io/aether/internal/model/plural"
)

// maxURLFileBytes limits the file of --urls.
const maxURLFileBytes = 16 << 20

// comparison holds the options of the compare command.
type comparison struct {
	source               inputFlags
	selection            compare.Selection
	c                    probe.Config
	all, dryRun          bool
	urls, failOn, output string
}

const compareHelp = `Send the same GET and HEAD requests to two addresses, and report differing statuses, redirects,
headers, cookie attributes and certificates. Lost authentication comes first. A request or rule
that could not be compared is reported as unknown. Bodies are not compared.

OLD and NEW are IP addresses or DNS names. For ports other than those of the URLs, append
",http=PORT", ",https=PORT" or ",PORT=PORT". The host of a URL only sets the Host header and the
TLS server name. The command follows no redirect and uses no HTTP proxy.

Requests are derived from Ingresses and HTTPRoutes, which are loaded as in "aetherctl analyze", or
are read from --urls. They reach your applications, so review them with --dry-run. A request that
differs is sent twice, to recognize random values. After a 429 or 503, it is repeated at the end,
while no other request is in progress. Ctrl-C prints the results so far.

Exit status: 1 if a result is different or unknown (see --fail-on), 2 if the command could not run,
was interrupted or could compare nothing, otherwise 0.`

func compareCommand() *cobra.Command {
	o := comparison{c: probe.Config{Timeout: probe.DefaultTimeout}}
	cmd := &cobra.Command{
		Use:   "compare OLD NEW FILE|DIR|-...|-A|-n NAMESPACE|--urls FILE",
		Short: "Compare the responses of two addresses before you move DNS",
		Long:  compareHelp,
		Example: `  aetherctl compare 192.0.2.10 192.0.2.20 -A --dry-run
  aetherctl compare 192.0.2.10 2001:db8::20 deploy/ --host shop.example.com
  aetherctl compare lb.example.com 127.0.0.1,http=8080,https=8443 --urls urls.txt -o json`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args:        o.checkArgs,
		RunE:        o.run,
	}
	s := cmd.Flags()
	namespaceFlag(cmd, &o.selection.Namespace, "use only the objects of this namespace; without files, read a cluster")
	wholeClusterFlags(cmd, &o.all, "read all namespaces of a cluster instead of files")
	s.StringVar(&o.selection.IngressClass, "ingress-class", "", "use only the Ingresses that name this class, and no routes")
	s.StringSliceVar(&o.selection.Hosts, "host", nil, "hosts to request, as names or wildcards (default: all)")
	s.StringVar(&o.selection.Scheme, "scheme", "", "request only http or https (default: both)")
	s.StringVar(&o.urls, "urls", "", "file with one URL on each line, or - for standard input, instead of objects")
	s.BoolVar(&o.dryRun, "dry-run", false, "print the requests and send none")
	s.Float64Var(&o.c.Rate, "rate", probe.DefaultRate, "maximum requests per second to each address")
	s.Var((*duration)(&o.c.Timeout), "timeout", "time limit for the response headers of each request")
	s.StringSliceVar(&o.c.Rules.IgnoredHeaders, "ignore-header", nil, "response headers to leave out")
	s.StringSliceVar(&o.c.Rules.ShownHeaders, "show-header", nil, "response headers whose values may be printed, besides the well-known ones")
	s.StringVar(&o.failOn, "fail-on", string(compare.Unknown), "mildest verdict that causes exit status 1: different, unknown or never")
	s.StringVar(&o.source.at.Kubeconfig, "kubeconfig", "", "without files: path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&o.source.at.Context, "context", "", "without files: kubeconfig context to use (default: the current context)")
	s.StringVar(&o.source.c.ReleaseNamespace, "release-namespace", remote.DefaultNamespace, "namespace that Aether is installed in")
	outputFlag(cmd, &o.output, "")
	return cmd
}

func (o *comparison) checkArgs(cmd *cobra.Command, args []string) error {
	changed, hasFiles := cmd.Flags().Changed, len(args) > 2
	for _, name := range []string{"all", "namespace", "ingress-class", "host", "scheme", "kubeconfig", "context"} {
		if o.urls != "" && changed(name) {
			return fmt.Errorf("--%s applies to objects and cannot be combined with --urls", name)
		}
	}
	switch {
	case len(args) < 2:
		return errors.New("specify two addresses, as in: aetherctl compare 192.0.2.10 192.0.2.20 -A")
	case args[0] == args[1]:
		return errors.New("OLD and NEW are the same address")
	case hasFiles && o.urls != "":
		return errors.New("--urls cannot be combined with file arguments")
	case hasFiles && (o.all || changed("kubeconfig") || changed("context")):
		return errors.New("-A, --kubeconfig and --context select a cluster and cannot be combined with file arguments")
	case !hasFiles && !o.all && o.selection.Namespace == "" && o.urls == "":
		return errors.New("nothing to compare: after OLD and NEW, specify files or directories, - for standard input, -A or -n for a cluster, or --urls")
	}
	return o.checkFlags()
}

func (o *comparison) checkFlags() error {
	switch {
	case o.c.Rate <= 0 || math.IsNaN(o.c.Rate) || math.IsInf(o.c.Rate, 0):
		return fmt.Errorf("invalid --rate %v: use a positive number", o.c.Rate)
	case o.c.Timeout <= 0:
		return fmt.Errorf("--timeout %s is not positive", o.c.Timeout)
	case !slices.Contains([]string{"different", "unknown", "never"}, o.failOn):
		return fmt.Errorf("invalid --fail-on %q: use different, unknown or never", o.failOn)
	case !slices.Contains([]string{"", "http", "https"}, o.selection.Scheme):
		return fmt.Errorf("invalid --scheme %q: use http or https", o.selection.Scheme)
	}
	for _, host := range o.selection.Hosts {
		if !compare.ValidHost(host) {
			return fmt.Errorf("invalid --host %q: use a name in lower case, such as shop.example.com or *.example.com", host)
		}
	}
	for _, name := range slices.Concat(o.c.Rules.IgnoredHeaders, o.c.Rules.ShownHeaders) {
		if !httpguts.ValidHeaderFieldName(name) {
			return fmt.Errorf("invalid header name %q in --ignore-header or --show-header", name)
		}
	}
	errs := []error{checkOutput(o.output)}
	if o.selection.Namespace != "" {
		errs = append(errs, instance.CheckNamespace(o.selection.Namespace))
	}
	return errors.Join(errs...)
}

func (o *comparison) run(cmd *cobra.Command, args []string) (err error) {
	o.c.Old, err = probe.ParseAddress(args[0])
	if err != nil {
		return fmt.Errorf("invalid address OLD: %w", err)
	}
	o.c.New, err = probe.ParseAddress(args[1])
	if err != nil {
		return fmt.Errorf("invalid address NEW: %w", err)
	}
	plan, err := o.plan(cmd, args[2:])
	if err != nil {
		return err
	}
	if o.dryRun {
		return o.print(cmd.OutOrStdout(), plan, probe.PlanText(plan))
	}
	o.c.Progress = cmd.ErrOrStderr()
	report := probe.Run(cmd.Context(), o.c, plan)
	err = o.print(cmd.OutOrStdout(), report, probe.ReportText(report))
	if err != nil {
		return err
	}
	return o.outcome(report)
}

func (o *comparison) plan(cmd *cobra.Command, files []string) (*compare.Plan, error) {
	if o.urls != "" {
		return readURLs(o.urls, cmd.InOrStdin())
	}
	o.source.c.SystemKnown = true // the controller's settings do not affect the requests
	o.source.c.WithoutPods = true
	in, err := o.source.read(cmd, files)
	if err != nil {
		return nil, err
	}
	plan := compare.Derive(in.Documents, in.Config.Unlisted, o.selection)
	if len(plan.Requests)+len(plan.Gaps) == 0 {
		return nil, fmt.Errorf("nothing to compare: no Ingress or HTTPRoute of a Gateway is selected in %s", in.Source)
	}
	return plan, nil
}

func readURLs(name string, in io.Reader) (*compare.Plan, error) {
	if name == loader.Stdin {
		name = "standard input"
	} else {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	text, err := io.ReadAll(io.LimitReader(in, maxURLFileBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read --urls: %w", err)
	}
	if len(text) > maxURLFileBytes {
		return nil, fmt.Errorf("read %s: file exceeds the limit of %d bytes", name, maxURLFileBytes)
	}
	return compare.ParseURLs(name, string(text))
}

func (o *comparison) print(out io.Writer, value any, text string) error {
	if o.output == "json" {
		return printJSON(out, value)
	}
	_, err := io.WriteString(out, text)
	return err
}

// outcome returns the error that selects the exit status.
func (o *comparison) outcome(report compare.Report) error {
	switch s := report.Summary; {
	case report.Interrupted:
		return errors.New("interrupted: the results are incomplete")
	case s.Same+s.Different == 0:
		return errors.New("no request could be compared")
	case s.Different > 0 && o.failOn != "never":
		return checkError{fmt.Errorf("the responses to %s differ", plural.Count(s.Different, "request"))}
	case s.Unknown > 0 && o.failOn == string(compare.Unknown):
		return checkError{fmt.Errorf("no difference found, but %s; pass --fail-on different to accept that", plural.Count(s.Unknown, "unknown result"))}
	}
	return nil
}
