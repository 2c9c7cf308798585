// Package apiserver runs etcd and a Kubernetes API server on loopback for a test, without nodes,
// controllers or a scheduler. The binaries must be in the cache (make cluster-programs). Both
// processes stop when the test ends or is killed.
package apiserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/controlplane"
	"aether.io/aether/test/cluster/pki"
	"aether.io/aether/test/cluster/supervise"
)

// deadline limits the wait for readiness, which takes about ten seconds on a busy machine.
const deadline = 3 * time.Minute

// Program names to pass to the methods of Group.
const (
	Etcd      = "etcd"
	APIServer = "kube-apiserver"
)

// Server is an API server and its etcd. Use Group to stop, kill, pause or restart either.
type Server struct {
	*supervise.Group
	Config     *rest.Config     // administrator credentials
	Kubeconfig string           // path of the administrator's kubeconfig
	Dir        string           // holds all files, including the audit log and etcd's data
	AuditLog   string           // path of a JSON-lines log of all writes except Leases and Events
	Kubernetes build.Kubernetes // the binaries in use

	url       string
	etcdURL   string
	authority *pki.Authority
	release   func() // releases the reserved ports
}

// Start starts etcd and the API server and waits until they are ready. It fails the test if the
// binaries are missing or the wait times out. A package with several such tests should use a Pool.
func Start(t testing.TB) *Server {
	t.Helper()
	kubernetes, err := find()
	if err != nil {
		t.Fatal(err)
	}
	return start(t, kubernetes)
}

// StartOldest is like Start, with the API server of the oldest supported Kubernetes release. That
// server has no WatchList. The first call installs it with micromamba.
func StartOldest(t testing.TB) *Server {
	t.Helper()
	kubernetes, err := find()
	cache, cacheErr := build.Cache()
	if err := errors.Join(err, cacheErr); err != nil {
		t.Fatal(err)
	}
	if kubernetes, err = kubernetes.WithOldestServer(t.Context(), cache, t.Output()); err != nil {
		t.Fatal(err)
	}
	return start(t, kubernetes)
}

func start(t testing.TB, kubernetes build.Kubernetes) *Server {
	t.Helper()
	s, err := open(t.TempDir(), kubernetes)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close) // runs before the directory is removed
	if err := s.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// Open starts etcd and the API server with their files in dir. It does not wait for readiness.
func Open(dir string) (*Server, error) {
	kubernetes, err := find()
	if err != nil {
		return nil, err
	}
	return open(dir, kubernetes)
}

func open(dir string, kubernetes build.Kubernetes) (*Server, error) {
	authority, err := pki.Open(dir + "/pki")
	if err != nil {
		return nil, err
	}
	ports, release, err := reserve(2)
	if err != nil {
		return nil, err
	}
	s := &Server{Dir: dir, AuditLog: dir + "/audit.log", Kubernetes: kubernetes, authority: authority, release: release}
	if err := s.start(ports); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Server) start(ports []uint16) error {
	plane, err := controlplane.New(controlplane.Config{
		Kubernetes: s.Kubernetes, Dir: s.Dir, Authority: s.authority,
		Address: netip.MustParseAddr("127.0.0.1"), Port: ports[0], EtcdPort: ports[1], SharePorts: true,
		Services: netip.MustParsePrefix("198.19.128.0/18"), SecondaryServices: netip.MustParsePrefix("2001:2:0:3::/112"),
	})
	if err != nil {
		return err
	}
	if s.Config, err = clientcmd.BuildConfigFromFlags("", plane.Admin); err != nil {
		return err
	}
	s.Config.QPS = -1 // disable client-side rate limiting
	s.Kubeconfig, s.url, s.etcdURL = plane.Admin, plane.Server, plane.EtcdURL
	s.Group = supervise.New(s.Dir, slog.New(slog.DiscardHandler), plane.Etcd, plane.APIServer)
	return s.StartAll()
}

// Close stops both processes and leaves the directory in place.
func (s *Server) Close() {
	if s.Group != nil {
		s.StopAll()
	}
	s.release()
}

// As writes a kubeconfig for an administrator with the given user name, so that the user's writes can
// be identified in the audit log.
func (s *Server) As(name string) (file string, err error) {
	file = s.Dir + "/conf/" + name + ".kubeconfig"
	return file, s.authority.Kubeconfig(file, name, s.url, pki.Subject{CommonName: name, Organizations: []string{"system:masters"}})
}

func find() (build.Kubernetes, error) {
	root, err := build.Root(".")
	if err != nil {
		return build.Kubernetes{}, err
	}
	cache, err := build.Cache()
	if err != nil {
		return build.Kubernetes{}, err
	}
	return build.FindKubernetes(root, cache)
}

// Ready waits until /readyz succeeds. On timeout, the error includes the end of both logs.
func (s *Server) Ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()
	client, err := rest.HTTPClientFor(s.Config)
	if err != nil {
		return err
	}
	defer client.CloseIdleConnections()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		err := checkReady(ctx, client, s.Config.Host+"/readyz")
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the API server did not become ready: %w%s", err, s.logs())
		case <-tick.C:
		}
	}
}

func checkReady(ctx context.Context, client *http.Client, url string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", resp.Status, body)
	}
	return nil
}

// logs returns the last lines of both logs.
func (s *Server) logs() string {
	var out strings.Builder
	for _, name := range []string{Etcd, APIServer} {
		text, err := os.ReadFile(s.Log(name))
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		fmt.Fprintf(&out, "\n--- %s (%v)\n%s", name, err, strings.Join(lines[max(0, len(lines)-20):], "\n"))
	}
	return out.String()
}

// Kubectl runs kubectl as the administrator with input on stdin and returns stdout. The error includes
// stderr.
func (s *Server) Kubectl(ctx context.Context, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, s.Kubernetes.Path("kubectl"), append([]string{"--kubeconfig", s.Kubeconfig}, args...)...)
	cmd.Env = append(os.Environ(), supervise.LessGC)
	cmd.Stdin = strings.NewReader(input)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}

// InstallCRDs installs the Gateway API and Aether CRDs of the working tree and waits until they are served.
func (s *Server) InstallCRDs(ctx context.Context) error {
	root, err := build.Root(".")
	if err != nil {
		return err
	}
	if _, err := s.Kubectl(ctx, "", "apply", "--server-side", "-f", root+"/internal/source/crd/gateway-api", "-f", root+"/charts/crds/templates"); err != nil {
		return err
	}
	_, err = s.Kubectl(ctx, "", "wait", "--for=condition=Established", "--timeout=60s", "customresourcedefinition", "--all")
	return err
}

// reserve holds n free loopback ports until release is called. It binds sockets with SO_REUSEPORT but
// does not listen, so the servers can still bind the same ports.
func reserve(n int) (ports []uint16, release func(), err error) {
	var held []int
	release = func() {
		for _, fd := range held {
			_ = unix.Close(fd)
		}
	}
	for range n {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err == nil {
			held = append(held, fd)
			err = errors.Join(
				unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1),
				unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte(net.IPv4(127, 0, 0, 1).To4())}),
			)
		}
		var bound syscall.Sockaddr
		if err == nil {
			bound, err = syscall.Getsockname(fd)
		}
		at, ok := bound.(*syscall.SockaddrInet4)
		if err != nil || !ok {
			release()
			return nil, nil, fmt.Errorf("reserve a port: %w", err)
		}
		ports = append(ports, uint16(at.Port))
	}
	return ports, release, nil
}
