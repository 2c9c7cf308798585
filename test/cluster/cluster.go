// Package cluster runs a Kubernetes cluster on the local host for tests. It has one or more containerd
// nodes, pod networking, DNS and all Service types. It needs root. After Down, only the installed
// Debian packages and the cache remain.
//
// Each node is a machine.Machine. The first also runs the control plane and the load balancer
// controller. The cluster's directory contains:
//
//	kubeconfig   administrator credentials
//	kubectl      link to the binary
//	profile      the name of the Profile
//	pki/         certificates
//	control/     etcd's data, the audit log
//	node-N/      the node's files, including logs/
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/controlplane"
	"aether.io/aether/test/cluster/machine"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/node"
	"aether.io/aether/test/cluster/pki"
	"aether.io/aether/test/cluster/supervise"
)

const (
	apiPort  = 6443
	etcdPort = 2379
)

// Config configures Up.
type Config struct {
	Root  string    // repository root
	Dir   string    // cluster directory
	Nodes int       // 1 to network.MaxNodes
	Out   io.Writer // receives progress messages
	// Families are the cluster's IP families, primary first. The default is IPv4 only. They cannot
	// change while the cluster exists.
	Families []network.Family
	// KubeletSync is the interval at which kubelets refresh mounted ConfigMaps and Secrets. The default is
	// one minute.
	KubeletSync time.Duration
	// Beside is the directory of a running cluster whose network this one joins, so that the pods of
	// both reach each other. This cluster then has the one node SecondNode, and must be removed first.
	// Its cluster IPs and LoadBalancer addresses are not reachable from the host.
	Beside string
	// Profile cannot change while the cluster exists.
	Profile Profile
}

// SecondNode is the only node of a cluster that runs beside another. Its number selects its pod CIDR.
const SecondNode network.Node = network.MaxNodes

// wanted returns the nodes to run. The first runs the control plane.
func (c Config) wanted() (out []network.Node) {
	if c.Beside != "" {
		return []network.Node{SecondNode}
	}
	for n := range c.Nodes {
		out = append(out, network.Node(n+1))
	}
	return out
}

// Cluster identifies a cluster by its directory.
type Cluster struct{ dir string }

// In returns the cluster in dir, which need not be running.
func In(dir string) (Cluster, error) {
	abs, err := filepath.Abs(dir)
	return Cluster{abs}, err
}

// DefaultDir returns the directory of the cluster that "make cluster-up" starts in the repository at root.
// AETHER_CLUSTER overrides it with an absolute path.
func DefaultDir(root string) string {
	return cmp.Or(os.Getenv("AETHER_CLUSTER"), filepath.Join(root, ".build/cluster"))
}

// NewDir creates the directory for a test's own cluster in the repository at root. [Cluster.Down] deletes it. If the
// test is interrupted, its cluster keeps running and owns the network until "make clusters-down" finds it there.
func NewDir(root string) (string, error) {
	parent := filepath.Join(root, ".build")
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", err
	}
	return os.MkdirTemp(parent, "*-cluster")
}

func (c Cluster) path(name string) string { return filepath.Join(c.dir, name) }

// Kubeconfig returns the path of the administrator's kubeconfig.
func (c Cluster) Kubeconfig() string { return c.path("kubeconfig") }

// AuditLog returns the path of the API server's audit log.
func (c Cluster) AuditLog() string { return c.path("control/audit.log") }

// Node returns the machine of node n. The first node also runs the control plane programs, under their
// usual names.
func (c Cluster) Node(n network.Node) machine.Machine { return machine.In(c.path(n.Name())) }

// nodes returns the nodes that have a directory.
func (c Cluster) nodes() (out []network.Node) {
	for n := network.Node(1); n <= network.MaxNodes; n++ {
		if _, err := os.Stat(c.path(n.Name())); err == nil {
			out = append(out, n)
		}
	}
	return out
}

// Up creates the cluster, or its missing parts, and waits until the nodes and DNS are ready. It does
// not restart nodes that are up to date. Errors include diagnostics. The calling program must call
// Main first.
func Up(ctx context.Context, config Config) error {
	c, err := In(config.Dir)
	if err != nil {
		return err
	}
	if config.Nodes < 1 || config.Nodes > network.MaxNodes {
		return fmt.Errorf("%d nodes: want 1 to %d", config.Nodes, network.MaxNodes)
	}
	if config.Beside != "" && config.Nodes != 1 {
		return fmt.Errorf("%d nodes: a cluster beside another has 1", config.Nodes)
	}
	if len(config.Families) == 0 {
		config.Families = []network.Family{network.IPv4}
	}
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	defer unlock()
	u := &up{Config: config, Cluster: c}
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"check the profile", u.recordProfile},
		{"install Debian packages", u.install},
		{"load kernel modules", u.loadModules},
		{"build programs", u.build},
		{"create the network", u.network},
		{"start machines", u.machines},
		{"wait for the API server", u.apiServer},
		{"import images", u.images},
		{"start DNS", u.dns},
		{"wait for nodes and DNS", u.ready},
	} {
		began := time.Now()
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("%s: %w%s", step.name, err, u.state())
		}
		if took := time.Since(began); took > time.Second {
			fmt.Fprintf(u.Out, "%s: %.1f s\n", step.name, took.Seconds())
		}
	}
	return nil
}

// up holds the state of one call to Up.
type up struct {
	Config
	Cluster
	kubernetes     build.Kubernetes
	coreDNS, pause string           // paths of binaries
	production     *node.Production // nil in the default profile
}

func (u *up) build(ctx context.Context) error {
	cache, err := build.Cache()
	if err != nil {
		return err
	}
	if u.kubernetes, err = build.MakeKubernetes(ctx, u.Root, cache, u.Out); err != nil {
		return err
	}
	if u.coreDNS, err = build.CoreDNS(u.Root).Make(ctx, cache, u.Out); err != nil {
		return err
	}
	if u.Config.Profile == Production {
		u.production = &node.Production{}
		if u.production.Production, err = build.MakeProduction(ctx, u.Root, cache, u.Out); err != nil {
			return err
		}
		if u.production.RoutedPlugin, err = build.Tool(u.Root, "routed"); err != nil {
			return err
		}
	}
	u.pause, err = build.Tool(u.Root, "pause")
	return err
}

// network creates the bridge, first removing one that a stopped cluster left behind.
func (u *up) network(ctx context.Context) error {
	owner, err := network.Owner(ctx)
	if err != nil {
		return err
	}
	if u.Beside != "" {
		other, err := In(u.Beside)
		if err == nil && (owner != other.dir || slices.Contains(other.nodes(), SecondNode)) {
			err = fmt.Errorf("%s must hold a running cluster with fewer than %d nodes", u.Beside, SecondNode)
		}
		return err
	}
	if owner != "" && owner != u.dir && !(Cluster{owner}).running() {
		if err := network.Remove(ctx, owner); err != nil {
			return err
		}
	}
	return network.Create(ctx, u.dir, u.Families...)
}

// running reports whether any node is running.
func (c Cluster) running() bool {
	for _, n := range c.nodes() {
		if p, err := c.Node(n).Process(); err != nil || p.PID != 0 {
			return true
		}
	}
	return false
}

func (u *up) machines(ctx context.Context) error {
	authority, err := pki.Open(u.path("pki"))
	if err != nil {
		return err
	}
	config := controlplane.Config{
		Kubernetes: u.kubernetes, Dir: u.path("control"), Authority: authority,
		Address: u.Families[0].NodeAddress(u.wanted()[0]), Port: apiPort, EtcdPort: etcdPort, Services: u.Families[0].Services, Nodes: true,
	}
	if len(u.Families) > 1 {
		config.SecondaryServices = u.Families[1].Services
	}
	plane, err := controlplane.New(config)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	for _, n := range u.nodes() {
		if !slices.Contains(u.wanted(), n) {
			if err := u.Node(n).Remove(ctx); err != nil {
				return err
			}
		}
	}
	for i, n := range u.wanted() {
		spec := machine.Spec{Name: n.Name()}
		if i == 0 {
			lb := supervise.Command{Name: balancerName, Args: []string{self, balancerName, plane.Admin}}
			spec.Commands = []supervise.Command{plane.Etcd, plane.APIServer, plane.ControllerManager, plane.Scheduler, lb}
		}
		err := node.Config{
			Machine: u.Node(n), Kubernetes: u.kubernetes, Authority: authority, Server: plane.Server,
			Node: n, Families: u.Families, KubeletSync: u.KubeletSync, Production: u.production,
		}.Configure(&spec)
		if err != nil {
			return err
		}
		if err := u.Node(n).Start(ctx, spec, u.Config.Profile.attach(ctx, n, u.Families...)); err != nil {
			return err
		}
	}
	return u.publish(plane.Admin)
}

// publish puts the kubeconfig and kubectl in the cluster's directory.
func (u *up) publish(admin string) error {
	text, err := os.ReadFile(admin)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(u.Kubeconfig(), text, 0o600); err != nil {
		return err
	}
	return u.LinkProgram("kubectl", u.kubernetes.Path("kubectl"))
}

// LinkProgram links a program into the cluster's directory, which users add to their PATH.
func (c Cluster) LinkProgram(name, program string) error {
	link := c.path(name)
	if now, err := os.Readlink(link); err == nil && now == program {
		return nil
	}
	return errors.Join(os.RemoveAll(link), os.Symlink(program, link))
}

// Down removes the cluster and its files. It succeeds if the cluster does not exist.
func (c Cluster) Down(ctx context.Context) error {
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	defer unlock()
	for _, n := range c.nodes() {
		if err := c.Node(n).Remove(ctx); err != nil {
			return err
		}
	}
	if err := network.Remove(ctx, c.dir); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(c.dir), os.Remove(c.dir+".lock"))
}

// lock serializes Up and Down. The lock file is next to the cluster's directory because Down removes
// the directory.
func (c Cluster) lock() (unlock func(), err error) {
	if err := os.MkdirAll(c.dir, 0o755); err != nil {
		return nil, err
	}
	for {
		f, err := os.OpenFile(c.dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			return nil, err
		}
		if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
			return nil, errors.Join(fmt.Errorf("lock the cluster: %w", err), f.Close())
		}
		// Down may have removed the file during the wait. In that case, lock the new file.
		held, err := f.Stat()
		if now, statErr := os.Stat(c.dir + ".lock"); err == nil && statErr == nil && os.SameFile(held, now) {
			return func() { _ = f.Close() }, nil
		}
		_ = f.Close()
	}
}
