package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
)

// The suite's backend images, without tags. echo-basic serves HTTP and gRPC, and CoreDNS is the UDP
// backend.
const (
	echo        = "registry.k8s.io/gateway-api/echo-basic"
	echoPackage = suite + "/echo-basic"
	coreDNS     = "registry.k8s.io/coredns/coredns"
)

var imageLine = regexp.MustCompile(`(?m)^\s*(?:- )?image:\s*["']?([^\s"']+)`)

// load builds the suite's backends and imports them under every name that its manifests use, because
// the test cluster cannot pull images.
func load(ctx context.Context, c cluster.Cluster, out string) error {
	var dir strings.Builder
	if err := goTool(ctx, &dir, "list", "-m", "-f", "{{.Dir}}", suite); err != nil {
		return err
	}
	images, err := backends(os.DirFS(strings.TrimSpace(dir.String())))
	if err != nil {
		return err
	}
	programs, err := programs(ctx, out)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(images)) {
		img, err := image.FromProgram(name, programs[images[name]])
		if err != nil {
			return err
		}
		archive := filepath.Join(out, "image.tar")
		if err := img.Write(archive); err != nil {
			return err
		}
		if err := errors.Join(c.Load(ctx, archive), os.Remove(archive)); err != nil {
			return err
		}
	}
	return nil
}

// programs returns the path of the binary for each backend image. It reuses the cluster's CoreDNS.
func programs(ctx context.Context, out string) (map[string]string, error) {
	program := filepath.Join(out, "echo-basic")
	if err := goTool(ctx, nil, "build", "-trimpath", "-ldflags=-s -w", "-o", program, echoPackage); err != nil {
		return nil, err
	}
	cache, err := build.Cache()
	if err != nil {
		return nil, err
	}
	dns, err := build.CoreDNS(".").Make(ctx, cache, os.Stderr)
	return map[string]string{echo: program, coreDNS: dns}, err
}

// backends maps each known image reference in the suite's manifests to its untagged name. An unknown
// image is an error in the base manifests. Elsewhere it belongs to a test of an unsupported feature
// and is ignored.
func backends(manifests fs.FS) (map[string]string, error) {
	images := map[string]string{}
	for _, folder := range []string{"base", "tests"} {
		files, err := fs.Glob(manifests, folder+"/*.yaml")
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			text, err := fs.ReadFile(manifests, file)
			if err != nil {
				return nil, err
			}
			for _, m := range imageLine.FindAllSubmatch(text, -1) {
				full := string(m[1])
				switch name, _, _ := strings.Cut(full, ":"); {
				case name == echo, name == coreDNS:
					images[full] = name
				case folder == "base":
					return nil, fmt.Errorf("%s needs image %s, which this tool cannot build", file, full)
				}
			}
		}
	}
	if len(images) == 0 {
		return nil, fmt.Errorf("the suite's manifests have no image %s", echo)
	}
	return images, nil
}

// goTool runs the go command in the suite's module, with cgo disabled so that binaries are static.
func goTool(ctx context.Context, stdout *strings.Builder, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = module
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	if stdout != nil {
		cmd.Stdout = stdout
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("go %s in %s: %w", strings.Join(args, " "), module, err)
	}
	return nil
}
