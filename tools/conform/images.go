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

	"k8s.io/client-go/util/cert"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
)

// The suite's images, without tags. echo-basic serves HTTP, gRPC, TCP and UDP, and echo-advanced is both
// server and client in the mesh tests.
const (
	echo        = "registry.k8s.io/gateway-api/conformance/echo-basic"
	echoPackage = "sigs.k8s.io/gateway-api-conformance-images/echo-basic"
	meshEcho    = "registry.k8s.io/gateway-api/conformance/echo-advanced"
)

var imageLine = regexp.MustCompile(`(?m)^\s*(?:- )?image:\s*["']?([^\s"']+)`)

// load builds the suite's backends and imports them under every name that its manifests use, because
// the test cluster cannot pull images.
func load(ctx context.Context, c cluster.Cluster, out string) error {
	var dir strings.Builder
	if err := goTool(ctx, &dir, "mod", "download", suite); err != nil { // a module has no directory before
		return err
	}
	if err := goTool(ctx, &dir, "list", "-m", "-f", "{{.Dir}}", suite); err != nil {
		return err
	}
	images, err := backends(os.DirFS(strings.TrimSpace(dir.String())))
	if err != nil {
		return err
	}
	built, err := buildImages(ctx, out)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(images)) {
		img := built[images[name]]
		img.Name = name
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

// buildImages returns the suite's images by untagged name.
func buildImages(ctx context.Context, out string) (map[string]image.Image, error) {
	program := filepath.Join(out, "echo-basic")
	if err := goTool(ctx, nil, "build", "-trimpath", "-ldflags=-s -w", "-o", program, echoPackage); err != nil {
		return nil, err
	}
	cache, err := build.Cache()
	if err != nil {
		return nil, err
	}
	basic, err := image.FromProgram(echo, program)
	if err != nil {
		return nil, err
	}
	advanced, err := meshEchoImage(ctx, cache)
	return map[string]image.Image{echo: basic, meshEcho: advanced}, err
}

// meshEchoImage returns an image with the layout of Istio's echo image. The tests do not verify its
// certificate.
func meshEchoImage(ctx context.Context, cache string) (image.Image, error) {
	const bin = "/usr/local/bin/"
	files := map[string]string{}
	for _, command := range []string{"server", "client"} {
		path, err := build.MeshEcho(".", command).Make(ctx, cache, os.Stderr)
		if err != nil {
			return image.Image{}, err
		}
		files[bin+command] = path
	}
	certificate, key, err := cert.GenerateSelfSignedCertKey("echo", nil, nil)
	return image.Image{
		Entrypoint: []string{bin + "server"}, User: "1338", Files: files,
		Data: map[string][]byte{"/cert.crt": certificate, "/cert.key": key},
	}, err
}

// backends maps each known image reference in the suite's manifests to its untagged name. An unknown
// image is an error in the base and mesh manifests. Elsewhere it belongs to a test of an unsupported
// feature and is ignored.
func backends(manifests fs.FS) (map[string]string, error) {
	images := map[string]string{}
	for _, folder := range []string{"base", "mesh", "tests"} {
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
				case name == echo, name == meshEcho:
					images[full] = name
				case folder != "tests":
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
// The suite needs a newer Go than Aether, so the command may download the toolchain that the module names.
func goTool(ctx context.Context, stdout *strings.Builder, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = module
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOTOOLCHAIN=auto", build.GoFlags)
	cmd.Stderr = os.Stderr
	if stdout != nil {
		cmd.Stdout = stdout
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("go %s in %s: %w", strings.Join(args, " "), module, err)
	}
	return nil
}
