package release

import (
	"context"
	"encoding/hex"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"aether.io/aether/internal/packaging/compile"
	"aether.io/aether/internal/packaging/oci"
	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/image"
)

// EnvoyImage is the official Envoy image that the chart uses.
const EnvoyImage = "docker.io/envoyproxy/envoy:v1.40.0"

// ProbeImage contains the probe command, the backend for tests. Change the tag when the command changes.
const ProbeImage = "aether.test/probe:4"

// exampleImage is the public backend image in examples/kubernetes. The probe stands in for it, with the
// same user and port.
const exampleImage = "docker.io/hashicorp/http-echo:1.0.0"

// Load imports Aether's images, ProbeImage, and stand-ins for the public images into the nodes.
func (r Release) Load(ctx context.Context) error {
	images, err := r.programImages(ctx)
	if err != nil {
		return err
	}
	if err := importImages(ctx, r.Cluster, images...); err != nil {
		return err
	}
	return LoadStandIns(ctx, r.Cluster, r.Envoy, r.Probe)
}

// LoadStandIns imports ProbeImage and stand-ins for the public images into the nodes.
func LoadStandIns(ctx context.Context, c cluster.Cluster, envoyBinary, probeBinary string) error {
	envoy, err := image.FromProgram(EnvoyImage, envoyBinary)
	if err != nil {
		return err
	}
	envoy.Data = map[string][]byte{oci.RootsPath: oci.Roots()}
	const probe = "/usr/local/bin/probe"
	files := map[string]string{probe: probeBinary}
	return importImages(ctx, c, envoy,
		oci.Image{Name: ProbeImage, Entrypoint: []string{probe}, User: "65532:65532", Files: files},
		oci.Image{Name: exampleImage, Entrypoint: []string{probe, "serve", ":5678"}, User: "65532", Files: files},
	)
}

func importImages(ctx context.Context, c cluster.Cluster, images ...oci.Image) error {
	for _, img := range images {
		if err := c.ImportImage(ctx, img); err != nil {
			return err
		}
	}
	return nil
}

// programImages returns the images that "make images" builds for this machine. Only the tags and the
// version and revision labels differ.
func (r Release) programImages(ctx context.Context) ([]oci.Image, error) {
	target := compile.Target{Root: r.Root, OS: "linux", Arch: runtime.GOARCH}
	programs, err := target.Programs()
	if err != nil {
		return nil, err
	}
	licenses, err := target.Licenses(ctx)
	if err != nil {
		return nil, err
	}
	var images []oci.Image
	for _, program := range oci.WithImages(programs) {
		tag, err := r.tag(program)
		if err != nil {
			return nil, err
		}
		images = append(images, oci.Program{Binary: filepath.Join(r.Programs, program), Version: tag, Licenses: licenses}.Image())
	}
	return images, nil
}

// tag derives an image tag from the image's binaries, so pods restart only if one of them changes.
func (r Release) tag(name string) (string, error) {
	h := crc32.NewIEEE() // every Helm upgrade hashes about 400 MB
	files := oci.Program{Binary: filepath.Join(r.Programs, name)}.Binaries()
	for _, target := range slices.Sorted(maps.Keys(files)) {
		binary, err := os.Open(files[target])
		if err != nil {
			return "", err
		}
		_, err = io.Copy(h, binary)
		_ = binary.Close()
		if err != nil {
			return "", err
		}
	}
	return "dev-" + hex.EncodeToString(h.Sum(nil)), nil
}

// Images returns the Helm arguments that select the images from Load. The controller is selected by
// digest and the others by tag, so that tests cover both forms.
func (r Release) Images(ctx context.Context) ([]string, error) {
	byTag := map[string]string{"proxy": "aether-proxy"}
	// The schema of a revision without the mesh rejects the other images.
	if _, err := os.Stat(filepath.Join(r.Root, "charts/aether/templates/agent.yaml")); err == nil {
		maps.Copy(byTag, map[string]string{"agent": "aether-agent", "registrar": "aether-registrar", "aetherctl": "aetherctl"})
	}
	var args []string
	for _, key := range slices.Sorted(maps.Keys(byTag)) {
		tag, err := r.tag(byTag[key])
		if err != nil {
			return nil, err
		}
		args = append(args, "--set-string", repositoryValue(key, byTag[key]), "--set-string", "images."+key+".tag="+tag)
	}
	controller, err := r.tag("aether-controller")
	if err != nil {
		return nil, err
	}
	digest, err := r.Cluster.Pin(ctx, oci.DefaultRegistry+"/aether-controller:"+controller)
	args = append(args, "--set-string", repositoryValue("controller", "aether-controller"))
	return append(args, "--set-string", "images.controller.digest="+digest), err
}

// repositoryValue selects the repository that Load uses. The charts of earlier releases default to another.
func repositoryValue(key, program string) string {
	return "images." + key + ".repository=" + oci.DefaultRegistry + "/" + program
}
