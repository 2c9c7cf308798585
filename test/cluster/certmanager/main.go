// Command cert-manager runs cert-manager's controllers for Certificates and Ingresses, and for self-signed,
// CA and ACME issuers. cert-manager's own commands are not published as Go modules. Its webhook is left out.
//
//	cert-manager [-solver-image IMAGE] [-solver-nameserver HOST:PORT] KUBECONFIG
//
// Under the name acmesolver, it is the server that answers an HTTP-01 challenge.
//
// It is a separate module to keep cert-manager's dependencies out of the product's go.mod.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/api/resource"

	// Each package registers a controller or an issuer type.
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmechallenges"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmeorders"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/ingresses"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/acme"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
)

// workers is cert-manager's default number of workers for each controller.
const workers = 5

func main() {
	name, command := filepath.Base(os.Args[0]), run
	if name == "acmesolver" {
		command = solve
	}
	if err := command(); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		os.Exit(1)
	}
}

// parseOptions returns the controllers' options. Their retry periods are shorter than cert-manager's defaults.
func parseOptions() (options controller.ContextOptions) {
	flag.StringVar(&options.HTTP01SolverImage, "solver-image", "", "the `image` of HTTP-01 solver pods")
	flag.Func("solver-nameserver", "`host:port` of a DNS server for the HTTP-01 self-check", func(server string) error {
		options.HTTP01SolverNameservers = append(options.HTTP01SolverNameservers, server)
		return nil
	})
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: cert-manager [flags] KUBECONFIG")
		flag.PrintDefaults()
		os.Exit(2)
	}
	options.Kubeconfig = flag.Arg(0)
	options.ClusterResourceNamespace = "cert-manager"
	options.CertificateRequestMinimumBackoffDuration = time.Second
	options.CertificateRequestMaximumBackoffDuration = 10 * time.Second
	options.DNS01CheckRetryPeriod = time.Second      // also applies to HTTP-01
	options.CopiedAnnotationPrefixes = []string{"*"} // edit-in-place reaches the Order as an annotation
	options.MaxConcurrentChallenges = 60
	options.ACMEHTTP01SolverRunAsNonRoot = true
	options.HTTP01SolverResourceRequestCPU = resource.MustParse("10m")
	options.HTTP01SolverResourceLimitsCPU = resource.MustParse("1")
	// The solver initializes the controllers' packages too, so it needs more than cert-manager's 64 MiB.
	options.HTTP01SolverResourceRequestMemory = resource.MustParse("64Mi")
	options.HTTP01SolverResourceLimitsMemory = resource.MustParse("256Mi")
	return options
}

// run runs the registered controllers until SIGINT or SIGTERM.
func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	group, ctx := errgroup.WithContext(ctx)

	factory, err := controller.NewContextFactory(ctx, parseOptions())
	if err != nil {
		return err
	}
	for name, create := range controller.Known() {
		c, err := create(factory)
		if err != nil {
			return fmt.Errorf("create controller %s: %w", name, err)
		}
		group.Go(func() error { return c.Run(workers, ctx) })
	}
	shared, err := factory.Build()
	if err != nil {
		return err
	}
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	return group.Wait()
}
