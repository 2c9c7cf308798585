package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/meshconfig"
)

func configCommand(env Environment) *cobra.Command {
	return group("config", "Show the live mesh configuration and preview changes to it", configGetCommand(env), configDiffCommand(env))
}

func configGetCommand(env Environment) *cobra.Command {
	t := target{env: env}
	var effective bool
	var namespace string
	var all *bool
	cmd := &cobra.Command{
		Use:   "get [NAMESPACE]",
		Short: "Show mesh configuration values and where each one comes from",
		Long: `Show the fields that MeshConfigs set, in one namespace or in all of them.

With --effective, show the value of every field, even if the namespace has no MeshConfig.
Without NAMESPACE, this covers the release namespace and every namespace that has a MeshConfig
or a Gateway, or that is in the mesh.

The FROM column shows the origin of each value: a MeshConfig (NAMESPACE/default), "system" with
the Helm values it derives from, or "default". For a rejected MeshConfig, the command shows the
last good version, which is still in effect.

See "aetherctl status --help" for how the instance or cluster is selected.`,
		Example: `  aetherctl config get
  aetherctl config get shop --effective
  aetherctl config get --effective -o json`,
		Args: func(cmd *cobra.Command, args []string) error {
			if err := cobra.MaximumNArgs(1)(cmd, args); err != nil || len(args) == 0 {
				return err
			}
			if namespace, _, more := strings.Cut(args[0], "/"); more {
				return fmt.Errorf("expected a namespace but got %s; a namespace has at most one MeshConfig, so run: aetherctl config get %s", args[0], strings.ToLower(namespace))
			}
			return instance.CheckNamespace(args[0])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			selected, err := selectedNamespace(args, namespace, *all)
			if err != nil {
				return err
			}
			asYAML := t.output == "yaml"
			if !asYAML && checkOutput(t.output) != nil {
				return fmt.Errorf("unsupported output format %q: use -o json or -o yaml, or omit -o for text", t.output)
			}
			if asYAML {
				t.output = "json"
			}
			i, err := t.dial()
			if err != nil {
				return err
			}
			defer i.Close()
			live, err := i.MeshConfig(cmd.Context())
			if err != nil {
				return i.Explain(err)
			}
			namespaces := live.Namespaces()
			if selected != "" {
				namespaces = []string{selected}
			}
			values := live.Values(namespaces, effective)
			switch {
			case asYAML:
				text, err := yaml.Marshal(values)
				if err == nil {
					_, err = cmd.OutOrStdout().Write(text)
				}
				return err
			case t.output == "json":
				return printJSON(cmd.OutOrStdout(), values)
			}
			return printMeshValues(cmd.OutOrStdout(), live, namespaces, values)
		},
	}
	t.flags(cmd)
	all = namespaceFlags(cmd, &namespace, "same as the argument NAMESPACE", "show all namespaces, even with -n")
	cmd.Flags().Lookup("output").Usage = "output format: json or yaml"
	cmd.Flags().BoolVar(&effective, "effective", false, "show the effective value of every field, including inherited values and defaults")
	return cmd
}

// selectedNamespace returns the namespace in the argument of "config get" or in -n, or "" for all.
func selectedNamespace(args []string, flag string, all bool) (string, error) {
	switch {
	case len(args) == 0 && flag == "":
		return "", nil
	case len(args) == 0:
		return flag, instance.CheckNamespace(flag)
	case all:
		return "", fmt.Errorf("the namespace %s conflicts with -A", args[0])
	case flag != "" && flag != args[0]:
		return "", fmt.Errorf("the namespace %s conflicts with -n %s", args[0], flag)
	}
	return args[0], nil
}

func printMeshValues(w io.Writer, l *instance.MeshConfig, namespaces []string, values []instance.MeshValue) error {
	if len(values) == 0 {
		text := "no MeshConfig sets any field"
		if others := slices.Sorted(maps.Keys(l.Objects)); len(namespaces) == 1 && l.Objects[namespaces[0]] == nil && len(others) > 0 {
			text = fmt.Sprintf("namespace %s has no MeshConfig; namespaces that have one: %s", namespaces[0], strings.Join(abridge.List(others, printer.MaxListed), ", "))
		} else if len(namespaces) == 1 {
			text += " in namespace " + namespaces[0]
		}
		_, err := fmt.Fprintln(w, text+". Use --effective to show inherited values")
		return err
	}
	t := printer.NewTable(w, "NAMESPACE", "FIELD", "VALUE", "FROM")
	for _, v := range values {
		printer.Row(t, v.Namespace, v.Path, fmt.Sprint(v.Value), origin(v.Named))
	}
	return t.Flush()
}

// origin describes where a value comes from. For a system value it includes the Helm value names.
func origin(v meshconfig.Named) string {
	if system := meshconfig.SystemValue(v.Path); v.From == meshconfig.FromSystem && system != "" {
		return fmt.Sprintf("%s (%s)", v.From, system)
	}
	return v.From
}

// errNoMeshConfig means that the files given to "config diff" contain no MeshConfig.
var errNoMeshConfig = errors.New("no MeshConfig found in")

// valueWithOrigin formats a value and its origin for one table cell.
func valueWithOrigin(v meshconfig.Named) string {
	text, err := json.Marshal(v.Value)
	if err != nil {
		text = []byte(fmt.Sprint(v.Value))
	}
	return strings.TrimSpace(string(text)) + " (" + v.From + ")"
}
