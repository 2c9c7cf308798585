package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
)

func configCommand(env Environment) *cobra.Command {
	return group("config", "Show the live mesh configuration and preview changes to it", configGetCommand(env), configDiffCommand(env))
}

func configGetCommand(env Environment) *cobra.Command {
	t := target{env: env}
	var effective bool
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
			return checkNamespace(args[0])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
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
			defer i.controller.Close()
			live, err := i.meshConfig(cmd.Context())
			if err != nil {
				return i.explain(err)
			}
			namespaces := live.namespaces()
			if len(args) == 1 {
				namespaces = args
			}
			values := live.values(namespaces, effective)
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
			return live.print(cmd.OutOrStdout(), namespaces, values)
		},
	}
	t.flags(cmd)
	cmd.Flags().Lookup("output").Usage = "output format: json or yaml"
	cmd.Flags().BoolVar(&effective, "effective", false, "show the effective value of every field, including inherited values and defaults")
	return cmd
}

// meshValue is the value of one MeshConfig field in one namespace.
type meshValue struct {
	Namespace string `json:"namespace"`
	meshconfig.Named
}

// meshLive is the mesh configuration of a running controller and the scopes it applies to.
type meshLive struct {
	release string
	system  meshconfig.System
	objects map[string]*configv1.MeshConfig // by namespace
	served  map[string][]string             // scopes that serve each namespace's Gateways and meshed pods
	routed  map[string]bool                 // the Service ports that have routes, as namespace/name/port
}

// meshConfig fetches the live mesh configuration from the controller.
func (i *instance) meshConfig(ctx context.Context) (*meshLive, error) {
	return i.meshConfigIn(ctx, "")
}

// meshConfigIn is like meshConfig, but considers only the resources of one scope, unless that is "".
func (i *instance) meshConfigIn(ctx context.Context, scopeName string) (*meshLive, error) {
	path := inspect.ResourcesPath
	if scopeName != "" {
		path += "?scope=" + scopeName
	}
	var c inspect.Config
	if err := i.controller.Get(ctx, inspect.ConfigPath, &c); err != nil {
		return nil, err
	}
	var resources []inspect.Resource
	if err := i.controller.Get(ctx, path, &resources); err != nil {
		return nil, err
	}
	return readMesh(c, resources)
}

func readMesh(c inspect.Config, resources []inspect.Resource) (*meshLive, error) {
	live := &meshLive{
		release: c.ReleaseNamespace, system: c.System.Model(),
		objects: map[string]*configv1.MeshConfig{}, served: map[string][]string{}, routed: map[string]bool{},
	}
	for _, m := range c.MeshConfigs {
		spec, _, err := meshconfig.Parse(m.Spec)
		if err != nil {
			return nil, fmt.Errorf("parse the controller's MeshConfig for namespace %s: %w", m.Namespace, err)
		}
		live.objects[m.Namespace] = newMesh(m.Namespace, spec)
	}
	for _, r := range resources {
		if r.Type == "Telemetry" && r.Scope == scope.Mesh().String() { // one for each managed namespace
			live.served[r.Name] = append(live.served[r.Name], r.Scope)
		}
		if r.Type == "RoutedPort" {
			live.routed[r.Name] = true
		}
		if r.Type != "Listener" {
			continue
		}
		for _, o := range r.Origin {
			kind, namespace, _ := splitObjectName(o)
			if kind == "Gateway" && !slices.Contains(live.served[namespace], r.Scope) {
				live.served[namespace] = append(live.served[namespace], r.Scope)
			}
		}
	}
	return live, nil
}

func newMesh(namespace string, spec *configv1.MeshConfigSpec) *configv1.MeshConfig {
	return &configv1.MeshConfig{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: configv1.MeshConfigName}, Spec: spec}
}

// namespaces returns the release namespace, followed in sorted order by every other namespace that has
// a MeshConfig or a Gateway, or that is in the mesh.
func (l *meshLive) namespaces() []string {
	var out []string
	for n := range l.objects {
		out = append(out, n)
	}
	for n := range l.served {
		out = append(out, n)
	}
	slices.Sort(out)
	out = slices.DeleteFunc(slices.Compact(out), func(n string) bool { return n == l.release })
	return append([]string{l.release}, out...)
}

// effective returns a namespace's configuration after inheritance.
func (l *meshLive) effective(namespace string) meshconfig.Effective {
	return meshconfig.Resolve(l.system, l.objects[l.release], l.objects[namespace])
}

// values returns the fields that each namespace's own MeshConfig sets, or all fields if effective is
// true.
func (l *meshLive) values(namespaces []string, effective bool) []meshValue {
	out := []meshValue{}
	for _, n := range namespaces {
		for _, v := range l.effective(n).Values() {
			if effective || v.From == n+"/"+configv1.MeshConfigName {
				out = append(out, meshValue{n, v})
			}
		}
	}
	return out
}

func (l *meshLive) print(w io.Writer, namespaces []string, values []meshValue) error {
	if len(values) == 0 {
		text := "no MeshConfig sets any field"
		if others := slices.Sorted(maps.Keys(l.objects)); len(namespaces) == 1 && l.objects[namespaces[0]] == nil && len(others) > 0 {
			text = fmt.Sprintf("namespace %s has no MeshConfig; namespaces that have one: %s", namespaces[0], strings.Join(abridge.List(others, maxListed), ", "))
		} else if len(namespaces) == 1 {
			text += " in namespace " + namespaces[0]
		}
		_, err := fmt.Fprintln(w, text+". Use --effective to show inherited values")
		return err
	}
	t := newTable(w, "NAMESPACE", "FIELD", "VALUE", "FROM")
	for _, v := range values {
		row(t, v.Namespace, v.Path, fmt.Sprint(v.Value), origin(v.Named))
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
