package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/plural"
)

func configDiffCommand(env Environment) *cobra.Command {
	t := target{env: env}
	var namespace string
	cmd := &cobra.Command{
		Use:   "diff FILE|DIR|-...",
		Short: "Preview the effect of MeshConfig files and list the affected proxies",
		Long: `Compare the MeshConfigs in files with the live configuration, without applying them.

The output shows the current and the new value of each changed field with their origins,
including in namespaces that inherit the field. It also lists the proxies whose configuration
would change, and all agents if the namespace is in the mesh. Other kinds are ignored. An invalid
MeshConfig is an error.

Exit status: 0 if nothing would change, 1 if there are differences, 2 if the comparison failed.`,
		Example: `  aetherctl config diff mesh.yaml
  kustomize build . | aetherctl config diff -`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args:        cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			given, err := readMeshConfigs(cmd, args, namespace)
			if err != nil {
				return err
			}
			i, err := t.dial()
			if err != nil {
				return err
			}
			defer i.Close()
			d, err := i.CompareMeshConfigs(cmd.Context(), given)
			if err != nil {
				return i.Explain(err)
			}
			if t.output == "json" {
				err = printJSON(cmd.OutOrStdout(), d)
			} else {
				err = printDifference(cmd.OutOrStdout(), d)
			}
			if err == nil && len(d.Changes) > 0 {
				err = checkError{fmt.Errorf("%s", plural.Count(len(d.Changes), "difference"))}
			}
			return err
		},
	}
	t.flags(cmd)
	namespaceFlag(cmd, &namespace, "namespace of the manifests without one (default: default)")
	return cmd
}

// readMeshConfigs returns the MeshConfigs in the named files, by namespace. It prints warnings to
// stderr and returns an error if a MeshConfig is invalid.
func readMeshConfigs(cmd *cobra.Command, names []string, defaultNamespace string) (map[string]*configv1.MeshConfig, error) {
	if err := instance.CheckNamespace(defaultNamespace); err != nil && defaultNamespace != "" {
		return nil, fmt.Errorf("-n: %w", err)
	}
	reader, err := loader.New(cmd.InOrStdin())
	if err != nil {
		return nil, err
	}
	reader.Namespace = defaultNamespace
	documents, err := reader.Read(cmd.Context(), names)
	if err != nil {
		return nil, err
	}
	out := map[string]*configv1.MeshConfig{}
	var bad []error
	for _, d := range documents {
		if d.Key.Kind != object.MeshConfig && d.Key.Kind != "" {
			continue
		}
		for _, w := range d.Problems {
			text := fmt.Sprintf("%s: %s", location(d, w), w.Message)
			switch {
			case w.Rejected:
				bad = append(bad, errors.New(text))
			case !w.Ignored:
				fmt.Fprintln(cmd.ErrOrStderr(), "aetherctl: "+printer.OneLine(text))
			}
		}
		o, is := d.Object.(*configv1.MeshConfig)
		if !is {
			continue
		}
		if out[d.Key.Namespace] != nil {
			bad = append(bad, fmt.Errorf("%s is defined more than once in the input", d.Key))
		}
		out[d.Key.Namespace] = instance.MeshConfigObject(d.Key.Namespace, o.Spec)
	}
	if len(bad) == 0 && len(out) == 0 {
		return nil, fmt.Errorf("%w %s", errNoMeshConfig, strings.Join(names, ", "))
	}
	return out, errors.Join(bad...)
}

// location formats the file, line and field of a problem.
func location(d analyze.Document, w analyze.LoadProblem) string {
	at := d.File
	if d.Line != nil {
		if line := d.Line(w.Path); line > 0 {
			at += fmt.Sprintf(":%d", line)
		}
	}
	if w.Path != "" {
		at += ": " + w.Path
	}
	return at
}

func printDifference(w io.Writer, d instance.MeshDifference) error {
	if len(d.Changes) == 0 {
		_, err := fmt.Fprintln(w, "nothing would change")
		return err
	}
	t := printer.NewTable(w, "NAMESPACE", "FIELD", "LIVE", "FILE")
	for _, c := range d.Changes {
		printer.Row(t, c.Namespace, c.Live.Path, valueWithOrigin(c.Live), valueWithOrigin(c.File))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	names := d.Proxies[:min(len(d.Proxies), printer.MaxListed)]
	text := "no proxies affected"
	if len(d.Proxies) > 0 {
		text = fmt.Sprintf("affected proxies (%d): %s", len(d.Proxies), strings.Join(names, ", "))
		if more := len(d.Proxies) - len(names); more > 0 {
			text += fmt.Sprintf(", and %d more", more)
		}
	}
	_, err := fmt.Fprintf(w, "\n%s\n", text)
	return err
}
