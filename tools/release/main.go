// Command release builds Aether's release artifacts. Run it as "make images", "make dist", "make release" or "make install".
//
//	release [flags] images   write or push container images, and write Helm values that select them
//	release [flags] dist     write program archives, packaged charts and checksums
//	release [flags] release  check that the tree is ready, then do both, with SBOMs, in one directory
//	release [flags] install  build the images, and install or upgrade Aether on the current kubectl context
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/packaging/archive"
	"aether.io/aether/internal/packaging/compile"
	"aether.io/aether/tools/release/install"
)

const allPlatforms = "linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64"

// A version must be valid as an image tag, as SemVer build metadata, and in the label helm.sh/chart.
const maxVersionLength = 48

var versionPattern = regexp.MustCompile(`^[A-Za-z0-9]+([.-][A-Za-z0-9]+)*$`)

// release holds the settings of one run.
type release struct {
	root, out         string
	version, revision string
	ldflags           string
	registry          string
	targets           []compile.Target
	progress          io.Writer
}

func main() {
	if err := run(context.Background(), os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, progress io.Writer) error {
	r := release{progress: progress}
	flags := flag.NewFlagSet("release", flag.ContinueOnError)
	flags.StringVar(&r.root, "root", ".", "source tree")
	flags.StringVar(&r.out, "out", "dist", "output directory")
	flags.StringVar(&r.version, "version", "dev", "image tag and chart appVersion")
	flags.StringVar(&r.revision, "revision", "", "Git commit, for the image labels")
	flags.StringVar(&r.ldflags, "ldflags", "", "flags for the Go linker")
	flags.StringVar(&r.registry, "registry", "", "push images to HOST[:PORT][/PATH] instead of writing archives")
	platforms := flags.String("platforms", "", "subset of "+allPlatforms+" (default: all)")
	var config install.Config
	flags.StringVar(&config.Values, "values", "", "install: file of Helm values")
	flags.DurationVar(&config.Timeout, "timeout", 10*time.Minute, "install: limit of each wait for the cluster")
	err := flags.Parse(args)
	if err != nil {
		return err
	}
	if !versionPattern.MatchString(r.version) || len(r.version) > maxVersionLength {
		return fmt.Errorf("VERSION %q: use at most %d letters, digits, dots and hyphens, such as 1.2.3", r.version, maxVersionLength)
	}
	if r.targets, err = parseTargets(r.root, *platforms); err != nil {
		return err
	}
	switch strings.Join(flags.Args(), " ") {
	case "images":
		return r.images(ctx)
	case "dist":
		return r.dist(ctx)
	case "release":
		return r.complete(ctx)
	case "install":
		return r.install(ctx, config, *platforms)
	default:
		return errors.New("want images, dist, release or install")
	}
}

// parseTargets parses platforms that are separated by commas or spaces. The result has a fixed order,
// because the order affects digests.
func parseTargets(root, list string) ([]compile.Target, error) {
	supported, selected := strings.Fields(allPlatforms), strings.Fields(strings.ReplaceAll(list, ",", " "))
	for _, platform := range selected {
		if !slices.Contains(supported, platform) {
			return nil, fmt.Errorf("PLATFORMS: %q is not one of %s", platform, allPlatforms)
		}
	}
	var targets []compile.Target
	for _, platform := range supported {
		if len(selected) == 0 || slices.Contains(selected, platform) {
			goos, goarch, _ := strings.Cut(platform, "/")
			targets = append(targets, compile.Target{Root: root, OS: goos, Arch: goarch})
		}
	}
	return targets, nil
}

// build returns the paths of a target's binaries by program name, and their licenses.
func (r release) build(ctx context.Context, target compile.Target) (map[string]string, archive.Files, error) {
	fmt.Fprintf(r.progress, "compiling for %s/%s\n", target.OS, target.Arch)
	binaries, err := target.Build(ctx, r.ldflags)
	if err != nil {
		return nil, nil, err
	}
	licenses, err := target.Licenses(ctx)
	return binaries, licenses, err
}
