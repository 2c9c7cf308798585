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
	root   string
	except string // Config.Except with symlinks resolved
	settle time.Duration
	now    func() time.Time
	notes  *notifier
	disk   *timeout.Disk

	dirs   map[string]*dir // by path; "" is the root
	watch  map[int]*watch
	linked map[string]string // resolved target of each symlinked file

	rescan  bool                 // the next Take must scan the whole tree
	absent  error                // why the root cannot be watched
	retry   time.Time            // when to try the root again
	faults  map[string]error     // why a directory cannot be watched, by path
	look    map[string]bool      // files to report in the next Take
	fading  map[string]bool      // files that vanished since the last Take
	waiting map[string]time.Time // when to check each path that is settling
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

type what int

const (
	nothing what = iota
	written      // closed after writing, or moved here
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
	what what
}

// Changes describes what happened since the last Take.
type Seen struct {
	Look   []string         // sorted files to read now; Read returns ErrGone for deleted ones
	Fading []string         // sorted files that just disappeared and may still be replaced
	Faults map[string]error // directories that cannot be watched, by path; "" is the root
	First  time.Time        // arrival time of the oldest event; zero if there was none
	Next   time.Time        // when to call Take even without a wake-up; zero if not needed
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
		faults: map[string]error{}, look: map[string]bool{}, fading: map[string]bool{}, waiting: map[string]time.Time{},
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
	if t.notes, err = newNotifier(t.now); err != nil {
		return nil, err
	}
	cfg.Disk.Wake = t.notes.poke
	t.disk = timeout.New(cfg.Disk)
	return t, nil
}

// Close stops watching.
func (t *Tree) Close() {
	t.disk.Close()
	t.notes.close()
}

// Wake returns a channel that receives a value when Take should be called.
func (t *Tree) Wake() <-chan struct{} { return t.notes.wake }

// Take processes pending events and returns the changes since the last call.
func (t *Tree) Take() Seen {
	events, first, overflow := t.notes.take()
	for _, e := range events {
		t.handle(e)
	}
	for _, name := range t.disk.Answered() {
		t.answered(name)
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
	seen := Seen{
		Look: slices.Sorted(maps.Keys(t.look)), First: first,
		Fading: slices.Sorted(maps.Keys(t.fading)), Faults: maps.Clone(t.faults),
	}
	for _, p := range seen.Look {
		t.follow(p)
	}
	clear(t.look)
	clear(t.fading)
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
	if !wanted(path.Base(p)) {
		return
	}
	t.look[p] = true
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
		case e.what == self && p == "":
			t.detach()
			t.rescan = true
		case e.what == ended:
			t.unregister(p)
		case e.name != "":
			t.entry(p, e)
		}
	}
	if w.parent != "" && e.name == w.parent && (e.what == written || e.what == created) {
		t.rescan = true
	}
	for _, p := range w.targets[e.name] {
		if e.what == written {
			t.atOnce(p)
		} else {
			t.later(p)
		}
	}
	if e.what == ended {
		delete(t.watch, e.wd)
	}
}

// entry handles an event for one entry of directory p.
func (t *Tree) entry(p string, e event) {
	d, at := t.dirs[p], path.Join(p, e.name)
	if d == nil {
		return
	}
	if !wanted(e.name) {
		t.beside(p, d)
	}
	if strings.HasPrefix(e.name, ".") {
		return
	}
	switch e.what {
	case removed:
		if d.subs[e.name] {
			t.drop(at)
		}
		if d.files[e.name] {
			d.forget(e.name)
			t.fade(at)
		}
	case written, created:
		t.appeared(d, at, e)
	case touched:
		if d.subs[e.name] || wanted(e.name) {
			t.later(at)
		}
	case nothing, self, ended:
	}
}

// appeared handles an entry that was created, written or renamed into place.
func (t *Tree) appeared(d *dir, at string, e event) {
	name := path.Base(at)
	info, err := t.lstat(at)
	if err != nil {
		if wanted(name) && !e.dir {
			t.later(at)
		}
		return
	}
	link, isFolder := isLink(info), info.IsDir()
	if link {
		isFolder = t.leadsToFolder(d, at)
	}
	if d.subs[name] && !isFolder {
		t.drop(at)
	}
	switch {
	case isFolder:
		d.addSub(name, link)
		t.scan(at)
	case !wanted(name):
	case e.what == written || link || links(info) > 1:
		d.addFile(name, link)
		t.atOnce(at)
	default: // probably still being written; check later in case no close event follows
		d.addFile(name, link)
		t.later(at)
	}
}

// recheckLinks checks the symlinks in directory p after a non-manifest entry changed, because they may
// resolve through that entry.
func (t *Tree) beside(p string, d *dir) {
	for _, name := range slices.Sorted(maps.Keys(d.links)) {
		if at := path.Join(p, name); d.subs[name] {
			t.scan(at)
		} else {
			t.atOnce(at)
		}
	}
}

func (t *Tree) atOnce(p string) {
	delete(t.waiting, p)
	delete(t.fading, p)
	t.look[p] = true
}

func (t *Tree) later(p string) {
	if _, already := t.waiting[p]; !already {
		t.waiting[p] = t.now().Add(t.settle)
	}
}

func (t *Tree) fade(p string) {
	delete(t.look, p)
	t.fading[p] = true
	t.later(p)
}

func (t *Tree) abs(p string) string { return filepath.Join(t.root, filepath.FromSlash(p)) }

func parent(p string) string {
	if i := strings.LastIndexByte(p, '/'); i >= 0 {
		return p[:i]
	}
	return ""
}

// isManifest reports whether name is a manifest file name.
func wanted(name string) bool {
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
