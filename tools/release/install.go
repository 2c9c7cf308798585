package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"aether.io/aether/internal/packaging/compile"
	"aether.io/aether/internal/packaging/oci"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/tools/release/install"
)

// install builds the tree and installs it on the current kubectl context. It builds for the nodes' platforms and
// for extraPlatforms. The cluster does not change until the build has succeeded.
func (r release) install(ctx context.Context, config install.Config, extraPlatforms string) error {
	config.Root, config.Out = r.root, r.progress
	cluster, err := install.Connect(ctx, config)
	if err != nil {
		return err
	}
	platforms := slices.DeleteFunc(strings.Fields(allPlatforms), func(p string) bool { return !cluster.HasLinuxNode(p) })
	if len(platforms) == 0 && extraPlatforms == "" {
		return errors.New("the cluster has no linux/amd64 or linux/arm64 node: add one, or set PLATFORMS if nodes are created on demand")
	}
	if r.targets, err = parseTargets(r.root, strings.Join(platforms, ",")+","+extraPlatforms); err != nil {
		return err
	}
	publish := r.push
	if r.registry == "" {
		kind, err := cluster.Kind(ctx)
		if err != nil {
			return fmt.Errorf("%w: set REGISTRY to a registry that the nodes can pull from, such as registry.example.com/team", err)
		}
		publish = loadInto(kind)
	}
	if err := cluster.CheckValues(ctx); err != nil {
		return err
	}
	if err := r.publishImages(ctx, publish); err != nil {
		return err
	}
	bin, err := r.buildForHost(ctx)
	if err != nil {
		return err
	}
	return cluster.Install(ctx, install.Build{Images: filepath.Join(r.out, valuesFile), Aetherctl: filepath.Join(bin, "aetherctl")})
}

func loadInto(kind install.Kind) publisher {
	return func(ctx context.Context, program string, images []oci.Image) (imageValues, error) {
		tag, err := kind.Load(ctx, images)
		return imageValues{Repository: oci.DefaultRegistry + "/" + program, Tag: tag}, err
	}
}

// buildForHost writes this machine's programs to the directory that "make build" uses, and returns it.
func (r release) buildForHost(ctx context.Context) (string, error) {
	dir := filepath.Join(r.root, "bin")
	fmt.Fprintln(r.progress, "building", filepath.Join(dir, "aetherctl"))
	binaries, err := compile.Target{Root: r.root, OS: runtime.GOOS, Arch: runtime.GOARCH}.Build(ctx, r.ldflags)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for _, binary := range binaries {
		data, err := os.ReadFile(binary)
		if err != nil {
			return "", err
		}
		if err := atomicfile.Write(filepath.Join(dir, filepath.Base(binary)), data, 0o755); err != nil {
			return "", err
		}
	}
	return dir, nil
}
