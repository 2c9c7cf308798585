package install

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestChangesAreRevertedWithoutPolling(t *testing.T) {
	rewrite := func(path string) error { return os.WriteFile(path, []byte(primaryList), 0o600) }
	swap := func(path string) error { return errors.Join(rewrite(path+".new"), os.Rename(path+".new", path)) }
	for name, tt := range map[string]struct {
		file   string
		change func(path string) error
	}{
		"list rewritten":        {"list", rewrite},
		"list replaced":         {"list", swap},
		"link target rewritten": {"target", rewrite},
		"link target replaced":  {"target", swap},
		"binary deleted":        {"binary", os.Remove},
		"drop-in file deleted":  {"drop-in", os.Remove},
	} {
		t.Run(name, func(t *testing.T) {
			i := newNode(t, files{listFile: chainedList})
			i.newWatcher, i.resync = newWatcher, 24*time.Hour
			paths := map[string]string{
				"list": filepath.Join(i.c.ConfDir, listFile), "target": filepath.Join(t.TempDir(), listFile),
				"binary": filepath.Join(i.c.BinDir, cni.Type), "drop-in": filepath.Join(i.c.ConfDir, "pods", dropInFile),
			}
			path := paths[tt.file]
			if tt.file == "target" {
				must.NoError(t, os.Rename(paths["list"], path))
				must.NoError(t, os.Symlink(path, paths["list"]))
			}
			must.NoError(t, i.sync()) // Run then causes no event itself
			want := string(must.Get(os.ReadFile(path))(t))

			var running sync.WaitGroup
			defer running.Wait()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			running.Go(func() { _ = i.Run(ctx) })
			wait.For(t, "the first check", i.Ready)
			must.NoError(t, tt.change(path))
			wait.For(t, "the restored file", func() error {
				if got, _ := os.ReadFile(path); string(got) != want {
					return errors.New("it differs")
				}
				return nil
			})
		})
	}
}
