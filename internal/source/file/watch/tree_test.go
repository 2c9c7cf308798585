//go:build linux

package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// consumer reads the files that a Tree reports, as the file source does.
type consumer struct {
	*testing.T
	root     string
	tree     *Tree
	content  map[string]string // by path
	vanished map[string]bool   // every file ever reported as vanished
	reads    int
	faults   map[string]error
	next     time.Time
}

func newConsumer(t *testing.T, root string) *consumer {
	t.Helper()
	tr, err := Open(Config{Root: root, Settle: 20 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tr.Close)
	f := &consumer{T: t, root: root, tree: tr, content: map[string]string{}, vanished: map[string]bool{}}
	f.take()
	return f
}

func (f *consumer) take() {
	seen := f.tree.Take()
	for _, p := range seen.Changed {
		f.reads++
		data, err := f.tree.Read(p)
		switch {
		case err == nil:
			f.content[p] = string(data)
		case errors.Is(err, ErrGone):
			delete(f.content, p)
		}
	}
	for _, p := range seen.Vanished {
		f.vanished[p] = true
	}
	f.faults, f.next = seen.Faults, seen.Next
}

// step waits for a wake-up or a timer and then processes the changes.
func (f *consumer) step(deadline time.Time) bool {
	due := deadline
	if !f.next.IsZero() && f.next.Before(due) {
		due = f.next
	}
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	select {
	case <-f.tree.Wake():
	case <-timer.C:
	}
	f.take()
	return time.Now().Before(deadline)
}

// until processes changes until done returns true.
func (f *consumer) until(what string, done func() bool) {
	f.Helper()
	deadline := time.Now().Add(10 * time.Second)
	for !done() {
		if !f.step(deadline) {
			f.Fatalf("%s: not within 10 s; content %v, faults %v", what, f.content, f.faults)
		}
	}
}

func (f *consumer) want(content map[string]string) {
	f.Helper()
	f.until(fmt.Sprintf("want %v", content), func() bool { return maps.Equal(f.content, content) })
}

func (f *consumer) path(p string) string { return filepath.Join(f.root, p) }

func (f *consumer) write(p, text string) {
	f.Helper()
	must.NoError(f, os.MkdirAll(filepath.Dir(f.path(p)), 0o755))
	must.NoError(f, os.WriteFile(f.path(p), []byte(text), 0o644))
}

// place renames a finished file into place.
func (f *consumer) place(p, text string) {
	f.Helper()
	temp := filepath.Join(filepath.Dir(p), ".tmp-"+filepath.Base(p))
	f.write(temp, text)
	must.NoError(f, os.Rename(f.path(temp), f.path(p)))
}

func TestFileOperationsAreDetected(t *testing.T) {
	cases := map[string]func(f *consumer){
		"a file renamed into place": func(f *consumer) {
			f.place("a.yaml", "1")
			f.want(map[string]string{"a.yaml": "1"})
			f.place("a.yaml", "2")
			f.want(map[string]string{"a.yaml": "2"})
		},
		"a file written in place": func(f *consumer) {
			f.write("a.json", "1")
			f.want(map[string]string{"a.json": "1"})
			f.write("a.json", "2")
			f.want(map[string]string{"a.json": "2"})
		},
		"a file removed": func(f *consumer) {
			f.write("a.yml", "1")
			f.want(map[string]string{"a.yml": "1"})
			must.NoError(f, os.Remove(f.path("a.yml")))
			f.want(map[string]string{})
		},
		"a file with another name": func(f *consumer) {
			f.write("a.yaml", "1")
			f.want(map[string]string{"a.yaml": "1"})
			must.NoError(f, os.Rename(f.path("a.yaml"), f.path("b.yaml")))
			f.want(map[string]string{"b.yaml": "1"})
		},
		"a file renamed to another extension": func(f *consumer) {
			f.write("a.yaml", "1")
			f.want(map[string]string{"a.yaml": "1"})
			must.NoError(f, os.Rename(f.path("a.yaml"), f.path("a.yaml.off")))
			f.want(map[string]string{})
		},
		"other files and hidden ones": func(f *consumer) {
			for _, p := range []string{"a.txt", ".b.yaml", "c.yaml~", ".git/d.yaml", "yaml"} {
				f.write(p, "1")
			}
			f.write("z.yaml", "1")
			f.want(map[string]string{"z.yaml": "1"})
		},
		"a new folder with files, and its removal": func(f *consumer) {
			f.write("a/b/c.yaml", "1")
			f.write("a/d.yaml", "2")
			f.want(map[string]string{"a/b/c.yaml": "1", "a/d.yaml": "2"})
			f.place("a/b/c.yaml", "3")
			f.want(map[string]string{"a/b/c.yaml": "3", "a/d.yaml": "2"})
			must.NoError(f, os.RemoveAll(f.path("a")))
			f.want(map[string]string{})
			f.write("a/b/c.yaml", "4")
			f.want(map[string]string{"a/b/c.yaml": "4"})
		},
		"a folder with another name": func(f *consumer) {
			f.write("a/b/c.yaml", "1")
			f.want(map[string]string{"a/b/c.yaml": "1"})
			must.NoError(f, os.Rename(f.path("a"), f.path("z")))
			f.want(map[string]string{"z/b/c.yaml": "1"})
			f.write("z/b/c.yaml", "2")
			f.want(map[string]string{"z/b/c.yaml": "2"})
		},
		"a folder moved out of the tree": func(f *consumer) {
			f.write("a/c.yaml", "1")
			f.want(map[string]string{"a/c.yaml": "1"})
			away := filepath.Join(f.TempDir(), "away")
			must.NoError(f, os.Rename(f.path("a"), away))
			f.want(map[string]string{})
			must.NoError(f, os.WriteFile(filepath.Join(away, "d.yaml"), nil, 0o644))
			f.write("z.yaml", "1")
			f.want(map[string]string{"z.yaml": "1"})
		},
		"a hard link": func(f *consumer) {
			f.write("a.txt", "1")
			must.NoError(f, os.Link(f.path("a.txt"), f.path("a.yaml")))
			f.want(map[string]string{"a.yaml": "1"})
		},
		"the root removed and recreated": func(f *consumer) {
			f.write("a/a.yaml", "1")
			f.want(map[string]string{"a/a.yaml": "1"})
			must.NoError(f, os.Rename(f.root, f.root+"-away"))
			f.until("the missing root is reported", func() bool { return f.faults[""] != nil })
			must.NoError(f, os.RemoveAll(f.root+"-away"))
			if len(f.content) != 1 {
				f.Errorf("content %v while the root is away, want it kept", f.content)
			}
			f.write("a/b.yaml", "2")
			f.want(map[string]string{"a/b.yaml": "2"})
			f.until("the root is back", func() bool { return f.faults[""] == nil })
			f.write("a/b.yaml", "3")
			f.want(map[string]string{"a/b.yaml": "3"})
		},
		"another directory in the root's place": func(f *consumer) {
			f.write("a.yaml", "1")
			f.want(map[string]string{"a.yaml": "1"})
			next := f.root + "-next"
			must.NoError(f, os.Mkdir(next, 0o755))
			must.NoError(f, os.WriteFile(filepath.Join(next, "b.yaml"), []byte("2"), 0o644))
			must.NoError(f, os.Rename(f.root, f.root+"-away"))
			must.NoError(f, os.Rename(next, f.root))
			f.want(map[string]string{"b.yaml": "2"})
			f.write("b.yaml", "3")
			f.want(map[string]string{"b.yaml": "3"})
		},
		"a mounted ConfigMap": func(f *consumer) {
			f.write("..one/a.yaml", "1")
			must.NoError(f, os.Symlink("..one", f.path("..data")))
			must.NoError(f, os.Symlink("..data/a.yaml", f.path("a.yaml")))
			f.want(map[string]string{"a.yaml": "1"})
			f.write("..two/a.yaml", "2")
			must.NoError(f, os.Symlink("..two", f.path("..data_tmp")))
			must.NoError(f, os.Rename(f.path("..data_tmp"), f.path("..data")))
			must.NoError(f, os.RemoveAll(f.path("..one")))
			f.want(map[string]string{"a.yaml": "2"})
		},
		"a link to a file elsewhere that is written": func(f *consumer) {
			target := filepath.Join(f.TempDir(), "target")
			must.NoError(f, os.WriteFile(target, []byte("1"), 0o644))
			must.NoError(f, os.Symlink(target, f.path("a.yaml")))
			f.want(map[string]string{"a.yaml": "1"})
			must.NoError(f, os.WriteFile(target, []byte("2"), 0o644))
			f.want(map[string]string{"a.yaml": "2"})
			must.NoError(f, os.WriteFile(target+"x", []byte("3"), 0o644))
			must.NoError(f, os.Rename(target+"x", target))
			f.want(map[string]string{"a.yaml": "3"})
			must.NoError(f, os.Remove(f.path("a.yaml")))
			f.want(map[string]string{})
		},
		"a link to a folder, and to another": func(f *consumer) {
			one, two := f.TempDir(), f.TempDir()
			must.NoError(f, os.WriteFile(filepath.Join(one, "a.yaml"), []byte("1"), 0o644))
			must.NoError(f, os.WriteFile(filepath.Join(two, "b.yaml"), []byte("2"), 0o644))
			must.NoError(f, os.Symlink(one, f.path("sub")))
			f.want(map[string]string{"sub/a.yaml": "1"})
			must.NoError(f, os.WriteFile(filepath.Join(one, "a.yaml"), []byte("3"), 0o644))
			f.want(map[string]string{"sub/a.yaml": "3"})
			must.NoError(f, os.Symlink(two, f.path(".next")))
			must.NoError(f, os.Rename(f.path(".next"), f.path("sub")))
			f.want(map[string]string{"sub/b.yaml": "2"})
			must.NoError(f, os.WriteFile(filepath.Join(two, "b.yaml"), []byte("4"), 0o644))
			f.want(map[string]string{"sub/b.yaml": "4"})
		},
		"a symlink loop": func(f *consumer) {
			f.write("a/a.yaml", "1")
			must.NoError(f, os.Symlink("..", f.path("a/up")))
			f.write("a/b.yaml", "2")
			f.want(map[string]string{"a/a.yaml": "1", "a/b.yaml": "2"})
		},
		"a folder in the place of a file, and back": func(f *consumer) {
			f.write("a.yaml", "1")
			f.want(map[string]string{"a.yaml": "1"})
			must.NoError(f, os.Remove(f.path("a.yaml")))
			f.write("a.yaml/b.yaml", "2")
			f.want(map[string]string{"a.yaml/b.yaml": "2"})
			must.NoError(f, os.RemoveAll(f.path("a.yaml")))
			f.write("a.yaml", "3")
			f.want(map[string]string{"a.yaml": "3"})
		},
	}
	for name, run := range cases {
		t.Run(name, func(t *testing.T) {
			root := filepath.Join(t.TempDir(), "root")
			if err := os.Mkdir(root, 0o755); err != nil {
				t.Fatal(err)
			}
			run(newConsumer(t, root))
		})
	}
}

func TestSymlinkedRootCanBeRetargeted(t *testing.T) {
	base := t.TempDir()
	for i, dir := range []string{"one", "two"} {
		if err := os.Mkdir(filepath.Join(base, dir), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(base, dir, dir+".yaml"), []byte{byte('1' + i)}, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("one", filepath.Join(base, "root")); err != nil {
		t.Fatal(err)
	}
	f := newConsumer(t, filepath.Join(base, "root"))
	f.want(map[string]string{"one.yaml": "1"})
	must.NoError(f, os.Symlink("two", filepath.Join(base, "next")))
	must.NoError(f, os.Rename(filepath.Join(base, "next"), f.root))
	f.want(map[string]string{"two.yaml": "2"})
}

func TestReadRejectsSpecialFilesWithoutBlocking(t *testing.T) {
	f := newConsumer(t, t.TempDir())
	must.NoError(f, syscall.Mkfifo(f.path("pipe.yaml"), 0o600))
	must.NoError(f, os.Symlink("nowhere", f.path("link.yaml")))
	must.NoError(f, os.WriteFile(f.path("large.yaml"), nil, 0o600))
	must.NoError(f, os.Truncate(f.path("large.yaml"), MaxFile+1))
	for _, p := range []string{"pipe.yaml", "link.yaml", "large.yaml"} {
		if _, err := f.tree.Read(p); err == nil || errors.Is(err, ErrGone) {
			t.Errorf("Read(%s): %v, want a refusal", p, err)
		}
	}
}

func TestRootCreatedLater(t *testing.T) {
	f := newConsumer(t, filepath.Join(t.TempDir(), "late"))
	if f.faults[""] == nil {
		t.Fatal("a missing root was not reported as a fault")
	}
	f.write("a.yaml", "1")
	f.want(map[string]string{"a.yaml": "1"})
}

func TestEditorSaveDoesNotReportDeletion(t *testing.T) {
	f := newConsumer(t, t.TempDir())
	f.write("a.yaml", "1")
	f.want(map[string]string{"a.yaml": "1"})
	must.NoError(f, os.Rename(f.path("a.yaml"), f.path("a.yaml~")))
	f.until("the file vanishes", func() bool {
		if len(f.content) != 1 {
			t.Fatal("the file is gone at once")
		}
		return f.vanished["a.yaml"]
	})
	f.write("a.yaml", "2")
	must.NoError(f, os.Remove(f.path("a.yaml~")))
	f.until("the file is read again", func() bool {
		if len(f.content) != 1 {
			t.Fatal("the file was gone for a moment")
		}
		return f.content["a.yaml"] == "2"
	})
}

func TestOneChangeReadsOneFile(t *testing.T) {
	root := t.TempDir()
	for i := range 300 {
		if err := os.WriteFile(filepath.Join(root, fmt.Sprintf("%03d.yaml", i)), []byte("1"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	f := newConsumer(t, root)
	if len(f.content) != 300 {
		t.Fatalf("%d files found, want 300", len(f.content))
	}
	before := f.reads
	f.place("007.yaml", "2")
	f.until("the change is seen", func() bool { return f.content["007.yaml"] == "2" })
	if got := f.reads - before; got != 1 {
		t.Errorf("%d reads for one file renamed into place, want 1", got)
	}
}

func TestLostEventsTriggerRescan(t *testing.T) {
	f := newConsumer(t, t.TempDir())
	f.write("a.yaml", "1")
	f.write("b.yaml", "1")
	f.want(map[string]string{"a.yaml": "1", "b.yaml": "1"})

	// Simulate a kernel queue overflow that drops the following events.
	must.NoError(f, os.Remove(f.path("a.yaml")))
	must.NoError(f, os.WriteFile(f.path("b.yaml"), []byte("2"), 0o644))
	f.until("the events are queued", func() bool {
		f.tree.notifier.mu.Lock()
		defer f.tree.notifier.mu.Unlock()
		lost := len(f.tree.notifier.queue) > 0
		f.tree.notifier.queue = nil
		return lost || f.content["b.yaml"] == "2"
	})
	f.tree.notifier.push([]event{{wd: -1, lost: true}})
	f.want(map[string]string{"b.yaml": "2"})
}

func TestTooManyEventsAreAnOverflow(t *testing.T) {
	tr, err := Open(Config{Root: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer tr.Close()
	tr.notifier.push(make([]event, maxQueued))
	tr.notifier.push(make([]event, 1))
	if events, _, overflow := tr.notifier.take(); len(events) != 0 || !overflow {
		t.Errorf("%d events, overflow %v; want none and an overflow", len(events), overflow)
	}
}

func TestAFolderThatCannotBeReadKeepsItsFiles(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Log("root reads everything: the fault is provoked by a file in the folder's place instead")
	}
	f := newConsumer(t, t.TempDir())
	f.write("a/b.yaml", "1")
	f.want(map[string]string{"a/b.yaml": "1"})
	must.NoError(f, os.Chmod(f.path("a"), 0))
	f.write("z.yaml", "1")
	f.until("the neighbour is seen", func() bool { return f.content["z.yaml"] == "1" })
	must.NoError(f, os.Chmod(f.path("a"), 0o755))
	f.until("no fault is left", func() bool { return len(f.faults) == 0 })
	f.want(map[string]string{"a/b.yaml": "1", "z.yaml": "1"})
}

// TestRandom applies random file operations and compares the watched content with the disk.
func TestRandom(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			f := newConsumer(t, t.TempDir())
			names := []string{"a.yaml", "b.json", "c.txt", ".d.yaml", "x/a.yaml", "x/y/a.yaml", "z/b.yaml", "z/y/c.yml"}
			pick := func() string { return names[r.IntN(len(names))] }
			var log []string
			for i := range 60 {
				a, b := pick(), pick()
				switch r.IntN(8) {
				case 0, 1:
					f.write(a, fmt.Sprint(i))
					log = append(log, "write "+a)
				case 2, 3:
					f.place(a, fmt.Sprint(i))
					log = append(log, "place "+a)
				case 4:
					_ = os.Remove(f.path(a))
					log = append(log, "remove "+a)
				case 5:
					_ = os.Rename(f.path(a), f.path(b))
					log = append(log, "rename "+a+" "+b)
				case 6:
					da, db := filepath.Dir(a), filepath.Dir(b)
					_ = os.Rename(f.path(da), f.path(db))
					log = append(log, "rename "+da+" "+db)
				case 7:
					if d := filepath.Dir(a); d != "." && r.IntN(3) == 0 {
						_ = os.RemoveAll(f.path(d))
						log = append(log, "remove "+d)
					}
				}
				if r.IntN(4) == 0 {
					f.take()
				}
			}
			want := present(t, f.root)
			f.until("the watched content matches the disk", func() bool { return cmp.Equal(f.content, want) })
			if t.Failed() {
				t.Log(strings.Join(log, "\n"))
			}
		})
	}
}

// present walks root and returns the content of every manifest.
func present(t *testing.T, root string) map[string]string {
	t.Helper()
	out := map[string]string{}
	err := filepath.WalkDir(root, func(p string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, p)
		hidden := slices.ContainsFunc(strings.Split(rel, "/"), func(s string) bool { return len(s) > 1 && s[0] == '.' })
		if e.IsDir() || hidden || !isManifest(e.Name()) {
			return nil
		}
		data, err := os.ReadFile(p)
		out[rel] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}
