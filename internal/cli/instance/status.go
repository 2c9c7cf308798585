package instance

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
)

// StatusEntry is an element of the JSON output of "aetherctl status".
type StatusEntry struct {
	inspect.StatusDocument
	Warnings []Problem `json:"warnings,omitempty"`
}

// WithWarnings returns each status with the warnings that concern its object.
func (f Findings) WithWarnings() []StatusEntry {
	warnings := map[string][]Problem{}
	for _, p := range slice.Filter(f.Problems, func(p Problem) bool { return p.Severity == Warning }) {
		objects := p.concerns()
		p.Affects = nil // a selector can affect thousands of routes
		for _, o := range objects {
			warnings[o] = append(warnings[o], p)
		}
	}
	out := make([]StatusEntry, 0, len(f.Documents))
	for _, d := range f.Documents {
		out = append(out, StatusEntry{d, warnings[printer.ObjectName(d)]})
	}
	return out
}

// Print writes a table of statuses, or the full status if q names an object.
func (f Findings) Print(w io.Writer, q Query) error {
	if q.Name == "" {
		f.printStatuses(w, q)
		printer.List(w, "", "Replicas", replicaLines(f.replicas, f.Proxies))
		printer.List(w, "", "Problems", f.ProblemLines())
		printer.List(w, "", "Ignored", f.ignoredLines())
		return nil
	}
	if err := printYAML(w, f.Documents); err != nil {
		return err
	}
	f.Documents = nil // already printed in full
	printer.List(w, "# ", "Problems", f.ProblemLines())
	printer.List(w, "# ", "Ignored", f.ignoredLines())
	return nil
}

func (f Findings) printStatuses(w io.Writer, q Query) {
	if len(f.Documents)+len(f.Idle) == 0 {
		switch {
		case q.Kind != "": // the kind has only problems, which are printed after the table
		case q.Namespace != "":
			fmt.Fprintln(w, "no object in namespace "+q.Namespace+" has a status")
		default:
			fmt.Fprintln(w, "no object has a status: found no GatewayClass managed by Aether and no MeshConfig")
		}
		return
	}
	t := printer.NewTable(w, "OBJECT", "GENERATION", "CONDITIONS")
	for _, d := range f.Documents {
		printer.Row(t, printer.ObjectName(d), strconv.FormatInt(d.Generation, 10), conditions(d))
	}
	for _, o := range f.Idle {
		printer.Row(t, o, "", "none")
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
		switch p.Part.Kind {
		case printer.ListenerPart: // listener problems are printed after the table
		case printer.WholeObject:
			out = append(out, printer.Conditions(p.Conditions))
		default:
			out = append(out, p.Part.Name+": "+printer.Conditions(p.Conditions))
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
