package release

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"aether.io/aether/test/cluster/image"
)

// EnvoyImage is the official Envoy image that the chart uses.
const EnvoyImage = "docker.io/envoyproxy/envoy:v1.40.0"

// ProbeImage contains the probe command, the backend for examples and tests. Change the tag when the
// command changes.
const ProbeImage = "aether.test/probe:2"

// systemCAs is the path of the system CA bundle in the official Envoy image.
const systemCAs = "/etc/ssl/certs/ca-certificates.crt"

// Load imports the chart's images and ProbeImage into the nodes.
func (r Release) Load(ctx context.Context) error {
	images := []image.Image{{
		Name: ProbeImage, Entrypoint: []string{"/usr/local/bin/probe"}, User: "65532:65532",
		Files: map[string]string{"/usr/local/bin/probe": r.Probe},
	}}
	for _, program := range programs {
		img, err := r.program(program)
		if err != nil {
			return err
		}
		images = append(images, img)
	}
	envoy, err := image.FromProgram(EnvoyImage, r.Envoy)
	if err != nil {
		return err
	}
	if _, err := os.Stat(systemCAs); err == nil {
		envoy.Files[systemCAs] = systemCAs
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, img := range append(images, envoy) {
		if err := r.Cluster.ImportImage(ctx, img); err != nil {
			return err
		}
	}
	return nil
}

// programs lists the binaries that have an image named aether.io/<name>.
var programs = []string{"aether-controller", "aether-proxy"}

// program returns the image for one of Aether's binaries.
func (r Release) program(name string) (image.Image, error) {
	tag, err := r.tag(name)
	target := "/usr/local/bin/" + name
	return image.Image{
		Name: "aether.io/" + name + ":" + tag, Entrypoint: []string{target}, User: "65532:65532",
		Files: map[string]string{target: filepath.Join(r.Programs, name)},
	}, err
}

// tag derives an image tag from the binary's contents, so pods restart only if the binary changes.
func (r Release) tag(name string) (string, error) {
	f, err := os.Open(filepath.Join(r.Programs, name))
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", fmt.Errorf("read %s: %w", f.Name(), err)
	}
	return "dev-" + hex.EncodeToString(h.Sum(nil)[:6]), nil
}

// Images returns the Helm arguments that select the images from Load. The controller is selected by
// digest and the proxy by tag, so that tests cover both forms.
func (r Release) Images(ctx context.Context) ([]string, error) {
	proxy, err := r.tag("aether-proxy")
	if err != nil {
		return nil, err
	}
	controller, err := r.program("aether-controller")
	if err != nil {
		return nil, err
	}
	digest, err := r.Cluster.Pin(ctx, controller.Name)
	return []string{"--set-string", "images.proxy.tag=" + proxy, "--set-string", "images.controller.digest=" + digest}, err
}
