// Package watch reports which manifest files in a directory tree may have changed. It uses inotify, so
// it works only on Linux. Paths are slash-separated and relative to the root.
//
// Manifest files end in .yaml, .yml or .json, and no part of their path starts with a dot. Symlinks to
// files and directories are followed. A symlink is checked again when it is replaced, when its target
// is written, or when a hidden entry next to it changes, such as ..data in a mounted ConfigMap.
// Replacing an intermediate symlink outside the tree is not detected.
//
// A file that is renamed into place or closed after writing is reported immediately. A file that is
// deleted, or created but not closed, is reported after [Settle], because editors save by deleting and
// recreating.
//
// If the file system hangs, the affected directory is reported as a fault and affected files are
// unreadable. Both are checked again when it recovers.
package watch

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/source/file/timeout"
)

// Settle is the default delay before a deleted or unclosed file is reported.
const Settle = 50 * time.Millisecond

// absentRetry is the polling interval while the root is missing.
const absentRetry = 100 * time.Millisecond

// maxDepth limits directory nesting, which also bounds symlink cycles.
const maxDepth = 32

// Config configures a Tree.
type Config struct {
	Root   string           // directory to watch
	Except string           // optional directory to skip, even if reached through a symlink
	Settle time.Duration    // defaults to Settle
	Now    func() time.Time // defaults to time.Now
	Disk   timeout.Config   // file system timeouts; Open overwrites Wake
}

// Tree watches one directory recursively. Only Wake and Read may be called from several goroutines,
// and Read must not overlap with Take.
type Tree struct {
	root     string
	except   string // Config.Except with symlinks resolved
	settle   time.Duration
	now      func() time.Time
	notifier *notifier
	disk     *timeout.Disk

	dirs   map[string]*dir // by path; "" is the root
	watch  map[int]*watch
	linked map[string]string // resolved target of each symlinked file

	rescan   bool                 // the next Take must scan the whole tree
	absent   error                // why the root cannot be watched
	retry    time.Time            // when to try the root again
	faults   map[string]error     // why a directory cannot be watched, by path
	changed  map[string]bool      // files to report in the next Take
	vanished map[string]bool      // files that vanished since the last Take
	waiting  map[string]time.Time // when to check each path that is settling
}

// dir is the last known content of a directory.
type dir struct {
	wd    int // watch descriptor; 0 if not watched
	real  string
	files map[string]bool // names of manifest files
	subs  map[string]bool // names of subdirectories
	links map[string]bool // the files and subdirectories that are symlinks
}

// watch records the users of one inotify watch: the tree paths that lead to the directory, and the
// symlinks that point to files in it, by target name.
type watch struct {
	dirs    []string
	targets map[string][]string
	parent  string // the root's base name, if the root is a symlink in this directory
}

type operation int

const (
	nothing operation = iota
	written           // closed after writing, or moved here
	created
	removed
	touched
	self  // the watched directory was moved or deleted
	ended // the kernel removed the watch
)

type event struct {
	wd   int
	name string
	dir  bool
	lost bool // the kernel dropped events
	op   operation
}

// Changes describes what happened since the last Take.
type Changes struct {
	Changed  []string         // sorted files to read now; Read returns ErrGone for deleted ones
	Vanished []string         // sorted files that just disappeared and may still be replaced
	Faults   map[string]error // directories that cannot be watched, by path; "" is the root
	First    time.Time        // arrival time of the oldest event; zero if there was none
	Next     time.Time        // when to call Take even without a wake-up; zero if not needed
}

// Open starts watching cfg.Root, which need not exist. The first Take reports every file.
func Open(cfg Config) (*Tree, error) {
	root, err := filepath.Abs(cfg.Root)
	if err != nil {
		return nil, err
	}
	t := &Tree{
		root: root, settle: cfg.Settle, now: cfg.Now, rescan: true,
		dirs: map[string]*dir{}, watch: map[int]*watch{}, linked: map[string]string{},
		faults: map[string]error{}, changed: map[string]bool{}, vanished: map[string]bool{}, waiting: map[string]time.Time{},
	}
	if cfg.Except != "" {
		if t.except, err = filepath.EvalSymlinks(cfg.Except); err != nil {
			return nil, err
		}
	}
	if t.settle == 0 {
		t.settle = Settle
	}
	if t.now == nil {
		t.now = time.Now
	}
	if t.notifier, err = newNotifier(t.now); err != nil {
		return nil, err
	}
	cfg.Disk.Wake = t.notifier.notify
	t.disk = timeout.New(cfg.Disk)
	return t, nil
}

// Close stops watching.
func (t *Tree) Close() {
	t.disk.Close()
	t.notifier.close()
}

// Wake returns a channel that receives a value when Take should be called.
func (t *Tree) Wake() <-chan struct{} { return t.notifier.wake }

// Take processes pending events and returns the changes since the last call.
func (t *Tree) Take() Changes {
	events, first, overflow := t.notifier.take()
	for _, e := range events {
		t.handle(e)
	}
	for _, name := range t.disk.Recovered() {
		t.recheck(name)
	}
	now := t.now()
	if overflow || t.rescan || (t.absent != nil && !now.Before(t.retry)) {
		t.readAll(now)
	}
	for p, due := range t.waiting {
		if !now.Before(due) {
			delete(t.waiting, p)
			t.due(p)
		}
	}
	seen := Changes{
		Changed: slices.Sorted(maps.Keys(t.changed)), First: first,
		Vanished: slices.Sorted(maps.Keys(t.vanished)), Faults: maps.Clone(t.faults),
	}
	for _, p := range seen.Changed {
		t.watchTarget(p)
	}
	// A cleared map would keep its largest size, and every later Take would iterate over all of it.
	t.changed, t.vanished = map[string]bool{}, map[string]bool{}
	for _, due := range t.waiting {
		seen.Next = earlier(seen.Next, due)
	}
	if t.absent != nil {
		seen.Faults[""] = t.absent
		seen.Next = earlier(seen.Next, t.retry)
	}
	return seen
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}

// due checks a path whose settle delay has expired.
func (t *Tree) due(p string) {
	if t.dirs[p] != nil {
		t.scan(p)
	}
	if !isManifest(path.Base(p)) {
		return
	}
	t.changed[p] = true
	info, err := t.lstat(p)
	if d := t.dirs[parent(p)]; d != nil && err == nil && !info.IsDir() {
		d.addFile(path.Base(p), isLink(info))
	}
}

func (t *Tree) handle(e event) {
	w := t.watch[e.wd]
	if w == nil {
		return
	}
	for _, p := range slices.Clone(w.dirs) {
		switch {
		case e.op == self && p == "":
			t.detach()
			t.rescan = true
		case e.op == ended:
			t.unregister(p)
		case e.name != "":
			t.entry(p, e)
		}
	}
	if w.parent != "" && e.name == w.parent && (e.op == written || e.op == created) {
		t.rescan = true
	}
	for _, p := range w.targets[e.name] {
		if e.op == written {
			t.markChanged(p)
		} else {
			t.checkLater(p)
		}
	}
	if e.op == ended {
		delete(t.watch, e.wd)
	}
}

// entry handles an event for one entry of directory p.
func (t *Tree) entry(p string, e event) {
	d, at := t.dirs[p], path.Join(p, e.name)
	if d == nil {
		return
	}
	if !isManifest(e.name) {
		t.recheckLinks(p, d)
	}
	if strings.HasPrefix(e.name, ".") {
		return
	}
	switch e.op {
	case removed:
		if d.subs[e.name] {
			t.drop(at)
		}
		if d.files[e.name] {
			d.forget(e.name)
			t.markVanished(at)
		}
	case written, created:
		t.appeared(d, at, e)
	case touched:
		if d.subs[e.name] || isManifest(e.name) {
			t.checkLater(at)
		}
	case nothing, self, ended:
	}
}

// appeared handles an entry that was created, written or renamed into place.
func (t *Tree) appeared(d *dir, at string, e event) {
	name := path.Base(at)
	info, err := t.lstat(at)
	if err != nil {
		if isManifest(name) && !e.dir {
			t.checkLater(at)
		}
		return
	}
	link, isFolder := isLink(info), info.IsDir()
	if link {
		isFolder = t.linksToDir(d, at)
	}
	if d.subs[name] && !isFolder {
		t.drop(at)
	}
	switch {
	case isFolder:
		d.addSub(name, link)
		t.scan(at)
	case !isManifest(name):
	case e.op == written || link || links(info) > 1:
		d.addFile(name, link)
		t.markChanged(at)
	default: // probably still being written; check later in case no close event follows
		d.addFile(name, link)
		t.checkLater(at)
	}
}

// recheckLinks checks the symlinks in directory p after a non-manifest entry changed, because they may
// resolve through that entry.
func (t *Tree) recheckLinks(p string, d *dir) {
	for _, name := range slices.Sorted(maps.Keys(d.links)) {
		if at := path.Join(p, name); d.subs[name] {
			t.scan(at)
		} else {
			t.markChanged(at)
		}
	}
}

func (t *Tree) markChanged(p string) {
	delete(t.waiting, p)
	delete(t.vanished, p)
	t.changed[p] = true
}

func (t *Tree) checkLater(p string) {
	if _, already := t.waiting[p]; !already {
		t.waiting[p] = t.now().Add(t.settle)
	}
}

func (t *Tree) markVanished(p string) {
	delete(t.changed, p)
	t.vanished[p] = true
	t.checkLater(p)
}

func (t *Tree) abs(p string) string { return filepath.Join(t.root, filepath.FromSlash(p)) }

func parent(p string) string {
	if i := strings.LastIndexByte(p, '/'); i >= 0 {
		return p[:i]
	}
	return ""
}

// isManifest reports whether name is a manifest file name.
func isManifest(name string) bool {
	if strings.HasPrefix(name, ".") {
		return false
	}
	switch strings.ToLower(path.Ext(name)) {
	case ".yaml", ".yml", ".json":
		return true
	}
	return false
}

// readAll scans the whole tree. The root path may now refer to a different directory.
func (t *Tree) readAll(now time.Time) {
	t.rescan, t.absent = false, nil
	info, err := t.stat("")
	if err == nil && !info.IsDir() {
		err = &fs.PathError{Op: "read", Path: t.root, Err: errors.New("is not a directory")}
	}
	if err == nil {
		err = t.watchParent()
	}
	if err == nil {
		t.scan("")
		err = t.faults[""]
	}
	if err != nil {
		t.detach()
		t.absent, t.retry = err, now.Add(absentRetry)
	}
}

// watchParent watches the parent of a symlinked root, to detect when the symlink is replaced.
func (t *Tree) watchParent() error {
	info, err := t.lstat("")
	if err != nil || !isLink(info) {
		return err
	}
	wd, err := t.add("", filepath.Dir(t.root))
	if err != nil {
		return err
	}
	t.watched(wd).parent = filepath.Base(t.root)
	return nil
}

func isLink(info fs.FileInfo) bool { return info.Mode()&fs.ModeSymlink != 0 }
