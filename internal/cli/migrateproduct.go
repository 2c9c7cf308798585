package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/envoygateway"
	"aether.io/aether/internal/migrate/ingress"
	"aether.io/aether/internal/migrate/istio"
	"aether.io/aether/internal/migrate/linkerd"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
)

// fromIngress is the value of --from that selects Ingresses and their controllers.
const fromIngress = "ingress"

// ingressFlags apply only to the conversion of Ingresses.
var ingressFlags = []string{"ingress", "configmap", "class", "ignore-key", "parameters-merged", "annotation-prefix"}

func converters() migrate.Converters {
	return migrate.Converters{foreign.EnvoyGateway: envoygateway.Convert, foreign.Istio: istio.Convert, foreign.Linkerd: linkerd.Convert}
}

func (m *migration) checkFrom(cmd *cobra.Command) error {
	flag := slices.IndexFunc(ingressFlags, cmd.Flags().Changed)
	switch {
	case m.from == "" || m.from == fromIngress:
	case converters()[foreign.Product(m.from)] == nil:
		return fmt.Errorf("invalid --from %q: use ingress, envoy-gateway, istio or linkerd", m.from)
	case flag >= 0:
		return fmt.Errorf("--%s applies only to Ingresses and cannot be combined with --from %s", ingressFlags[flag], m.from)
	}
	return nil
}

// convert converts the selected product. By default, it converts the Ingresses, or else every product in the input.
func (m *migration) convert(cmd *cobra.Command, in *load.Input) (result migrate.Result, err error) {
	found := analyze.Products(in.Config, in.Documents)
	hasGateways := slices.ContainsFunc(in.Documents, func(d analyze.Document) bool { return d.Key.Kind == object.Gateway })
	if foreign.Product(m.from) == foreign.EnvoyGateway && hasGateways { // Only the GatewayClass would name the product.
		found = append(found, foreign.EnvoyGateway)
	}
	selected := migrate.Converters{}
	for _, p := range found {
		if m.from == string(p) || m.from == "" && !m.impliesIngresses(cmd, in) {
			selected[p] = converters()[p]
		}
	}
	switch why, unlisted := in.Config.Unlisted[object.Ingress]; {
	case len(selected) > 0:
		m.c.FetchSecret = in.SecretFetcher(cmd.Context())
		result, err = migrate.Convert(m.c.Config, in.Documents, selected)
	case cmp.Or(m.from, fromIngress) != fromIngress:
		err = cmp.Or(firstUnread(in), fmt.Errorf("found no object of %s to convert", foreign.Product(m.from).Title()))
	case unlisted:
		err = fmt.Errorf("list the kind %s: %s", object.Ingress, why)
	default:
		result, err = ingress.Convert(m.c, in.Documents)
	}
	for _, p := range found {
		if selected[p] == nil {
			message := fmt.Sprintf("this result does not cover the objects of %s; convert them with --from %s", p.Title(), p)
			result = append(result, migrate.Section{Notes: []migrate.Note{{Severity: migrate.Warning, Message: message}}})
		}
	}
	return result, err
}

// impliesIngresses reports whether the flags or the input have something for the conversion of Ingresses.
func (m *migration) impliesIngresses(cmd *cobra.Command, in *load.Input) bool {
	return slices.ContainsFunc(ingressFlags, cmd.Flags().Changed) || slices.ContainsFunc(in.Documents, func(d analyze.Document) bool {
		isController := d.Workload != nil && ingressnginx.IsController(d.Workload.Owner, d.Workload.Pod)
		return isController || d.Key.Kind == object.Ingress && cmp.Or(m.c.Namespace, d.Key.Namespace) == d.Key.Namespace
	})
}

// firstUnread returns the problem of a list or file that may hold the objects to convert, or nil.
func firstUnread(in *load.Input) error {
	if why, unlisted := in.Config.Unlisted[foreign.CRDKind]; unlisted {
		return fmt.Errorf("list the kind %s: %s", foreign.CRDKind, why)
	}
	for _, d := range in.Documents {
		for _, p := range d.Problems {
			if d.Unrendered || p.Rejected && d.Key == (object.Key{}) {
				return fmt.Errorf("%s: %s", d.File, strings.TrimPrefix(p.Path+": "+p.Message, ": "))
			}
		}
	}
	return nil
}
