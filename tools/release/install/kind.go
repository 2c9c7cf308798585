package install

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/packaging/oci"
)

// A kind node has the provider ID kind://ENGINE/CLUSTER/NODE. The context's name is no evidence, because users rename it.
var kindProviderID = regexp.MustCompile(`^kind://[^/]+/([^/]+)/`)

// Kind is a kind cluster whose nodes run on this machine's container engine.
type Kind struct {
	name, arch string
	out        io.Writer
}

// Kind returns an error unless the kind command can load images into the cluster.
func (c *Cluster) Kind(ctx context.Context) (Kind, error) {
	if len(c.nodes) == 0 || !kindProviderID.MatchString(c.nodes[0].Spec.ProviderID) {
		return Kind{}, fmt.Errorf("context %s is not a kind cluster", c.context)
	}
	first := c.nodes[0]
	name := kindProviderID.FindStringSubmatch(first.Spec.ProviderID)[1]
	local, err := output(command(ctx, "kind", "get", "nodes", "--name="+name))
	if err != nil {
		return Kind{}, fmt.Errorf("cannot load images into kind cluster %s (%w)", name, err)
	}
	if !slices.Contains(strings.Fields(local), first.Metadata.Name) {
		return Kind{}, fmt.Errorf("kind does not find node %s (check DOCKER_HOST and KIND_EXPERIMENTAL_PROVIDER)", first.Metadata.Name)
	}
	return Kind{name: name, arch: first.Status.NodeInfo.Architecture, out: c.config.Out}, nil
}

// Load loads the image of the nodes' architecture, and returns its tag. The tag ends with a part of the image ID,
// because all uncommitted edits share a version, and only a new reference replaces the pods.
func (k Kind) Load(ctx context.Context, images []oci.Image) (string, error) {
	at := slices.IndexFunc(images, func(i oci.Image) bool { return i.Arch == k.arch })
	if at < 0 {
		return "", fmt.Errorf("kind cluster %s has the unsupported architecture %s", k.name, k.arch)
	}
	image := images[at]
	id, err := image.ID()
	if err != nil {
		return "", err
	}
	image.Name += "-" + id.Hex[:12]
	dir, err := os.MkdirTemp("", "aether-install")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "image.tar")
	if err := image.Write(file); err != nil {
		return "", err
	}
	fmt.Fprintf(k.out, "loading %s into kind cluster %s\n", image.Name, k.name)
	_, tag, _ := strings.Cut(image.Name, ":")
	return tag, run(command(ctx, "kind", "load", "image-archive", file, "--name="+k.name))
}
