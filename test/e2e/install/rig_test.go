//go:build cluster

package install_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

// rig is a cluster without Aether's images or any CRD, an empty registry, and a copy of the source tree.
type rig struct {
	*pods.Rig
	tree     string
	registry string // host:port
	ca       string // file with the registry's CA certificate
}

func newRig(t *testing.T) *rig {
	t.Helper()
	root := must.Get(build.Root("."))(t)
	config := cluster.Config{Root: root, Dir: must.Get(cluster.NewDir(root))(t), Nodes: 1, Out: t.Output()}
	c := must.Get(cluster.In(config.Dir))(t)
	helm := must.Get(build.Helm(root).Find(must.Get(build.Cache())(t)))(t)
	r := &rig{Rig: pods.In(t, release.Release{Config: release.Config{Cluster: c, Helm: helm}}, "default"), tree: t.TempDir()}
	for _, name := range []string{"Makefile", "LICENSE", "go.mod", "go.sum", "api", "charts", "cmd", "internal", "tools"} {
		must.NoError(t, exec.CommandContext(t.Context(), "cp", "-R", filepath.Join(root, name), r.tree).Run())
	}

	ca := keypair.Authority(t, "registry", nil)
	r.ca = write(t, c.Node(1).Overlay("/etc/ssl/certs"), "test-registry.pem", string(ca.CertPEM()))
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(r.State(ctx))
		}
		must.NoError(t, c.Down(ctx))
	})
	must.NoError(t, cluster.Up(t.Context(), config))
	// The stand-ins do not replace an image that the node already has.
	must.NoError(t, c.ImportImage(t.Context(), fixture.StrictEnvoyImage(t, release.EnvoyImage, programs.Envoy(t))))
	must.NoError(t, release.LoadStandIns(t.Context(), c, programs.Envoy(t), must.Get(build.Tool(root, "probe"))(t)))
	r.registry = startRegistry(t, ca)
	return r
}

const registryConfig = `
version: 0.1
log: {level: error, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: %q}}
http: {addr: %q, tls: {certificate: %q, key: %q}}
`

// startRegistry starts a registry on the cluster's bridge, and returns its address.
func startRegistry(t *testing.T, ca *keypair.Pair) string {
	t.Helper()
	dir, address := t.TempDir(), net.JoinHostPort(network.IPv4.Host.String(), strconv.Itoa(freeport.One(t)))
	pair := keypair.New(t, &x509.Certificate{IPAddresses: []net.IP{network.IPv4.Host.AsSlice()}}, ca)
	cert := write(t, dir, "tls.crt", string(pair.CertPEM()))
	key := write(t, dir, "tls.key", string(pair.KeyPEM(t)))
	config := write(t, dir, "config.yaml", fmt.Sprintf(registryConfig, dir, address, cert, key))
	programs.Start(t, exec.Command(must.Get(build.Registry(t.Context(), t.Output()))(t), "serve", config))
	wait.For(t, "the registry listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return address
}

// makeInstall runs "make install" with the given Helm, and with VALUES unless values is empty.
func (r *rig) makeInstall(helm, values string) (string, error) {
	r.Helper()
	home, file := r.TempDir(), ""
	write(r, home, "config.json", "{}")
	if values != "" {
		file = write(r, home, "my values.yaml", values)
	}
	cmd := exec.CommandContext(r.Context(), "make", "-C", r.tree, "install", "REGISTRY="+r.registry+"/team", "VALUES="+file)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "KUBECONFIG="+r.Cluster.Kubeconfig(), "SSL_CERT_FILE="+r.ca,
		"DOCKER_CONFIG="+home, "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "KUBECACHEDIR="+home,
		"PATH="+filepath.Dir(helm)+":"+filepath.Dir(r.Cluster.Kubeconfig())+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	r.Logf("make install:\n%s", out)
	return string(out), err
}

// edit replaces the first occurrence of a text in a file of the source tree.
func (r *rig) edit(name, from, to string) {
	r.Helper()
	text := string(must.Get(os.ReadFile(filepath.Join(r.tree, name)))(r))
	if !strings.Contains(text, from) {
		r.Fatalf("%s does not contain %q", name, from)
	}
	write(r, r.tree, name, strings.Replace(text, from, to, 1))
}

// write returns the path of the file.
func write(t testing.TB, dir, name, text string) string {
	t.Helper()
	must.NoError(t, os.MkdirAll(dir, 0o755))
	must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	return filepath.Join(dir, name)
}
