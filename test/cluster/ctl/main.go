// Command ctl creates and removes the test cluster:
//
//	ctl [-dir DIR] [-spire] programs                     download or build the cluster's binaries
//	ctl component-programs                               build the binaries that component tests need
//	ctl earlier-releases                                 build the releases that only long tests need
//	ctl packages                                         install the Debian packages that nodes need
//	ctl clients                                          install the Debian packages of the HTTP clients that long tests run
//	ctl browser                                          install the Debian packages that the console's checks need
//	ctl [-dir DIR] [-spire] [-nodes N] up                start the cluster
//	ctl [-dir DIR] -envoy FILE prepare                   provide Helm and stand-ins for public images
//	ctl [-dir DIR] [-spire] [-mesh] [-envoy FILE] [-values FILE] [-revision REVISION] install
//	ctl [-dir DIR] load ARCHIVE…
//	ctl [-dir DIR] down
//
// The commands programs, packages and up also take -profile production.
//
// The install command installs Aether from bin/, or from a git revision or a released version. Run ctl
// through make from the repository root, because make also builds the pause and probe commands.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/cluster/spire"
)

func main() {
	cluster.Main()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "cluster:", err)
		os.Exit(1) //nolint:gocritic // the deferred call only releases signal handlers
	}
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("ctl", flag.ContinueOnError)
	dir := flags.String("dir", cluster.DefaultDir("."), "cluster directory")
	nodes := flags.Int("nodes", 2, "number of nodes")
	profileName := flags.String("profile", "", `"production" selects containerd 2, flannel and NetworkPolicy enforcement`)
	envoy := flags.String("envoy", "", "install: the Envoy binary")
	values := flags.String("values", "", "install: Helm values file")
	revision := flags.String("revision", "", "install: git revision or released version to install in place of the working tree")
	mesh := flags.Bool("mesh", false, "install: enable the mesh, unless the values file disables it")
	withSPIRE := flags.Bool("spire", false, "include SPIRE and configure Aether to use it")
	if err := flags.Parse(args); err != nil {
		return err
	}
	profile, err := cluster.ParseProfile(*profileName)
	if err != nil {
		return err
	}
	c, err := cluster.In(*dir)
	if err != nil {
		return err
	}
	switch flags.Arg(0) {
	case "programs":
		return programs(ctx, profile, *withSPIRE)
	case "component-programs":
		return componentPrograms(ctx)
	case "earlier-releases":
		return buildReleases(ctx, build.EarlierReleases()...)
	case "packages":
		return cluster.InstallPackages(ctx, profile, os.Stderr)
	case "clients":
		return cluster.InstallCommands(ctx, cluster.ClientPackages(), os.Stderr)
	case "browser":
		return cluster.InstallCommands(ctx, map[string]string{"chromium": "chromium", "chromedriver": "chromium-driver", "npm": "npm"}, os.Stderr)
	case "up":
		if err := cluster.Up(ctx, cluster.Config{Root: ".", Dir: *dir, Nodes: *nodes, Profile: profile, Out: os.Stderr}); err != nil {
			return err
		}
		if *withSPIRE {
			if err := upSPIRE(ctx, c); err != nil {
				return err
			}
		}
		fmt.Printf("the cluster is up:\n  export KUBECONFIG=%s PATH=%s:$PATH\n", c.Kubeconfig(), filepath.Dir(c.Kubeconfig()))
		return nil
	case "prepare":
		return prepare(ctx, c, *envoy)
	case "install":
		files := []string{}
		if *withSPIRE {
			files = append(files, spire.Values)
		}
		if *values != "" {
			files = append(files, *values)
		}
		return install(ctx, release.Config{Cluster: c, Envoy: *envoy, Mesh: *mesh, Values: files}, *revision)
	case "load":
		return c.Load(ctx, flags.Args()[1:]...)
	case "down":
		return c.Down(ctx)
	default:
		return errors.New("want programs, component-programs, earlier-releases, packages, up, prepare, install, load or down")
	}
}

func programs(ctx context.Context, profile cluster.Profile, withSPIRE bool) error {
	cache, err := build.Cache()
	if err != nil {
		return err
	}
	if _, err := build.MakeKubernetes(ctx, ".", cache, os.Stderr); err != nil {
		return err
	}
	if profile == cluster.Production {
		if _, err := build.MakeProduction(ctx, ".", cache, os.Stderr); err != nil {
			return err
		}
	}
	list := []build.Program{build.CoreDNS("."), build.Helm("."), build.Collector(".")}
	if withSPIRE {
		list = append(list, build.SPIRE("."))
	}
	for _, p := range list {
		path, err := p.Make(ctx, cache, os.Stderr)
		if err != nil {
			return err
		}
		fmt.Println(path)
	}
	return nil
}

// componentPrograms builds the collector and the latest release ahead of the component tests, so
// that the builds do not count toward test timeouts.
func componentPrograms(ctx context.Context) error {
	cache, err := build.Cache()
	if err != nil {
		return err
	}
	if _, err := build.Collector(".").Make(ctx, cache, os.Stderr); err != nil {
		return err
	}
	return buildReleases(ctx, build.LatestRelease())
}

func buildReleases(ctx context.Context, releases ...build.Release) error {
	for _, r := range releases {
		if _, err := build.Revision(ctx, ".", r.Version, os.Stderr); err != nil {
			return err
		}
	}
	return nil
}

// linkHelm builds Helm, links it into the cluster's directory and returns its path.
func linkHelm(ctx context.Context, c cluster.Cluster) (string, error) {
	cache, err := build.Cache()
	if err != nil {
		return "", err
	}
	helm, err := build.Helm(".").Make(ctx, cache, os.Stderr)
	if err != nil {
		return "", err
	}
	return helm, c.LinkProgram("helm", helm)
}

// prepare provides what the installation guide needs, without installing Aether.
func prepare(ctx context.Context, c cluster.Cluster, envoy string) error {
	if _, err := linkHelm(ctx, c); err != nil {
		return err
	}
	probe, err := build.Tool(".", "probe")
	if err != nil {
		return err
	}
	return release.LoadStandIns(ctx, c, envoy, probe)
}

// install installs Aether from a revision, or else from the working tree, and prints an example of how to use it.
func install(ctx context.Context, config release.Config, revision string) error {
	helm, err := linkHelm(ctx, config.Cluster)
	if err != nil {
		return err
	}
	probe, err := build.Tool(".", "probe")
	if err != nil {
		return err
	}
	root := "."
	if revision != "" {
		if root, err = build.Revision(ctx, root, revision, os.Stderr); err != nil {
			return err
		}
	}
	config.Root, config.Programs, config.Probe, config.Helm = root, filepath.Join(root, "bin"), probe, helm
	config.TakeOver, config.Out = true, os.Stderr
	r, err := release.New(config)
	if err != nil {
		return err
	}
	if err := r.Up(ctx); err != nil {
		return err
	}
	fmt.Print(`Aether is installed. To see it serve:
  kubectl apply -f examples/kubernetes
  kubectl wait --for=condition=Available deployment/shop --timeout=60s
  kubectl wait --for=condition=Programmed gateway/web --timeout=60s
  curl -H 'Host: shop.example.com' http://$(kubectl get gateway web -o jsonpath='{.status.addresses[0].value}')/
`)
	return nil
}

// upSPIRE installs SPIRE and registers Aether and the pods of examples/mesh with it.
func upSPIRE(ctx context.Context, c cluster.Cluster) error {
	cache, err := build.Cache()
	if err != nil {
		return err
	}
	program, err := build.SPIRE(".").Make(ctx, cache, os.Stderr)
	if err != nil {
		return err
	}
	s, err := spire.New(spire.Config{Cluster: c, Program: program, Out: os.Stderr})
	if err != nil {
		return err
	}
	if err := s.Up(ctx); err != nil {
		return err
	}
	return errors.Join(s.RegisterAether(ctx),
		s.Register(ctx, spire.Entry{Namespace: "mesh-example", ServiceAccount: "shop"}),
		s.Register(ctx, spire.Entry{Namespace: "mesh-example", ServiceAccount: "client"}))
}
