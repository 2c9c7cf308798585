package install

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/containernetworking/cni/libcni"

	"aether.io/aether/test/framework/must"
)

// expectActive fails unless the runtime would use the plugin, with a primary configuration of the CNI version.
func expectActive(t *testing.T, dir, version string) {
	t.Helper()
	paths, err := libcni.ConfFiles(dir, []string{".conf", ".conflist", ".json"})
	if err != nil || len(paths) == 0 {
		t.Fatalf("the runtime has no configuration: %v", err)
	}
	list, err := libcni.NetworkConfFromFile(paths[0])
	must.NoError(t, err)
	if list.CNIVersion != version || !mentionsPlugin(list.Bytes) {
		t.Fatalf("the runtime would use %s, want version %s with the plugin: %s", paths[0], version, list.Bytes)
	}
}

func TestPluginReturnsAfterThePrimaryCNIRewritesItsFile(t *testing.T) {
	const old = "10-pods.conflist"
	newer := strings.Replace(primaryList, "1.0.0", "1.1.0", 1)
	for name, c := range map[string]struct {
		before          files
		remove, written string
		byRename        bool
	}{
		"in place":                            {before: files{old: primaryList}, written: old},
		"by rename":                           {before: files{old: primaryList}, written: old, byRename: true},
		"by delete and create":                {before: files{old: primaryList}, remove: old, written: old},
		"under an earlier name":               {before: files{old: primaryList}, remove: old, written: "05-pods.conflist"},
		"under a later name":                  {before: files{old: primaryList}, remove: old, written: "20-pods.conflist"},
		"from a single plugin to a list":      {before: files{"10-pods.conf": primaryConf}, remove: "10-pods.conf", written: old},
		"from a single plugin to a late name": {before: files{"10-pods.conf": primaryConf}, remove: "10-pods.conf", written: "20-pods.conflist"},
	} {
		for mode, own := range map[string]bool{"chained": false, "own file": true} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				i := newNode(t, c.before)
				i.c.OwnConfig = own
				in := func(name string) string { return filepath.Join(i.c.ConfDir, name) }
				must.NoError(t, i.sync())
				if c.remove != "" {
					must.NoError(t, os.RemoveAll(in(c.remove)))
					_ = i.sync() // fails if no configuration is left
				}
				if c.byRename {
					write(t, i.c.ConfDir, files{"new.tmp": newer})
					must.NoError(t, os.Rename(in("new.tmp"), in(c.written)))
				} else {
					write(t, i.c.ConfDir, files{c.written: newer})
				}
				later := time.Now().Add(time.Second) // file timestamps are coarser than this test
				must.NoError(t, errors.Join(os.Chtimes(in(c.written), later, later), i.sync()))
				expectActive(t, i.c.ConfDir, "1.1.0")
				must.NoError(t, RemoveEntries(i.c.ConfDir, entry.Release))
				expect(t, i.c.ConfDir, files{c.written: newer})
			})
		}
	}
}

func TestAnotherNetworkDoesNotReplaceAConvertedList(t *testing.T) {
	i := newNode(t, files{"10-pods.conf": primaryConf})
	must.NoError(t, i.sync())
	write(t, i.c.ConfDir, files{"99-loopback.conf": `{"cniVersion": "1.0.0", "name": "lo", "type": "loopback"}`})
	later := time.Now().Add(time.Second)
	must.NoError(t, errors.Join(os.Chtimes(filepath.Join(i.c.ConfDir, "99-loopback.conf"), later, later), i.sync()))
	expectActive(t, i.c.ConfDir, "0.3.1")
}

func TestOwnFileKeepsThePluginWithoutTheAgent(t *testing.T) {
	const name = "10-pods.conflist"
	i := newNode(t, files{name: primaryList})
	i.c.OwnConfig = true
	must.NoError(t, i.sync())
	expect(t, i.c.ConfDir, files{ownFile: chainedList, name: primaryList})

	// The copy outlasts a missing or half-written original.
	must.NoError(t, os.Remove(filepath.Join(i.c.ConfDir, name)))
	for _, change := range []files{nil, {name: primaryList[:30]}} {
		write(t, i.c.ConfDir, change)
		if i.sync() == nil {
			t.Errorf("the plugin counts as installed with the primary files %v", change)
		}
		expectActive(t, i.c.ConfDir, "1.0.0")
	}

	write(t, i.c.ConfDir, files{name: primaryList})
	i.c.OwnConfig = false
	must.NoError(t, i.sync())
	expect(t, i.c.ConfDir, files{name: chainedList})
}

func TestOwnFileMustSortFirst(t *testing.T) {
	conf := files{"00-a.conflist": primaryList}
	i := newNode(t, conf)
	i.c.OwnConfig = true
	if err := i.sync(); err == nil || !strings.Contains(err.Error(), "mesh.cni.ownConfig") {
		t.Errorf("got %v, want an error that names the value", err)
	}
	expect(t, i.c.ConfDir, conf)
}
