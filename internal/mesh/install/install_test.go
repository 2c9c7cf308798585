package install

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/containernetworking/cni/libcni"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"go.uber.org/goleak"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var entry = cni.Entry{Type: cni.Type, Release: "aether-system", Socket: "/run/cni.sock", RegistryDir: "/var/lib/registry"}

const (
	entryText   = `{"type":"aether-cni","release":"aether-system","socket":"/run/cni.sock","registryDir":"/var/lib/registry"}`
	primaryList = `{
  "name": "pods", "cniVersion": "1.0.0", "unknown": {"plugins": "<a&b>"},
  "plugins": [
    {"type": "ptp", "large": 18446744073709551615},
    {"type": "portmap", "ratio": 1.50}
  ]
}
`
	primaryConf = `{"cniVersion": "0.3.1", "name": "pods", "type": "ptp", "large": 18446744073709551615}`
)

var chainedList = strings.Replace(primaryList, "1.50}", "1.50},\n    "+entryText, 1)

type files = map[string]string

func write(t *testing.T, dir string, content files) {
	t.Helper()
	for name, text := range content {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o640))
	}
}

// contentOf leaves out directories.
func contentOf(t *testing.T, dir string) files {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must.NoError(t, err)
	got := files{}
	for _, e := range entries {
		if e.IsDir() {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		must.NoError(t, err)
		got[e.Name()] = string(text)
	}
	return got
}

func expect(t *testing.T, dir string, want files) {
	t.Helper()
	if diff := cmp.Diff(want, contentOf(t, dir), cmpopts.EquateEmpty()); diff != "" {
		t.Fatalf("files (-want +got):\n%s", diff)
	}
}

// newNode returns an installer for a node with the plugin ptp and the given configuration.
func newNode(t *testing.T, conf files) *Installer {
	t.Helper()
	image := t.TempDir()
	c := Config{Source: filepath.Join(image, cni.Type), BinDir: t.TempDir(), ConfDir: t.TempDir(), Entry: entry}
	write(t, image, files{cni.Type: "new"})
	write(t, c.BinDir, files{"ptp": ""})
	write(t, c.ConfDir, conf)
	i, err := New(c)
	must.NoError(t, err)
	i.newWatcher = func() (*watcher, error) { return nil, errors.ErrUnsupported } // synctest cannot wait for inotify
	return i
}

func TestEntryIsAddedToTheActiveListAndRemovedExactly(t *testing.T) {
	original := files{"00-notes.txt": "", "10-pods.conflist": primaryList, "20-other.conflist": primaryList}
	i := newNode(t, original)
	must.NoError(t, i.sync())
	want := maps.Clone(original)
	want["10-pods.conflist"] = chainedList
	expect(t, i.c.ConfDir, want)
	expect(t, i.c.BinDir, files{"ptp": "", cni.Type: "new", cni.DropInType: "new"})
	list := filepath.Join(i.c.ConfDir, "10-pods.conflist")
	for path, mode := range map[string]os.FileMode{list: 0o640, filepath.Join(i.c.BinDir, cni.Type): 0o755} {
		before, err := os.Stat(path)
		must.NoError(t, err)
		restarted, err := New(i.c)
		must.NoError(t, errors.Join(err, restarted.sync()))
		if after, err := os.Stat(path); err != nil || !os.SameFile(before, after) || after.Mode() != mode {
			t.Errorf("%s is %v, %v after a restart, want the same file with mode %v", path, after, err, mode)
		}
	}

	// The entry is also removed from a file that is no longer the active one.
	original["05-new.conflist"] = primaryList
	write(t, i.c.ConfDir, files{"05-new.conflist": primaryList})
	must.NoError(t, i.sync())
	for range 2 {
		must.NoError(t, errors.Join(RemoveEntries(i.c.ConfDir, entry.Release), RemoveBinary(i.c.BinDir)))
		expect(t, i.c.ConfDir, original)
		expect(t, i.c.BinDir, files{"ptp": ""})
	}
}

func TestRunRestoresThePlugin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newNode(t, nil)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go i.Run(ctx)
		after := func(change files, problem string, want files) {
			t.Helper()
			synctest.Wait()
			write(t, i.c.ConfDir, change)
			time.Sleep(holdTime + 2*pollInterval)
			synctest.Wait()
			if err := i.Ready(); (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
				t.Fatalf("Ready() = %v, want %q", err, problem)
			}
			expect(t, i.c.ConfDir, want)
		}
		const name = "10-pods.conflist"
		after(nil, "waiting for the primary CNI", nil)
		after(files{name: primaryList}, "", files{name: chainedList})
		after(files{name: primaryList[:30]}, name, files{name: primaryList[:30]})
		after(files{name: primaryList}, "", files{name: chainedList})
		after(files{name: strings.Replace(chainedList, "/run/cni.sock", "/old.sock", 1)}, "", files{name: chainedList})
		followed := strings.Replace(chainedList, entryText, entryText+`, {"type": "later"}`, 1)
		after(files{name: followed}, "", files{name: followed})

		must.NoError(t, RemoveBinary(i.c.BinDir))
		write(t, i.c.BinDir, files{cni.Type: "old"})
		after(nil, "", files{name: followed})
		cancel()
		synctest.Wait()
		expect(t, i.c.BinDir, files{"ptp": "", cni.Type: "new", cni.DropInType: "new"})
		expect(t, i.c.ConfDir, files{name: followed})
	})
}

func TestSingleConfigurationIsConvertedAndRestored(t *testing.T) {
	newer := strings.Replace(primaryConf, "0.3.1", "0.4.0", 1)
	for _, name := range []string{"10-pods.conf", "10-pods.json"} {
		original := files{name: primaryConf, name + "z.conflist": primaryList}
		i := newNode(t, original)
		expectActive := func(version string) {
			t.Helper()
			must.NoError(t, errors.Join(i.sync(), i.sync()))
			paths, err := libcni.ConfFiles(i.c.ConfDir, []string{".conf", ".conflist", ".json"})
			must.NoError(t, err)
			list, err := libcni.NetworkConfFromFile(paths[0])
			must.NoError(t, err)
			if list.Name != "pods" || list.CNIVersion != version || len(list.Plugins) != 2 || list.Plugins[0].Network.Type != "ptp" ||
				list.Plugins[1].Network.Type != cni.Type || !strings.Contains(string(list.Bytes), "18446744073709551615") {
				t.Fatalf("the runtime would use %s: %s", paths[0], list.Bytes)
			}
		}
		expectActive("0.3.1")
		write(t, i.c.ConfDir, files{name: newer})
		expectActive("0.4.0")
		must.NoError(t, RemoveEntries(i.c.ConfDir, entry.Release))
		original[name] = newer
		expect(t, i.c.ConfDir, original)

		// A file that the primary CNI wrote while the agent was down takes precedence over the saved one.
		expectActive("0.4.0")
		original[name] = primaryConf
		write(t, i.c.ConfDir, original)
		must.NoError(t, RemoveEntries(i.c.ConfDir, entry.Release))
		expect(t, i.c.ConfDir, original)
	}
}

func TestConvertedListStaysIfTheOriginalIsLost(t *testing.T) {
	i := newNode(t, files{"10-pods.conf" + convertedSuffix: chainedList})
	must.NoError(t, RemoveEntries(i.c.ConfDir, entry.Release))
	expect(t, i.c.ConfDir, files{"10-pods.conf" + convertedSuffix: primaryList})
}

func TestUnsafeNodeIsLeftUnchanged(t *testing.T) {
	for name, c := range map[string]struct{ file, text, want string }{
		"other release":      {"a.conflist", strings.Replace(chainedList, "aether-system", "team-b", 1), `release "team-b"`},
		"wrong bin dir":      {"a.conflist", `{"name":"n","plugins":[{"type":"flannel"}]}`, "none of the network's plugins [flannel]"},
		"newer CNI version":  {"a.conflist", strings.Replace(primaryList, "1.0.0", "9.0.0", 1), `cniVersion "9.0.0"`},
		"newer alternative":  {"a.conflist", `{"name":"n","cniVersions":["1.0.0","9.0.0"],"plugins":[{"type":"ptp"}]}`, `cniVersion "9.0.0"`},
		"no plugins":         {"a.conflist", `{"name":"n"}`, "plugins is missing"},
		"only the entry":     {"a.conflist", `{"name":"n","plugins":[` + entryText + `]}`, "no primary plugin"},
		"plugin has no type": {"a.conflist", `{"name":"n","plugins":[{"type":"ptp"},{}]}`, "plugins[1]"},
		"list in a .conf":    {"a.conf", primaryList, "type is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			conf := files{c.file: c.text, "z.conflist": primaryList}
			i := newNode(t, conf)
			if err := i.sync(); err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), c.file) {
				t.Errorf("got %v, want an error with %q and the file name", err, c.want)
			}
			expect(t, i.c.ConfDir, conf)
			expect(t, i.c.BinDir, files{"ptp": ""})
		})
	}
}

func TestEntryNeedsTheBinary(t *testing.T) {
	conf := files{"a.conflist": primaryList}
	i := newNode(t, conf)
	must.NoError(t, os.Remove(i.c.Source))
	if err := i.sync(); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want a missing file", err)
	}
	expect(t, i.c.ConfDir, conf)
}

func TestEntryOfOtherReleaseIsNotRemoved(t *testing.T) {
	conf := files{"a.conflist": chainedList}
	i := newNode(t, conf)
	if err := RemoveEntries(i.c.ConfDir, "team-b"); !errors.Is(err, ErrOtherRelease) {
		t.Errorf("got %v, want ErrOtherRelease", err)
	}
	expect(t, i.c.ConfDir, conf)
}

func TestConcurrentRewriteIsNotOverwritten(t *testing.T) {
	conf := files{"a.conflist": "newer"}
	i := newNode(t, conf)
	if replace(filepath.Join(i.c.ConfDir, "a.conflist"), []byte(primaryList), []byte(chainedList)) == nil {
		t.Error("replace accepted a changed file")
	}
	expect(t, i.c.ConfDir, conf)
}

func TestSymbolicLinkIsKept(t *testing.T) {
	i := newNode(t, files{"generated": primaryList})
	must.NoError(t, os.Symlink("generated", filepath.Join(i.c.ConfDir, "a.conflist")))
	must.NoError(t, i.sync())
	expect(t, i.c.ConfDir, files{"generated": chainedList, "a.conflist": chainedList})
}
