package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/ingress"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/routing/key"
)

// migration holds the options of the migrate command.
type migration struct {
	source             inputFlags
	all                bool
	c                  ingress.Config
	ingresses          []string
	gateway, configMap string
	from, output       string
}

func migrateCommand() *cobra.Command {
	var m migration
	cmd := &cobra.Command{
		Use:   "migrate FILE|DIR|-...|-A|-n NAMESPACE",
		Short: "Convert Ingresses and the objects of Envoy Gateway, Istio and Linkerd",
		Long: `Print the HTTPRoutes, ListenerSets and policies that serve the same requests as Ingresses. Each
controller of ingress-nginx becomes an IngressClass on a separate Gateway, with the settings of its
flags, ConfigMap and Service, and with routes for its TCP and UDP services. Objects are loaded as in
"aetherctl analyze", from files or from a cluster with or without Aether. The command changes nothing.

Each difference is printed as a comment above the objects, and on standard error. A rule that
restricts access and cannot be converted answers 503. The routes work beside the Ingresses that
stay on the same host, so include those in the input, and select the ones to move with --ingress.

Each object of Envoy Gateway, Istio or Linkerd is reported as identical, different or unsupported.
An access check that cannot be converted becomes a policy that denies. Include the Gateways, routes,
Services, Namespaces and workloads in the input, and render templates first.

With -o json, standard output is one document with the objects, the verdicts and the notes.

Exit status: 1 if the result has an error, 2 if the command could not run, otherwise 0.`,
		Example: `  aetherctl migrate deploy/ > routes.yaml
  aetherctl migrate -A --ingress shop/web
  aetherctl migrate -n shop --gateway edge/web
  aetherctl migrate -A --from envoy-gateway
  aetherctl migrate -n shop --from istio
  aetherctl migrate -A -o json
  aetherctl migrate -A --configmap ingress-nginx/ingress-nginx-controller`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case m.all && len(args) > 0:
				return errors.New("-A reads a cluster and cannot be combined with file arguments")
			case !m.all && m.c.Namespace == "" && len(args) == 0:
				return errors.New("nothing to migrate: specify files or directories, - for standard input, or -A or -n for a cluster")
			}
			return nil
		},
		RunE: m.run,
	}
	s := cmd.Flags()
	namespaceFlag(cmd, &m.c.Namespace, "convert only the objects of this namespace; without files, read a cluster")
	wholeClusterFlags(cmd, &m.all, "read all namespaces of a cluster instead of files")
	s.StringVar(&m.from, "from", "", "objects to convert: ingress, envoy-gateway, istio or linkerd (default: ingress if the input has Ingresses, or else all)")
	s.StringSliceVar(&m.ingresses, "ingress", nil, "Ingresses to convert, as NAMESPACE/NAME, or as NAME with -n (default: all)")
	s.StringVar(&m.gateway, "gateway", "", "parent of the routes, as NAMESPACE/NAME (default: the Gateway of the IngressClass, or else the chart's)")
	s.StringVar(&m.configMap, "configmap", "", "convert only the controller with this ConfigMap, as NAMESPACE/NAME (default: all whose classes Aether does not serve)")
	s.StringSliceVar(&m.c.Classes, "class", nil, "classes of that controller, if the input does not show them")
	s.StringSliceVar(&m.c.IgnoredKeys, "ignore-key", nil, "keys of the ConfigMap to leave out")
	s.BoolVar(&m.c.ParametersMerged, "parameters-merged", false, "confirm that the GatewayParameters have the printed settings for client certificates and the Service")
	s.StringVar(&m.source.at.Kubeconfig, "kubeconfig", "", "without files: path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&m.source.at.Context, "context", "", "without files: kubeconfig context to use (default: the current context)")
	s.StringVar(&m.source.c.ReleaseNamespace, "release-namespace", remote.DefaultNamespace, "namespace that Aether is installed in")
	s.BoolVar(&m.source.c.Complete, "complete", false, "with files: do not assume that missing Services and Secrets exist")
	m.source.prefixFlag(cmd)
	outputFlag(cmd, &m.output, " (default: YAML with comments)")
	return cmd
}

func (m *migration) run(cmd *cobra.Command, files []string) error {
	if err := m.check(cmd, files); err != nil {
		return err
	}
	ctx := cmd.Context()
	var result bytes.Buffer // the validator's standard input
	validator, err := loader.New(&result)
	if err != nil {
		return err
	}
	m.c.Load = func(manifests []byte) ([]analyze.Document, error) {
		result.Write(manifests)
		return validator.Read(ctx, []string{loader.Stdin})
	}
	m.source.c.SystemKnown = true // telemetry settings do not affect routing, so the controller is not contacted
	m.source.c.WithIngressNginx = true
	in, err := m.source.read(cmd, files)
	if err != nil {
		return err
	}
	m.c.Analysis = in.Config
	sections, err := m.convert(cmd, in)
	if err != nil {
		return err
	}
	err = m.printResult(cmd.OutOrStdout(), sections)
	if err != nil {
		return fmt.Errorf("print the objects: %w", err)
	}
	return reportMigrationNotes(cmd.ErrOrStderr(), sections)
}

func (m *migration) check(cmd *cobra.Command, files []string) error {
	switch changed := cmd.Flags().Changed; {
	case len(files) > 0 && (changed("kubeconfig") || changed("context")):
		return errors.New("--kubeconfig and --context select a cluster and cannot be combined with file arguments")
	case len(files) == 0 && changed("complete"):
		return errors.New("--complete applies only to files")
	}
	errs := []error{m.source.checkPrefix(), m.checkFrom(cmd), checkOutput(m.output)}
	parse := func(flag, text string) key.Name {
		n, valid := key.ParseName(text)
		if !valid && text != "" {
			errs = append(errs, fmt.Errorf("invalid --%s %q: use NAMESPACE/NAME", flag, text))
		}
		return n
	}
	m.c.Gateway, m.c.ConfigMap = parse("gateway", m.gateway), parse("configmap", m.configMap)
	for _, text := range m.ingresses {
		n, short := key.ParseName(m.c.Namespace + "/" + text)
		if !short {
			n = parse("ingress", text)
		}
		m.c.Ingresses = append(m.c.Ingresses, n)
	}
	return errors.Join(errs...)
}

func (m *migration) printResult(out io.Writer, result migrate.Result) error {
	if m.output == "json" {
		report, err := result.Report()
		if err != nil {
			return err
		}
		return printJSON(out, report)
	}
	text, err := result.YAML()
	if err != nil {
		return err
	}
	_, err = out.Write(text)
	return err
}

// reportMigrationNotes prints the notes, and fails if one is an error.
func reportMigrationNotes(stderr io.Writer, result migrate.Result) error {
	for _, s := range result {
		lines, err := s.Lines()
		if err != nil {
			return err
		}
		for _, line := range lines {
			fmt.Fprintln(stderr, line)
		}
	}
	if n := result.Errors(); n > 0 {
		return checkError{fmt.Errorf("the result has %s to resolve before you apply it", plural.Count(n, "error"))}
	}
	return nil
}
