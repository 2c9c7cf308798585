//go:build cluster

package upgrade_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/compat/fixture"
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

const backend = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers: [{name: echo, image: "` + release.ProbeImage + `", args: [echo, "8080"]}]
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: shop}, ports: [{port: 80, targetPort: 8080}]}
`

// testCluster is a cluster on which either revision can be installed.
type testCluster struct {
	t                 *testing.T
	released, current release.Release
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCluster(t *testing.T, families ...network.Family) testCluster {
	t.Helper()
	root, err := build.Root(".")
	check(t, err)
	cache, err := build.Cache()
	check(t, err)
	helm, err := build.Helm(root).Find(cache)
	check(t, err)
	probe, err := build.Tool(root, "probe")
	check(t, err)
	releasedRoot, err := build.Revision(t.Context(), root, build.FirstRelease().Version, t.Output())
	check(t, err)

	config := cluster.Config{Root: root, Dir: filepath.Join(t.TempDir(), "c"), Nodes: 1, Families: families, Out: t.Output()}
	c, err := cluster.In(config.Dir)
	check(t, err)
	current, err := release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm,
		Envoy: os.Getenv("AETHER_ENVOY"), Out: t.Output(),
	})
	check(t, err)
	released := current
	released.Root, released.Programs = releasedRoot, filepath.Join(releasedRoot, "bin")

	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(current.State(ctx))
		}
		check(t, c.Down(ctx))
	})
	check(t, cluster.Up(t.Context(), config))
	// Installing a release does not replace an image that the node already has.
	check(t, c.ImportImage(t.Context(), strictEnvoyImage(t, current.Envoy)))
	return testCluster{t: t, released: released, current: current}
}

// strictEnvoyImage returns an image that runs fixture.StrictEnvoy under the official image's name.
func strictEnvoyImage(t *testing.T, envoy string) image.Image {
	t.Helper()
	files := map[string]string{"/bin/sh": "/bin/sh", "/opt/envoy": envoy, "/usr/local/bin/envoy": fixture.StrictEnvoy(t, "/opt/envoy")}
	for _, program := range []string{"/bin/sh", envoy} {
		libraries, err := image.Libraries(program)
		check(t, err)
		maps.Copy(files, libraries)
	}
	return image.Image{Name: release.EnvoyImage, Files: files}
}

func (c testCluster) install(r release.Release) {
	c.t.Helper()
	check(c.t, r.Up(c.t.Context()))
}

func (c testCluster) kubectl(args ...string) string {
	c.t.Helper()
	out, err := c.current.Cluster.Kubectl(c.t.Context(), "", args...)
	check(c.t, err)
	return strings.TrimSpace(out)
}

func (c testCluster) apply(namespace, manifest string) {
	c.t.Helper()
	_, err := c.current.Cluster.Kubectl(c.t.Context(), manifest, "apply", "--server-side", "--namespace="+namespace, "-f", "-")
	check(c.t, err)
}

// awaitOutput waits until the output of a kubectl command contains text.
func (c testCluster) awaitOutput(text string, args ...string) {
	c.t.Helper()
	fixture.Await(c.t, func() error {
		out, err := c.current.Cluster.Kubectl(c.t.Context(), "", args...)
		if err == nil && !strings.Contains(out, text) {
			return fmt.Errorf("kubectl %s printed %q, want it to contain %q", strings.Join(args, " "), out, text)
		}
		return err
	})
}
