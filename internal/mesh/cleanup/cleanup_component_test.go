//go:build component && linux

package cleanup_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/cleanup"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/process/filelock"
	"aether.io/aether/test/framework/must"
	testnet "aether.io/aether/test/framework/netns"
)

func TestMain(m *testing.M) {
	testnet.Main()
	m.Run()
}

const (
	primary = `{"name":"pods","plugins":[{"type":"ptp"}]}`
	chained = `{"name":"pods","plugins":[{"type":"ptp"},{"type":"aether-cni","release":"ours"}]}`
)

// node is what a killed agent leaves: a recorded and an unrecorded pod with rules, and one without.
type node struct {
	cleanup.Config
	root string
	pods []*testnet.Pod
}

func newNode(t *testing.T) node {
	t.Helper()
	root := t.TempDir()
	n := node{root: root, Config: cleanup.Config{
		Release: "ours", BinDir: root + "/bin", ConfDir: root + "/conf", NetNSDir: t.TempDir(),
		RegistryDir: root + "/registry", Socket: root + "/run/cni.sock", ReloadDelay: time.Nanosecond,
	}}
	for name, content := range map[string]string{"bin/ptp": "", "bin/aether-cni": "", "conf/pods.conflist": chained, "run/cni.sock": "", "run/cni.sock.lock": ""} {
		n.write(t, name, content)
	}
	for i := range 3 {
		n.pods = append(n.pods, testnet.New(t, n.NetNSDir))
		if table := capture.New(n.pods[i].Namespace); i < 2 {
			must.NoError(t, errors.Join(table.Apply(capture.Rules{Strict: true}), table.Close()))
		}
	}
	store := sandbox.Store{Dir: n.RegistryDir}
	must.NoError(t, store.SetManaged([]string{"shop"}))
	must.NoError(t, store.Put(sandbox.Sandbox{ID: "a", NetNS: n.pods[0].Namespace, Pod: sandbox.Pod{Namespace: "shop", Name: "a", UID: "a"}, Phase: sandbox.Enrolled}))
	return n
}

func (n node) write(t *testing.T, name, content string) {
	t.Helper()
	path := filepath.Join(n.root, name)
	must.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)))
}

// expect checks the number of tables, the network configuration, and the files besides the primary CNI's.
func (n node) expect(t *testing.T, tables int, conflist string, files ...string) {
	t.Helper()
	got := 0
	for _, p := range n.pods {
		table := capture.New(p.Namespace)
		if _, err := table.Read(); !errors.Is(err, capture.ErrNoTable) {
			must.NoError(t, err)
			got++
		}
		must.NoError(t, table.Close())
	}
	text, err := os.ReadFile(n.ConfDir + "/pods.conflist")
	var found []string
	must.NoError(t, errors.Join(err, fs.WalkDir(os.DirFS(n.root), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && path != "bin/ptp" && path != "conf/pods.conflist" {
			found = append(found, path)
		}
		return err
	})))
	if got != tables || string(text) != conflist || !slices.Equal(found, files) {
		t.Fatalf("got %d tables, %s and files %v\nwant %d tables, %s and files %v", got, text, found, tables, conflist, files)
	}
}

var installed = []string{"bin/aether-cni", "registry/namespaces/shop", "registry/sandboxes/a.json", "run/cni.sock", "run/cni.sock.lock"}

func TestRunRemovesEverythingAndCanBeRepeated(t *testing.T) {
	n := newNode(t)
	n.expect(t, 2, chained, installed...)
	for range 2 {
		must.NoError(t, cleanup.Run(t.Context(), n.Config))
		n.expect(t, 0, primary)
	}
}

// A runtime that has not reloaded its configuration still calls the plugin, which must let pods start.
func TestBinaryOutlivesTheEntry(t *testing.T) {
	n := newNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	interrupted := n.Config
	interrupted.ReloadDelay = time.Hour
	if err := cleanup.Run(ctx, interrupted); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want a cancellation", err)
	}
	n.expect(t, 0, primary, "bin/aether-cni", "registry/sandboxes/a.json")
	must.NoError(t, cleanup.Run(t.Context(), n.Config))
	n.expect(t, 0, primary)
}

func TestDropInFileIsRemovedBeforeItsBinary(t *testing.T) {
	n := newNode(t)
	n.write(t, "bin/aether-cni-dropin", "")
	n.write(t, "conf/pods/aether.conf", `{"type":"aether-cni-dropin","release":"ours"}`)
	must.NoError(t, os.Remove(n.BinDir+"/aether-cni")) // as the cleanup of 0.2.0 does
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	interrupted := n.Config
	interrupted.ReloadDelay = time.Hour
	if err := cleanup.Run(ctx, interrupted); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want a cancellation", err)
	}
	n.expect(t, 0, primary, "bin/aether-cni-dropin", "registry/sandboxes/a.json")
	must.NoError(t, cleanup.Run(t.Context(), n.Config))
	n.expect(t, 0, primary)
}

func TestBinaryStaysForCRIO(t *testing.T) {
	const uuid = "7c9e6679-7425-40de-944b-e07fc1f90ae7"
	for name, files := range map[string][]string{uuid: {"bin/aether-cni"}, "cni-" + uuid: nil} {
		n := newNode(t)
		path := filepath.Join(n.NetNSDir, name)
		must.NoError(t, errors.Join(os.WriteFile(path, nil, 0o600), unix.Mount(testnet.New(t, t.TempDir()).Path, path, "", unix.MS_BIND, "")))
		t.Cleanup(func() { unix.Unmount(path, unix.MNT_DETACH) })
		must.NoError(t, cleanup.Run(t.Context(), n.Config))
		n.expect(t, 0, primary, files...)
	}
}

func TestBinaryStaysWhileAnotherPluginNamesIt(t *testing.T) {
	n := newNode(t)
	n.write(t, "conf/00-multus.conf", `{"name":"multus","type":"multus","delegates":[`+chained+`]}`)
	must.NoError(t, cleanup.Run(t.Context(), n.Config))
	n.expect(t, 0, primary, "bin/aether-cni", "conf/00-multus.conf")
}

func TestNodeOfAnotherReleaseIsUnchanged(t *testing.T) {
	n := newNode(t)
	n.Release = "other"
	must.NoError(t, cleanup.Run(t.Context(), n.Config))
	n.expect(t, 2, chained, installed...)
}

func TestRunningAgentPreventsCleanup(t *testing.T) {
	n := newNode(t)
	lock, err := os.Open(n.Socket + ".lock")
	must.NoError(t, errors.Join(err, filelock.Try(lock)))
	defer lock.Close()
	if err := cleanup.Run(t.Context(), n.Config); err == nil || !strings.Contains(err.Error(), "aether-agent runs on this node") {
		t.Errorf("got %v, want an error about the agent", err)
	}
	n.expect(t, 2, chained, installed...)
}
