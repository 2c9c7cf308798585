package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	"aether.io/aether/internal/cli/bundle"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/plural"
)

// bundleOptions holds the options of the bundle command.
type bundleOptions struct {
	target
	file              string
	maxSize           string
	maxPods, logLines int
	timeout           duration
}

func bundleCommand(env Environment) *cobra.Command {
	selector := instance.Selector{QPS: -1, ForBundle: true} // the collector limits its parallel requests
	o := bundleOptions{target: target{Selector: selector, env: env}, timeout: duration(time.Minute)}
	cmd := &cobra.Command{
		Use:   "bundle",
		Short: "Write an archive for a bug report, without keys, tokens or passwords",
		Long: `Write one .tar.gz file with the state of a cluster installation or a standalone instance: versions,
statuses, problems, checks, findings, proxies, metrics, objects, and Aether's pods with their
events and recent logs.

The archive has no Secrets, ConfigMaps, Envoy configuration or access logs. Header values,
response bodies, snippets, queries and similar values are masked. Names, hostnames, paths and
IP addresses remain, so read the archive before you publish it.

The command uses your permissions, changes nothing, and works while the controller is down.
For a stopped standalone instance, pass --dir or --state-dir. The file index.json in the archive
lists each part, and each missing part with the reason.

Exit status: 0 if the archive was written, even with missing parts, otherwise 1.`,
		Example: `  aetherctl bundle
  aetherctl bundle -f report.tar.gz --context production --max-pods 100
  aetherctl bundle --dir examples/quickstart`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context(), cmd.OutOrStdout()) },
	}
	o.flags(cmd)
	s := cmd.Flags()
	s.StringVarP(&o.file, "file", "f", "", "file to create (default: aether-bundle-DATE-TIME.tar.gz)")
	s.StringVar(&o.maxSize, "max-size", "64Mi", "limit for the content before compression; the largest parts are shortened")
	s.IntVar(&o.maxPods, "max-pods", 20, "on a cluster: number of pods to collect logs and metrics from; controllers and unhealthy pods come first")
	s.IntVar(&o.logLines, "log-lines", 2000, "number of recent lines to keep of each log")
	s.Var(&o.timeout, "timeout", "time limit for collecting; parts that need longer are listed as missing")
	return cmd
}

// maxLogLines limits --log-lines, because logs are held in memory.
const maxLogLines = 1_000_000

// validate checks the options and returns the size limit in bytes.
func (o *bundleOptions) validate() (int, error) {
	size, err := resource.ParseQuantity(o.maxSize)
	switch {
	case err != nil || size.CmpInt64(1<<20) < 0 || size.CmpInt64(1<<30) > 0:
		return 0, fmt.Errorf("invalid --max-size %q: use a quantity from 1Mi to 1Gi", o.maxSize)
	case o.maxPods < 0:
		return 0, fmt.Errorf("--max-pods %d must not be negative", o.maxPods)
	case o.logLines < 1 || o.logLines > maxLogLines:
		return 0, fmt.Errorf("--log-lines %d must be between 1 and %d", o.logLines, maxLogLines)
	case o.timeout <= 0:
		return 0, fmt.Errorf("--timeout %s is not positive", &o.timeout)
	case o.file == "-":
		return 0, errors.New("-f needs a file name: the archive cannot go to standard output")
	}
	if o.ReleaseNamespace != "" {
		if err := instance.CheckNamespace(o.ReleaseNamespace); err != nil {
			return 0, fmt.Errorf("--release-namespace: %w", err)
		}
	}
	return int(size.Value()), bundle.CheckPath(o.file)
}

func (o *bundleOptions) run(ctx context.Context, out io.Writer) error {
	now := time.Now()
	if o.file == "" {
		o.file = "aether-bundle-" + now.UTC().Format("20060102-150405") + ".tar.gz"
	}
	maxBytes, err := o.validate()
	if err != nil {
		return err
	}
	i, err := o.dial()
	if errors.Is(err, instance.ErrNoInstance) {
		return errors.New("no standalone instance is running, and no kubeconfig found: select a stopped instance with --dir or --state-dir, or a cluster with --kubeconfig")
	} else if err != nil {
		return err
	}
	defer i.Close()
	limits := bundle.Limits{Bytes: maxBytes, Pods: o.maxPods, LogLines: o.logLines, Timeout: time.Duration(o.timeout)}
	archive, err := bundle.Collect(ctx, i, limits)
	if err != nil {
		return err
	}
	var index bundle.Index
	if err := bundle.CreateFile(o.file, func(w io.Writer) (err error) {
		index, err = archive.Write(w, maxBytes, now)
		return errors.Join(err, ctx.Err())
	}); err != nil {
		return err
	}
	if o.output == "json" {
		return printJSON(out, struct {
			File string `json:"file"`
			bundle.Index
		}{o.file, index})
	}
	printBundle(out, o.file, index)
	return nil
}

// printBundle summarizes an index, with one line for each reason why parts are missing.
func printBundle(w io.Writer, file string, index bundle.Index) {
	fmt.Fprintf(w, "Wrote %s with %s.\n", file, plural.Count(len(index.Parts), "part"))
	var reasons []string
	names := map[string][]string{}
	for _, gap := range index.Missing {
		if names[gap.Reason] == nil {
			reasons = append(reasons, gap.Reason)
		}
		names[gap.Reason] = append(names[gap.Reason], gap.Name)
	}
	if len(reasons) > 0 {
		fmt.Fprintf(w, "\nMissing or incomplete (see %s):\n", bundle.IndexName)
	}
	for n, reason := range reasons {
		reasons[n] = strings.Join(abridge.List(names[reason], 2), ", ") + ": " + reason
	}
	for _, line := range abridge.List(reasons, printer.MaxListed) {
		fmt.Fprintln(w, "  "+printer.OneLine(line))
	}
	fmt.Fprintln(w, "\nCredentials are masked. Names, hostnames, paths and IP addresses remain: read the archive before you publish it.")
}
