//go:build component && linux

package cni_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/containernetworking/cni/libcni"
	"github.com/containernetworking/cni/pkg/invoke"
	"github.com/containernetworking/cni/pkg/skel"
	"github.com/containernetworking/cni/pkg/types"
	types100 "github.com/containernetworking/cni/pkg/types/100"
	"github.com/containernetworking/cni/pkg/version"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"go.uber.org/goleak"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/test/framework/must"
	testnet "aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
)

// timeoutVariable shortens the ADD timeout of the plugin.
const timeoutVariable = "AETHER_TEST_ADD_TIMEOUT"

// The test binary is also the two plugins that libcni runs.
func TestMain(m *testing.M) {
	switch filepath.Base(os.Args[0]) {
	case cni.Type, cni.DropInType:
		timeout, _ := time.ParseDuration(os.Getenv(timeoutVariable))
		plugin := cni.Plugin{Stdout: os.Stdout, Stderr: os.Stderr, AddTimeout: timeout}
		skel.PluginMainFuncs(plugin.Funcs(context.Background()), version.All, "")
	case "primary":
		skel.PluginMainFuncs(skel.CNIFuncs{Add: addPrimary}, version.All, "")
	default:
		if !slices.Contains(os.Args, "-test.fuzzworker") { // a worker inherits the namespaces
			testnet.Main()
		}
		goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("os/signal.NotifyContext.func1")) // started by -fuzz
	}
}

func addPrimary(args *skel.CmdArgs) error {
	var conf struct{ CNIVersion, Address string }
	if err := json.Unmarshal(args.StdinData, &conf); err != nil {
		return err
	}
	address, err := types.ParseCIDR(conf.Address)
	if err != nil {
		return err
	}
	return types.PrintResult(&types100.Result{
		CNIVersion: types100.ImplementedSpecVersion,
		Interfaces: []*types100.Interface{{Name: args.IfName, Sandbox: args.Netns}},
		IPs:        []*types100.IPConfig{{Interface: new(0), Address: *address}},
		DNS:        types.DNS{Domain: "example"},
	}, conf.CNIVersion)
}

func expectError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Fatalf("got %v, want an error with %q", err, part)
		}
	}
}

// node is a container runtime with one pod in the managed namespace "shop".
type node struct {
	*libcni.CNIConfig
	list   *libcni.NetworkConfigList
	pod    *testnet.Pod
	call   *libcni.RuntimeConf
	store  sandbox.Store
	socket string
	down   error // the agent's answer to a ping
}

func newNode(t *testing.T, cniVersion string) *node {
	t.Helper()
	t.Setenv("GORACE", "atexit_sleep_ms=0") // the plugins would each wait a second before they exit
	dir, err := os.MkdirTemp("", "cni")     //nolint:usetesting // t.TempDir can be too long for a socket
	must.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	self, err := os.Executable()
	must.NoError(t, errors.Join(err, os.Symlink(self, filepath.Join(dir, cni.Type)), os.Symlink(self, filepath.Join(dir, "primary"))))

	n := &node{pod: testnet.New(t, t.TempDir()), store: sandbox.Store{Dir: filepath.Join(dir, "registry")}, socket: filepath.Join(dir, "cni.sock")}
	n.CNIConfig = libcni.NewCNIConfigWithCacheDir([]string{dir}, dir, &invoke.DefaultExec{RawExec: &invoke.RawExec{Stderr: t.Output()}})
	entry, err := json.Marshal(cni.Entry{Type: cni.Type, Release: "r", Socket: n.socket, RegistryDir: n.store.Dir})
	must.NoError(t, err)
	n.list, err = libcni.NetworkConfFromBytes(fmt.Appendf(nil,
		`{"cniVersion":%q,"name":"pods","plugins":[{"type":"primary","address":"%s/16"},%s]}`, cniVersion, n.pod.IP, entry))
	must.NoError(t, errors.Join(err, n.store.SetManaged([]string{"shop"})))
	n.call = &libcni.RuntimeConf{ContainerID: "abc", NetNS: n.pod.Path, IfName: "eth0", Args: [][2]string{
		{"K8S_POD_NAMESPACE", "shop"}, {"K8S_POD_NAME", "api"}, {"K8S_POD_UID", "u1"}, {"IgnoreUnknown", "1"},
	}}
	return n
}

func (n *node) sandbox() sandbox.Sandbox {
	return sandbox.Sandbox{
		ID: "abc", NetNS: n.pod.Namespace, Pod: sandbox.Pod{Namespace: "shop", Name: "api", UID: "u1"},
		IPs: []netip.Addr{n.pod.IP}, Phase: sandbox.Joining,
	}
}

func (n *node) add(ctx context.Context) error {
	_, err := n.AddNetworkList(ctx, n.list, n.call)
	return err
}

// agent records calls and answers them with reply.
type agent struct {
	reply func(context.Context) error
	stop  func()

	mu    sync.Mutex
	calls []string
	added sandbox.Sandbox
}

func (a *agent) record(ctx context.Context, call string) error {
	a.mu.Lock()
	a.calls = append(a.calls, call)
	a.mu.Unlock()
	if a.reply == nil {
		return nil
	}
	return a.reply(ctx)
}

func (a *agent) Add(ctx context.Context, s sandbox.Sandbox) error {
	a.mu.Lock()
	a.added = s
	a.mu.Unlock()
	return a.record(ctx, "ADD "+s.ID)
}

func (a *agent) Check(ctx context.Context, id string) error  { return a.record(ctx, "CHECK "+id) }
func (a *agent) Delete(ctx context.Context, id string) error { return a.record(ctx, "DEL "+id) }

// expect stops the agent and checks its calls.
func (a *agent) expect(t *testing.T, want ...string) {
	t.Helper()
	a.stop()
	if !slices.Equal(a.calls, want) {
		t.Errorf("the agent received %q, want %q", a.calls, want)
	}
}

func (n *node) startAgent(t *testing.T, reply func(context.Context) error) *agent {
	t.Helper()
	a := &agent{reply: reply}
	server, err := cni.NewServer(cni.ServerConfig{Handler: a, Socket: n.socket, NetNSDir: filepath.Dir(n.pod.Path), Down: func() error { return n.down }})
	must.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- server.Run(ctx) }()
	select {
	case <-server.Listening():
	case err := <-done:
		t.Fatal(err)
	}
	a.stop = sync.OnceFunc(func() {
		cancel()
		must.NoError(t, <-done)
	})
	t.Cleanup(a.stop)
	return a
}

// listenSilently stands in for an agent that is stuck.
func (n *node) listenSilently(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("unix", n.socket)
	must.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

func TestAddEnrollsThePodInEveryVersion(t *testing.T) {
	for _, v := range version.All.SupportedVersions() {
		t.Run(v, func(t *testing.T) {
			n := newNode(t, v)
			a := n.startAgent(t, nil)
			_, err := n.ValidateNetworkList(t.Context(), n.list)
			must.NoError(t, err)
			got, err := n.AddNetworkList(t.Context(), n.list, n.call)
			must.NoError(t, errors.Join(err, n.store.Put(n.sandbox()), n.DelNetworkList(t.Context(), n.list, n.call)))
			a.expect(t, "ADD abc", "DEL abc")
			if diff := cmp.Diff(n.sandbox(), a.added, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
				t.Errorf("sandbox (-want +got):\n%s", diff)
			}

			n.list.Plugins = n.list.Plugins[:1]
			want, err := n.AddNetworkList(t.Context(), n.list, n.call)
			must.NoError(t, err)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the plugin changed the result (-want +got):\n%s", diff)
			}
		})
	}
}

func TestUnmanagedNamespacesNeedNoAgent(t *testing.T) {
	for name, change := range map[string]func(*node) error{
		"other namespace": func(n *node) error { n.call.Args[0][1] = "kube-system"; return nil },
		"not Kubernetes":  func(n *node) error { n.call.Args = nil; return nil },
		"no list":         func(n *node) error { return os.RemoveAll(n.store.Dir) },
		"unreadable list": func(n *node) error {
			return errors.Join(os.RemoveAll(n.store.Dir), os.WriteFile(n.store.Dir, nil, 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, "1.1.0")
			must.NoError(t, change(n))
			lifecycle := func() {
				must.NoError(t, errors.Join(n.GetStatusNetworkList(t.Context(), n.list), n.add(t.Context()), n.CheckNetworkList(t.Context(), n.list, n.call),
					n.DelNetworkList(t.Context(), n.list, n.call), n.GCNetworkList(t.Context(), n.list, nil)))
			}
			lifecycle()
			a := n.startAgent(t, nil)
			lifecycle()
			a.expect(t)
		})
	}
}

func TestAddFailsWithTheCause(t *testing.T) {
	for want, prepare := range map[string]func(*testing.T, *node){
		"aether-agent is not running": func(*testing.T, *node) {},
		"aether-agent did not answer": func(t *testing.T, n *node) { n.listenSilently(t) },
		"the SVID has not arrived": func(t *testing.T, n *node) {
			n.startAgent(t, func(ctx context.Context) error {
				<-ctx.Done()
				return errors.New("the SVID has not arrived")
			})
		},
		"K8S_POD_UID": func(_ *testing.T, n *node) { n.call.Args = n.call.Args[:2] },
		"HostToContainer": func(t *testing.T, n *node) {
			t.Setenv(timeoutVariable, "1h") // a permanent failure is not retried
			n.startAgent(t, nil)
			n.call.NetNS = testnet.New(t, t.TempDir()).Path
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Setenv(timeoutVariable, "300ms")
			n := newNode(t, "1.0.0")
			prepare(t, n)
			expectError(t, n.add(t.Context()), "pod shop/api cannot join", want)
		})
	}
}

// addWhileAgentCrashes starts an ADD, and returns when its first attempt has failed.
func (n *node) addWhileAgentCrashes(t *testing.T) <-chan error {
	t.Helper()
	l := n.listenSilently(t)
	l.(*net.UnixListener).SetUnlinkOnClose(false)
	result := make(chan error, 1)
	go func() { result <- n.add(t.Context()) }()
	conn, err := l.Accept()
	must.NoError(t, err)
	must.NoError(t, errors.Join(l.Close(), conn.Close()))
	return result
}

func TestAddWaitsForTheAgent(t *testing.T) {
	n := newNode(t, "1.0.0")
	result := n.addWhileAgentCrashes(t)
	replies := make(chan error, 2)
	replies <- errors.New("not yet")
	replies <- nil
	a := n.startAgent(t, func(context.Context) error { return <-replies })
	must.NoError(t, <-result)
	a.expect(t, "ADD abc", "ADD abc")
}

func TestAddDoesNotWaitForAnAgentThatIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*testing.T, *node)
		want    string
	}{
		"after a reboot": {func(*testing.T, *node) {}, "aether-agent is not running"},
		"stopped":        {func(t *testing.T, n *node) { n.stopAgentAt(t, time.Now().Add(-time.Hour)) }, "aether-agent is not running"},
		"without Envoy": {func(t *testing.T, n *node) {
			n.down = errors.New("no Envoy")
			n.startAgent(t, func(ctx context.Context) error {
				<-ctx.Done()
				return ctx.Err()
			})
			must.NoError(t, os.Chtimes(filepath.Dir(n.socket), time.Time{}, time.Now().Add(-time.Hour)))
		}, "no Envoy"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(timeoutVariable, "1h")
			n := newNode(t, "1.0.0")
			c.prepare(t, n)
			expectError(t, n.add(t.Context()), "pod shop/api cannot join", c.want)
		})
	}
}

// stopAgentAt leaves the files of an agent that stopped at the given time.
func (n *node) stopAgentAt(t *testing.T, at time.Time) {
	t.Helper()
	n.startAgent(t, nil).stop()
	must.NoError(t, os.Chtimes(filepath.Dir(n.socket), at, at))
}

// longSilence exceeds the time that ADD waits for an agent that is down.
const longSilence = 4 * time.Second

func TestAddWaitsForALiveAgent(t *testing.T) {
	n := newNode(t, "1.0.0")
	a := n.startAgent(t, func(ctx context.Context) error {
		select {
		case <-time.After(longSilence):
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	must.NoError(t, n.add(t.Context()))
	a.expect(t, "ADD abc")
}

func TestAddWaitsForASlowAgent(t *testing.T) {
	n := newNode(t, "1.0.0")
	l := n.listenSilently(t)
	result := make(chan error, 1)
	go func() { result <- n.add(t.Context()) }()
	select {
	case err := <-result:
		t.Fatalf("ADD returned %v while the agent's socket accepted connections", err)
	case <-time.After(longSilence):
	}
	conn := must.Get(l.Accept())(t) // the request precedes the first ping
	defer conn.Close()
	must.Get(conn.Write([]byte(`{"ok":true}`)))(t)
	must.NoError(t, <-result)
}

func TestSlowAnswersExtendAddUpToALimit(t *testing.T) {
	t.Setenv(timeoutVariable, "1s")
	n := newNode(t, "1.0.0")
	l := n.listenSilently(t)
	go func() { // returns when l is closed
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go answerSlowly(conn)
		}
	}()
	err := n.add(t.Context())
	expectError(t, err, "pod shop/api cannot join", "gave up after")
	if strings.Contains(err.Error(), "gave up after 1s") {
		t.Errorf("ADD did not wait longer for a slow agent: %v", err)
	}
}

// answerSlowly stands in for an agent that is short of CPU. It passes a ping late, and never finishes an ADD.
func answerSlowly(conn net.Conn) {
	defer conn.Close()
	var req struct{ Command string }
	_ = json.NewDecoder(conn).Decode(&req)
	<-time.After(300 * time.Millisecond)
	_, _ = fmt.Fprintf(conn, `{"ok":%t}`, req.Command == "PING")
}

func TestAddGivesUpOnAStuckAgent(t *testing.T) {
	t.Setenv(timeoutVariable, "300ms")
	n := newNode(t, "1.0.0")
	n.listenSilently(t)
	expectError(t, n.add(t.Context()), "pod shop/api cannot join", "aether-agent did not answer")
}

func TestAddWaitsForARestartingAgent(t *testing.T) {
	n := newNode(t, "1.0.0")
	n.stopAgentAt(t, time.Now().Add(time.Hour)) // stays recent however slowly the test runs
	result := make(chan error, 1)
	go func() { result <- n.add(t.Context()) }()
	select {
	case err := <-result:
		t.Fatalf("ADD returned %v during the restart", err)
	case <-time.After(longSilence):
	}
	a := n.startAgent(t, nil)
	must.NoError(t, <-result)
	a.expect(t, "ADD abc")
}

func TestDropInEnrollsThePodOnce(t *testing.T) {
	for name, c := range map[string]struct {
		inline bool
		stored sandbox.Phase
		want   []string
	}{
		"alone":                     {false, sandbox.Enrolled, []string{"ADD abc"}},
		"after the entry":           {true, sandbox.Enrolled, []string{"ADD abc"}},
		"enrollment not yet stored": {true, sandbox.Joining, []string{"ADD abc", "ADD abc"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, "1.0.0")
			dropIn, err := libcni.NetworkPluginConfFromBytes([]byte(strings.Replace(string(n.list.Plugins[1].Bytes), cni.Type, cni.DropInType, 1)))
			must.NoError(t, errors.Join(err, os.Symlink(cni.Type, filepath.Join(n.Path[0], cni.DropInType))))
			if !c.inline {
				n.list.Plugins = n.list.Plugins[:1]
			}
			n.list.Plugins = append(n.list.Plugins, dropIn)
			s := n.sandbox()
			s.Phase = c.stored
			a := n.startAgent(t, func(context.Context) error { return n.store.Put(s) })
			must.NoError(t, n.add(t.Context()))
			a.expect(t, c.want...)

			// After a cleanup that left the drop-in file, pods start and stop without an agent.
			must.NoError(t, errors.Join(n.store.Clear(), n.add(t.Context()), n.DelNetworkList(t.Context(), n.list, n.call)))
		})
	}
}

func TestWaitingPodStartsWhenItsNamespaceLeaves(t *testing.T) {
	n := newNode(t, "1.0.0")
	result := n.addWhileAgentCrashes(t)
	must.NoError(t, n.store.SetManaged(nil))
	must.NoError(t, <-result)
}

func TestHandlerIsCanceledWhenThePluginIsKilled(t *testing.T) {
	n := newNode(t, "1.0.0")
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	ended := make(chan error, 1)
	n.startAgent(t, func(ctx context.Context) error {
		kill()
		<-ctx.Done()
		ended <- ctx.Err()
		return ctx.Err()
	})
	expectError(t, n.add(ctx), "killed")
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the call ended with %v, want a cancellation", err)
	}
}

func TestDeleteNeverFails(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T, *node){
		"agent down":  func(*testing.T, *node) {},
		"agent stuck": func(t *testing.T, n *node) { n.listenSilently(t) },
		"agent fails": func(t *testing.T, n *node) { n.startAgent(t, func(context.Context) error { return io.EOF }) },
		"bad entry":   func(_ *testing.T, n *node) { n.list.Plugins[1].Bytes = []byte(`{"type":"aether-cni","socket":1}`) },
		"no netns":    func(_ *testing.T, n *node) { n.call.NetNS, n.call.Args = "", nil },
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, "1.0.0")
			must.NoError(t, n.store.Put(n.sandbox()))
			prepare(t, n)
			must.NoError(t, n.DelNetworkList(t.Context(), n.list, n.call))
		})
	}
}

func TestDeleteFindsADiscoveredSandbox(t *testing.T) {
	n := newNode(t, "1.0.0")
	a := n.startAgent(t, nil)
	s := n.sandbox()
	s.ID = sandbox.DiscoveredID(n.pod.Path)
	must.NoError(t, errors.Join(n.store.Put(s), n.store.SetManaged(nil), n.DelNetworkList(t.Context(), n.list, n.call)))
	a.expect(t, "DEL "+s.ID)
}

func TestCheckFailsOnlyForAReportedFault(t *testing.T) {
	n := newNode(t, "1.0.0")
	must.NoError(t, n.store.Put(n.sandbox()))
	check := func() error { return n.CheckNetworkList(t.Context(), n.list, n.call) }
	must.NoError(t, check())
	a := n.startAgent(t, nil)
	must.NoError(t, check())
	a.expect(t, "CHECK abc")
	n.startAgent(t, func(context.Context) error { return errors.New("the rules are missing") })
	expectError(t, check(), "shop/api", "the rules are missing")
}

func TestGCReleasesOnlyUnlistedSandboxesThatAreGone(t *testing.T) {
	n := newNode(t, "1.1.0")
	a := n.startAgent(t, nil)
	gone := netns.Namespace{Path: n.pod.Path + "-gone", Inode: 1}
	for id, namespace := range map[string]netns.Namespace{"listed": gone, "running": n.pod.Namespace, "stale": gone} {
		s := n.sandbox()
		s.ID, s.NetNS = id, namespace
		must.NoError(t, n.store.Put(s))
	}
	must.NoError(t, n.GCNetworkList(t.Context(), n.list, &libcni.GCArgs{ValidAttachments: []types.GCAttachment{{ContainerID: "listed", IfName: "eth0"}}}))
	a.expect(t, "DEL stale")
}

func TestSocketIsPrivateAndExclusive(t *testing.T) {
	n := newNode(t, "1.0.0")
	a := n.startAgent(t, nil)
	second, err := cni.NewServer(cni.ServerConfig{Handler: a, Socket: n.socket})
	must.NoError(t, err)
	expectError(t, second.Run(t.Context()), "another aether-agent")
	expectError(t, cni.RemoveSocket(n.socket), "another aether-agent")
	if info, err := os.Stat(n.socket); err != nil || info.Mode() != os.ModeSocket|0o600 {
		t.Errorf("the socket is %v, %v, want mode 0600", info, err)
	}
}

func TestServerRejectsInvalidRequests(t *testing.T) {
	n := newNode(t, "1.0.0")
	a := n.startAgent(t, nil)
	for request, want := range map[string]string{
		`not JSON`:                      "invalid request",
		`{"command":"LATER"}`:           "does not know the command",
		`{"command":"ADD","id":"../a"}`: "must be 1 to 200 letters",
		fmt.Sprintf(`{"command":"ADD","id":"a","netns":{"path":%q,"inode":1},"pod":{"namespace":"n","name":"n","uid":"u"}}`, n.pod.Path): "instead of 1",
	} {
		conn, err := net.Dial("unix", n.socket)
		must.NoError(t, err)
		_, err = io.WriteString(conn, request)
		must.NoError(t, err)
		if got, _ := io.ReadAll(conn); !strings.Contains(string(got), want) || !strings.Contains(string(got), `"permanent":true`) {
			t.Errorf("%s: got %s, want a permanent error with %q", request, got, want)
		}
		conn.Close()
	}
	a.expect(t)
}

// The runtime starts the plugin for every pod, so it must stay small.
func TestPluginLinksNoLargeLibraries(t *testing.T) {
	programs.Track(t, ".")
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "aether.io/aether/cmd/aether-cni").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "containernetworking") {
		t.Fatalf("go list: %v: %s", err, out)
	}
	for _, library := range []string{"k8s.io/", "google.golang.org/", "envoyproxy", "net/http"} {
		if strings.Contains(string(out), library) {
			t.Errorf("aether-cni links %s", library)
		}
	}
}
