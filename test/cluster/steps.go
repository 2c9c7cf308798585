package cluster

import (
	"bytes"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/node"
	"aether.io/aether/test/cluster/supervise"
)

// waitTimeout limits each wait. A whole cold start takes about a minute on two busy cores.
const waitTimeout = 3 * time.Minute

//go:embed files/dns.yaml
var dnsManifest string

const dnsImage = "aether.test/coredns:1"

func (u *up) apiServer(ctx context.Context) error {
	return await(ctx, func(ctx context.Context) error {
		_, err := u.Kubectl(ctx, "", "get", "--raw=/readyz")
		return err
	})
}

// images imports the pause and DNS images.
func (u *up) images(ctx context.Context) error {
	for _, img := range []image.Image{
		{Name: node.SandboxImage, Entrypoint: []string{"/pause"}, User: "65535:65535", Files: map[string]string{"/pause": u.pause}},
		{Name: dnsImage, Entrypoint: []string{"/coredns"}, Files: map[string]string{"/coredns": u.coreDNS}},
	} {
		if err := u.ImportImage(ctx, img); err != nil {
			return err
		}
	}
	return nil
}

// ImportImage builds an image and imports it into each node that has no image of that name. Pods must use
// imagePullPolicy IfNotPresent.
func (c Cluster) ImportImage(ctx context.Context, img image.Image) error {
	archive := c.path("image-" + rand.Text() + ".tar") // tests import images concurrently
	defer os.Remove(archive)
	made := false
	for _, n := range c.nodes() {
		var have string
		err := await(ctx, func(ctx context.Context) (err error) {
			have, err = c.ctr(ctx, n, nil, "images", "list", "-q")
			return err
		})
		if err != nil {
			return err
		}
		if strings.Contains("\n"+have, "\n"+img.Name+"\n") {
			continue
		}
		if !made {
			if err := img.Write(archive); err != nil {
				return err
			}
			made = true
		}
		if err := c.load(ctx, n, archive); err != nil {
			return err
		}
	}
	return nil
}

// Pin adds a repository@digest reference to an imported image, as a pull by digest would, and returns
// the digest.
func (c Cluster) Pin(ctx context.Context, name string) (digest string, err error) {
	repository, _, _ := strings.Cut(name, ":")
	for _, n := range c.nodes() {
		list, err := c.ctr(ctx, n, nil, "images", "list", "name=="+name)
		if err != nil {
			return "", err
		}
		_, row, _ := strings.Cut(list, "\n") // skip the header
		if fields := strings.Fields(row); len(fields) > 2 && strings.HasPrefix(fields[2], "sha256:") {
			digest = fields[2] // the same on every node
		} else {
			return "", fmt.Errorf("%s has no image %s: %q", n.Name(), name, list)
		}
		if _, err := c.ctr(ctx, n, nil, "images", "tag", "--force", name, repository+"@"+digest); err != nil {
			return "", fmt.Errorf("tag image %s on %s with its digest: %w", name, n.Name(), err)
		}
	}
	return digest, nil
}

// Load imports image archives into all nodes. Pods must use imagePullPolicy IfNotPresent.
func (c Cluster) Load(ctx context.Context, archives ...string) error {
	nodes := c.nodes()
	if len(nodes) == 0 {
		return fmt.Errorf("there is no cluster in %s", c.dir)
	}
	for _, archive := range archives {
		for _, n := range nodes {
			if err := c.load(ctx, n, archive); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c Cluster) load(ctx context.Context, n network.Node, archive string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := c.ctr(ctx, n, f, "images", "import", "-"); err != nil {
		return fmt.Errorf("load %s into %s: %w", archive, n.Name(), err)
	}
	return nil
}

// ctr runs containerd's client on the node.
func (c Cluster) ctr(ctx context.Context, n network.Node, stdin *os.File, args ...string) (string, error) {
	cmd, err := c.Node(n).Exec(ctx, append([]string{"ctr", "--namespace=k8s.io"}, args...)...)
	if err != nil {
		return "", err
	}
	if stdin != nil {
		cmd.Stdin = stdin
	}
	return output(cmd)
}

// Kubectl runs kubectl as the administrator with input on stdin and returns stdout. The error includes
// stderr.
func (c Cluster) Kubectl(ctx context.Context, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.path("kubectl"), append([]string{"--kubeconfig", c.Kubeconfig()}, args...)...)
	// The default cache is keyed by the server's address, which all test clusters share.
	cmd.Env = append(os.Environ(), "KUBECACHEDIR="+c.path("kubectl-cache"), supervise.LessGC)
	cmd.Stdin = strings.NewReader(input)
	return output(cmd)
}

func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}

// dns applies the CoreDNS manifest. It retries because the API server creates the built-in roles and
// PriorityClasses shortly after it becomes ready.
func (u *up) dns(ctx context.Context) error {
	manifest := strings.NewReplacer("IMAGE", dnsImage, "ADDRESS", u.Families[0].DNS.String()).Replace(dnsManifest)
	return await(ctx, func(ctx context.Context) error {
		_, err := u.Kubectl(ctx, manifest, "apply", "--server-side", "--force-conflicts", "-f", "-")
		return err
	})
}

func (u *up) ready(ctx context.Context) error {
	gone := []string{"delete", "--ignore-not-found", "node"}
	for n := network.Node(1); n <= network.MaxNodes; n++ {
		if !slices.Contains(u.wanted(), n) {
			gone = append(gone, n.Name())
		}
	}
	if u.Nodes < network.MaxNodes {
		if _, err := u.Kubectl(ctx, "", gone...); err != nil {
			return err
		}
	}
	timeout := "--timeout=" + waitTimeout.String()
	for _, n := range u.wanted() {
		if err := u.awaitNode(ctx, n); err != nil {
			return err
		}
	}
	if _, err := u.Kubectl(ctx, "", "rollout", "status", "--namespace=kube-system", "deployment/coredns", timeout); err != nil {
		return err
	}
	if u.Beside != "" { // the host routes cluster IPs to the other cluster
		return nil
	}
	// Statuses can be stale after a restart. A DNS lookup through the Service address checks the API
	// server, kube-proxy and pod networking together.
	return await(ctx, func(ctx context.Context) error {
		_, err := resolver(u.Families[0].DNS).LookupNetIP(ctx, "ip", "kubernetes.default.svc.cluster.local.")
		return err
	})
}

// resolver queries the cluster's DNS Service.
func resolver(server netip.Addr) *net.Resolver {
	return &net.Resolver{
		PreferGo: true,
		Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			return (&net.Dialer{}).DialContext(ctx, "udp", netip.AddrPortFrom(server, 53).String())
		},
	}
}

// await polls try until it succeeds. On timeout it returns the last error.
func await(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		err := try(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, context.Cause(ctx))
		case <-tick.C:
		}
	}
}

// state returns diagnostics for a cluster that failed to start.
func (u *up) state() string {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	var out strings.Builder
	for _, n := range u.nodes() {
		programs, err := u.Node(n).Programs(ctx)
		if err != nil {
			fmt.Fprintf(&out, "\n--- %s: %v\n%s", n.Name(), err, tail(u.Node(n).Log("machine"), 15))
			continue
		}
		for _, p := range programs {
			fmt.Fprintf(&out, "\n--- %s on %s: process %d, start %d", p.Name, n.Name(), p.PID, p.Starts)
			if p.PID == 0 || p.Starts > 1 {
				fmt.Fprintf(&out, "\n%s", tail(u.Node(n).Log(p.Name), 15))
			}
		}
	}
	for _, args := range [][]string{
		{"get", "nodes,pods", "--all-namespaces", "--output=wide"},
		{"get", "events", "--all-namespaces", "--field-selector=type=Warning", "--output=custom-columns=OBJECT:.involvedObject.name,MESSAGE:.message"},
	} {
		text, err := u.Kubectl(ctx, "", append(args, "--request-timeout=5s")...)
		if err == nil {
			fmt.Fprintf(&out, "\n--- kubectl %s\n%s", strings.Join(args, " "), text)
		}
	}
	fmt.Fprintf(&out, "\n--- logs: %s", filepath.Join(u.dir, "node-*", "logs"))
	return out.String()
}

// tail returns the last n lines of a file.
func tail(path string, n int) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
