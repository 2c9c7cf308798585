package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/process/inspect"
)

func statusCommand(env Environment) *cobra.Command {
	t := target{env: env}
	var namespace string
	var check bool
	cmd := &cobra.Command{
		Use:   "status [KIND [[NAMESPACE/]NAME]]",
		Short: "Show object statuses and current problems",
		Long: `Show the status of all objects or of one kind, or the full status of one object.

A list of problems follows: unhealthy conditions, objects that have no effect, rejected files
and objects, out-of-date proxies and agents, and controller errors. For a single object, the list
has the errors in its current manifest and any unreadable files that might contain it.

On a cluster, the output covers all controller replicas and lists them. A ready replica that
does not report its proxies, or whose problems cannot be read, is itself a problem.

In standalone mode, a policy or route that Aether does not implement is a problem if it targets
something Aether serves. JSON output lists it under "warnings" of the affected object. On a
cluster, "aetherctl analyze -A" finds such objects.

The command queries the standalone instance selected by --dir or --state-dir, or else the one
running on this machine. It queries a cluster if no instance is running, or if you pass
--kubeconfig, --context or --release-namespace. On a cluster you need permission to list pods
and create pods/portforward. If no controller is available, the command shows the state that
the proxies and agents report.

Problems affect the exit status only with --check.`,
		Example: `  aetherctl status
  aetherctl status --check              # exit with status 1 if there are problems
  aetherctl status httproutes -n shop
  aetherctl status httproute shop
  aetherctl status HTTPRoute/default/shop -o json
  aetherctl status --context production # query a cluster`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 2 {
				return errors.New("too many arguments: specify a kind and an optional name, as in: status httproute default/shop")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			i, err := t.dial()
			if err != nil {
				return err
			}
			defer i.controller.Close()
			found, err := i.findings(cmd.Context())
			if err != nil {
				return i.withoutController(cmd.Context(), cmd.OutOrStdout(), i.explain(err))
			}
			q, err := parseQuery(args, namespace)
			if err != nil {
				return err
			}
			if found, err = found.pick(q); err != nil {
				return err
			}
			found = found.withIngressNotes()
			if err := found.print(cmd.OutOrStdout(), t.output, q); err != nil {
				return err
			}
			if n := len(found.problemLines()); check && n > 0 {
				return fmt.Errorf("found %s", printer.Plural(n, "problem"))
			}
			return nil
		},
	}
	t.flags(cmd)
	cmd.Flags().StringVarP(&namespace, "namespace", "n", "", "show only objects in this namespace")
	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there are problems")
	return cmd
}

// print writes a table of statuses, or the full status if q names an object.
func (f findings) print(w io.Writer, output string, q query) error {
	if output == "json" {
		return printJSON(w, f.withWarnings())
	}
	if q.name == "" {
		f.printStatuses(w, q)
		printList(w, "", "Replicas", replicaLines(f.replicas, f.proxies))
		printList(w, "", "Problems", f.problemLines())
		printList(w, "", "Ignored", f.ignoredLines())
		return nil
	}
	if err := printYAML(w, f.docs); err != nil {
		return err
	}
	f.docs = nil // already printed in full
	printList(w, "# ", "Problems", f.problemLines())
	printList(w, "# ", "Ignored", f.ignoredLines())
	return nil
}

// problem holds the fields of a source.Problem that the status command prints.
type problem struct {
	File     string   `json:"file,omitempty"`
	Document int      `json:"document,omitempty"`
	Object   string   `json:"object"`
	Path     string   `json:"path"`
	Message  string   `json:"message"`
	Severity string   `json:"severity"`
	Code     string   `json:"code,omitempty"`
	Affects  []string `json:"affects,omitempty"`
}

// concerns returns the object that has the problem and the objects that it affects.
func (p problem) concerns() []string { return append([]string{p.Object}, p.Affects...) }

// statusEntry is an element of the JSON output.
type statusEntry struct {
	inspect.StatusDocument
	Warnings []problem `json:"warnings,omitempty"`
}

// withWarnings returns each status with the warnings that concern its object.
func (f findings) withWarnings() []statusEntry {
	warnings := map[string][]problem{}
	for _, p := range slice.Filter(f.problems, func(p problem) bool { return p.Severity == warning }) {
		objects := p.concerns()
		p.Affects = nil // a selector can affect thousands of routes
		for _, o := range objects {
			warnings[o] = append(warnings[o], p)
		}
	}
	out := make([]statusEntry, 0, len(f.docs))
	for _, d := range f.docs {
		out = append(out, statusEntry{d, warnings[printer.ObjectName(d)]})
	}
	return out
}

// The JSON values of source.Ignored and source.Warning.
const (
	ignored = "Ignored"
	warning = "Warning"
)

func (f findings) printStatuses(w io.Writer, q query) {
	if len(f.docs)+len(f.idle) == 0 {
		switch {
		case q.kind != "": // the kind has only problems, which are printed after the table
		case q.namespace != "":
			fmt.Fprintln(w, "no object in namespace "+q.namespace+" has a status")
		default:
			fmt.Fprintln(w, "no object has a status: found no GatewayClass managed by Aether and no MeshConfig")
		}
		return
	}
	t := newTable(w, "OBJECT", "GENERATION", "CONDITIONS")
	for _, d := range f.docs {
		row(t, printer.ObjectName(d), strconv.FormatInt(d.Generation, 10), conditions(d))
	}
	for _, o := range f.idle {
		row(t, o, "", "none")
	}
	_ = t.Flush()
}

// conditions formats the conditions of an object, or of each of its parents, on one line.
func conditions(d inspect.StatusDocument) string {
	parts, err := printer.Parts(d)
	if err != nil {
		return err.Error()
	}
	var out []string
	for _, p := range parts {
		kind, name, _ := strings.Cut(p.Part, " ")
		switch kind {
		case "listener": // listener problems are printed after the table
		case "":
			out = append(out, printer.Conditions(p.Conditions))
		default:
			out = append(out, name+": "+printer.Conditions(p.Conditions))
		}
	}
	return strings.Join(out, "; ")
}

func printYAML(w io.Writer, docs []inspect.StatusDocument) error {
	for i, d := range docs {
		text, err := yaml.Marshal(d)
		if err != nil {
			return err
		}
		if i > 0 {
			fmt.Fprintln(w, "---")
		}
		fmt.Fprint(w, string(text))
	}
	return nil
}

// printList prints a non-empty list under a heading. Every line starts with mark.
func printList(w io.Writer, mark, what string, list []string) {
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s%s (%d):\n", mark, what, len(list))
	for _, l := range list {
		fmt.Fprintf(w, "%s  %s\n", mark, printer.OneLine(l))
	}
}

// String formats the location and the message on one line.
func (p problem) String() string {
	s := p.File
	if s == "" && p.Object == "" {
		s = "manifest directory"
	}
	if p.Document > 0 {
		s += fmt.Sprintf(" (document %d)", p.Document)
	}
	for _, more := range []string{p.Object, p.Path, p.Message} {
		switch {
		case more == "":
		case s == "":
			s = more
		default:
			s += ": " + more
		}
	}
	return s
}

func printJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}
