package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/mesh/dns"
)

func meshCommand() *cobra.Command {
	return group("mesh", "Show the clusters of the service mesh, set up its DNS, end a drain, or remove it",
		meshClustersCommand(), meshDNSCommand(), meshEndDrainCommand(), meshRemoveCommand())
}

// dnsTimeout limits each API request of "mesh dns".
const dnsTimeout = 10 * time.Second

// dnsOptions holds the options of the "mesh dns" command.
type dnsOptions struct {
	at    target
	c     dns.Config
	apply bool
}

func meshDNSCommand() *cobra.Command {
	var o dnsOptions
	cmd := &cobra.Command{
		Use:   "dns",
		Short: "Check or add the CoreDNS rule for mesh hostnames",
		Long: `Check whether CoreDNS has the rule that resolves <service>.<namespace>.<meshDomain> to a
Service's cluster IP. With --apply, add the rule if it is missing. The mesh also works without
the rule, under the usual Service names.

The rule is one line in the Corefile of ConfigMap kube-system/coredns. The rest of that file
stays unchanged. If the Corefile imports ConfigMap coredns-custom, as on k3s and AKS, the rule
goes there instead. Where the cluster's DNS cannot be configured this way, as on GKE and
OpenShift, the command prints the rule and the steps to take. The rule needs CoreDNS 1.8.4 or
later.

Exit status: 0 if the rule is present or was added, 1 if it is missing, 2 if the command failed.`,
		Example: `  aetherctl mesh dns
  aetherctl mesh dns --apply`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args:        cobra.NoArgs,
		RunE:        func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context(), cmd.OutOrStdout()) },
	}
	o.at.clusterFlags(cmd, "")
	outputFlag(cmd, &o.at.output, "")
	s := cmd.Flags()
	s.BoolVar(&o.apply, "apply", false, "add the rule if it is missing")
	s.StringVar(&o.c.MeshDomain, "mesh-domain", "", "domain of mesh hostnames (default: the installation's meshDomain)")
	s.StringVar(&o.c.ClusterDomain, "cluster-domain", "", "the cluster's DNS domain (default: the zone of CoreDNS's kubernetes plugin)")
	return cmd
}

func (o *dnsOptions) run(ctx context.Context, out io.Writer) error {
	if err := checkOutput(o.at.output); err != nil {
		return err
	}
	if err := o.complete(ctx); err != nil {
		return err
	}
	client, _, err := o.at.Client()
	if err != nil {
		return err
	}
	client.Timeout = dnsTimeout
	core, err := coreclient.NewForConfig(client)
	if err != nil {
		return err
	}
	do := dns.Check
	if o.apply {
		do = dns.Apply
	}
	r, err := do(ctx, core, o.c)
	if err != nil {
		return err
	}
	if o.at.output == "json" {
		err = printJSON(out, newDNSOutput(r))
	} else {
		err = printDNS(out, r)
	}
	missing := r.State == dns.Missing || r.State == dns.Unsupported
	if err == nil && missing {
		return checkError{errors.New("the DNS rule is missing")}
	}
	return err
}

// dnsOutput is the JSON output of "mesh dns". See [dns.Result].
type dnsOutput struct {
	State    string `json:"state"`
	Rule     string `json:"rule"`
	Location string `json:"location,omitempty"`
	Advice   string `json:"advice,omitempty"`
	Reloads  bool   `json:"reloads"`
}

func newDNSOutput(r dns.Result) dnsOutput {
	states := map[dns.State]string{dns.Missing: "Missing", dns.Present: "Present", dns.Added: "Added", dns.Unsupported: "Unsupported"}
	return dnsOutput{State: states[r.State], Rule: r.Rule, Location: r.Location, Advice: r.Advice, Reloads: r.Reloads}
}

// complete reads the mesh domain from the installation unless a flag sets it, and validates both
// domains, because they are written into the Corefile.
func (o *dnsOptions) complete(ctx context.Context) error {
	if o.c.MeshDomain == "" {
		installation, err := o.at.Installation()
		if err != nil {
			return err
		}
		s, err := installation.Settings(ctx)
		switch {
		case err != nil:
			return fmt.Errorf("cannot read the installation's meshDomain, so pass --mesh-domain: %w", err)
		case !s.MeshEnabled:
			return fmt.Errorf("the mesh is not enabled in %s: set mesh.enabled=true, or pass --mesh-domain", installation.Location())
		case s.MeshDomain == "":
			return fmt.Errorf("found no registrar pod in %s to read meshDomain from: pass --mesh-domain", installation.Location())
		}
		o.c.MeshDomain = s.MeshDomain
	}
	return errors.Join(normalizeDomain("--mesh-domain", &o.c.MeshDomain), normalizeDomain("--cluster-domain", &o.c.ClusterDomain))
}

func normalizeDomain(flag string, domain *string) error {
	name := strings.ToLower(strings.TrimSuffix(*domain, "."))
	if *domain != "" && len(validation.IsDNS1123Subdomain(name)) > 0 {
		return fmt.Errorf("%s %q is not a DNS name", flag, *domain)
	}
	*domain = name
	return nil
}

func printDNS(out io.Writer, r dns.Result) error {
	switch r.State {
	case dns.Present:
		_, err := fmt.Fprintf(out, "%s has the rule:\n\n  %s\n", r.Location, r.Rule)
		return err
	case dns.Added:
		next := "CoreDNS reloads it within about 2 minutes."
		if !r.Reloads {
			next = "This Corefile has no reload plugin, so run: kubectl --namespace kube-system rollout restart deployment/coredns"
		}
		_, err := fmt.Fprintf(out, "Added the rule to %s:\n\n  %s\n\n%s\n", r.Location, r.Rule, next)
		return err
	default:
		advice := cmp.Or(r.Advice, "Pass --apply to add it to "+r.Location+".")
		_, err := fmt.Fprintf(out, "Mesh hostnames need this CoreDNS rule:\n\n  %s\n\n%s\n", r.Rule, printer.OneLine(advice))
		return err
	}
}
