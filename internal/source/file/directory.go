package file

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/internal/source/file/state"
	"aether.io/aether/internal/source/file/timeout"
	"aether.io/aether/internal/source/file/watch"
	"aether.io/aether/internal/source/manifest"
)

// DirectoryConfig configures a Directory.
type DirectoryConfig struct {
	Dir       string         // manifest directory
	StateDir  string         // holds source/ and last-good/; must be outside Dir or a hidden directory in it
	Validator *crd.Validator // defaults to the embedded CRDs
	Log       *slog.Logger   // nil discards logs
	// Progress, if set, is called every few seconds during a long load with the number of files done.
	// Calls come from any goroutine but never overlap.
	Progress func(done, of int)
	Now      func() time.Time // timestamps objects and problems; defaults to time.Now
	// Foreign, if set, receives a file's objects of unsupported kinds that have targets, whenever they
	// may have changed. It is called from the goroutine of Run and must not block.
	Foreign func(file string, objects []*foreign.Object)
}

// Directory is a source that reads manifests from a directory.
//
// Like an API server, it ignores the uid, resourceVersion and generation in a manifest. An object's
// creation time is when it was first recorded in the state directory. Only the first load into a state
// directory without objects obeys creationTimestamp, so no later file displaces a recorded object. An
// object's generation counts the changes outside its metadata.
type Directory struct {
	dir, state, journal, copies, position string

	decoder    *manifest.Decoder
	disk       timeout.Config // set only by tests
	onProgress func(done, of int)
	onForeign  func(string, []*foreign.Object)
	rewrite    run.Signal // signaled by Rewrite
	log        *slog.Logger
	now        func() time.Time
}

// NewDirectory validates cfg and returns a Directory. It returns [crd.ErrMissing] if the Gateway API
// CRDs cannot be found.
func NewDirectory(cfg DirectoryConfig) (*Directory, error) {
	if cfg.Dir == "" || cfg.StateDir == "" {
		return nil, errors.New("file source: a manifest directory and a state directory are required")
	}
	dir, err := filepath.Abs(cfg.Dir)
	if err != nil {
		return nil, err
	}
	state, err := filepath.Abs(cfg.StateDir)
	if err != nil {
		return nil, err
	}
	if inside, err := filepath.Rel(dir, state); err == nil && !strings.HasPrefix(inside, "..") && !strings.HasPrefix(inside, ".") {
		return nil, fmt.Errorf("state directory %s must not be inside the manifest directory %s", state, dir)
	}
	if dir == state {
		return nil, fmt.Errorf("state directory %s must differ from the manifest directory", state)
	}
	if cfg.Validator == nil {
		if cfg.Validator, err = crd.New(); err != nil {
			return nil, err
		}
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Progress == nil {
		cfg.Progress = func(int, int) {}
	}
	if cfg.Foreign == nil {
		cfg.Foreign = func(string, []*foreign.Object) {}
	}
	return &Directory{
		dir:      dir,
		state:    state,
		journal:  filepath.Join(state, "source", "objects.jsonl"),
		position: filepath.Join(state, "source", "position.json"),
		copies:   filepath.Join(state, "last-good"),
		decoder:  manifest.NewDecoder(cfg.Validator),
		log:      cfg.Log, now: cfg.Now, onProgress: cfg.Progress, onForeign: cfg.Foreign, rewrite: run.NewSignal(),
	}, nil
}

// Rewrite schedules a write of all persisted state. Call it after the state directory was recreated.
func (d *Directory) Rewrite() { d.rewrite.Send() }

// Run watches the directory and calls sink with each batch, from the calling goroutine. The first
// batch has all objects. Changes that arrive while sink is busy are merged into one batch.
//
// Run returns nil when ctx is done. It returns an error if sink fails, if the state directory is
// unusable ([state.ErrUnsafe]), or if at startup the directory is unreadable and has no saved copies.
func (d *Directory) Run(ctx context.Context, sink func(context.Context, source.Batch) error) error {
	f, err := d.open()
	if err != nil {
		return err
	}
	defer f.close()
	for {
		first := !f.synced
		batch, next, err := f.next(ctx)
		if first && err == nil {
			f.writer.Notify() // a large first batch keeps the sink busy on one core, so the writes can use another
		}
		if err == nil && batch != nil {
			err = sink(ctx, *batch)
		}
		f.writer.Notify() // persist after the sink, to keep disk writes off the propagation path
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		timer := time.NewTimer(next)
		select {
		case <-ctx.Done():
			timer.Stop()
			return nil
		case <-f.tree.Wake():
		case <-f.writer.FaultChanged():
		case <-d.rewrite:
			f.rewriteAll()
		case <-timer.C:
		}
		timer.Stop()
	}
}

// session holds the state of one call to Run.
type session struct {
	*Directory
	tree     *watch.Tree
	index    *index
	position *state.Position
	writer   *state.Writer
	rank     map[object.Kind]int

	synced   bool
	problems []source.Problem // sorted; shared with batches, so replaced and never modified
	restored map[string]bool  // files loaded from saved copies because their directory is unreadable
}

func (d *Directory) open() (*session, error) {
	if err := os.MkdirAll(d.state, 0o700); err != nil {
		return nil, fmt.Errorf("create the state directory: %w", err)
	}
	position, lost, err := state.OpenPosition(d.position, d.now())
	if err != nil {
		return nil, fmt.Errorf("open the watermark file: %w", err)
	}
	if lost != nil {
		d.log.Warn("cannot read the watermark file; starting a new epoch", logkey.File, d.position, logkey.Error, lost)
	}
	records, lines, bad, err := state.ReadRecords(d.journal)
	if err == nil && bad > 0 {
		err = fmt.Errorf("%d of %d lines cannot be read", bad, lines)
	}
	if err != nil {
		d.log.Warn("cannot read all object records; affected objects get a new UID, generation and creation time", logkey.File, d.journal, logkey.Error, err)
		lines = math.MaxInt32 // forces a rewrite of the journal
	}
	// Exclude the state directory, so that a symlink to it does not turn saved copies into manifests.
	t, err := watch.Open(watch.Config{Root: d.dir, Except: d.state, Disk: d.disk})
	if err != nil {
		return nil, err
	}
	f := &session{
		Directory: d, tree: t, index: newIndex(), position: position,
		writer: state.NewWriter(state.WriterConfig{Journal: d.journal, Copies: d.copies, Records: records, Lines: lines, Log: d.log}),
		rank:   ranks(), restored: map[string]bool{},
	}
	go f.writer.Run()
	return f, nil
}

func (f *session) close() {
	f.tree.Close()
	f.writer.Close()
}

// next processes pending file changes. The batch is nil if nothing changed. The caller must call next
// again after wait, even without an event.
func (f *session) next(ctx context.Context) (batch *source.Batch, wait time.Duration, err error) {
	seen, first, now := f.tree.Take(), !f.synced, f.now()
	touched := newTouched()
	if first && len(seen.Faults) > 0 {
		if err := f.restoreUnder(ctx, seen.Faults, touched); err != nil {
			return nil, 0, err
		}
	}
	load := f.loadAll(ctx, f.withTemplates(f.withRestored(seen)))
	if err := ctx.Err(); err != nil { // the load is incomplete
		return nil, 0, err
	}
	var files []string
	for i := range load {
		if f.index.apply(load[i], touched) {
			files = append(files, load[i].path)
		}
	}
	for _, path := range seen.Vanished {
		f.index.markVanished(path, touched)
	}
	if first {
		f.inheritCopies(ctx, touched)
	}
	settled := f.index.settle(touched)
	for _, path := range files {
		f.saveFile(path)
	}
	for path := range touched.inherited {
		f.saveFile(path)
	}
	for path, objects := range touched.foreign {
		f.onForeign(path, objects)
	}
	changes := f.emit(settled, now)
	problems := f.index.review(touched, now)
	problems = f.reviewFaults(seen.Faults, now) || problems
	problems = f.reviewState(now) || problems
	if first {
		f.forget()
	}
	wait = time.Hour
	if !seen.Next.IsZero() {
		wait = max(0, time.Until(seen.Next))
	}
	if again := f.position.Retry(); !again.IsZero() {
		wait = min(wait, max(0, time.Until(again)))
	}
	f.synced = true
	if !first && !problems && len(changes) == 0 {
		return nil, wait, nil
	}
	if problems {
		f.problems = sortedProblems(f.index.problems)
	}
	noticed := seen.First
	if noticed.IsZero() {
		noticed = now
	}
	return &source.Batch{
		Changes: changes, Mark: f.position.Mark(), Synced: true,
		Problems: f.problems, Files: files, Noticed: noticed,
	}, wait, nil
}

// emit converts replacements to changes and assigns the metadata that an API server would set.
func (f *session) emit(replacements []replaced, now time.Time) []object.Change {
	changes := make([]object.Change, 0, len(replacements))
	for _, r := range replacements {
		changes = append(changes, object.Change{Key: r.key, Rejection: r.refused, Implied: r.implied()})
	}
	slices.SortFunc(changes, compareChanges(f.rank)) // sort first, so that positions increase in the same order
	byKey := make(map[object.Key]replaced, len(replacements))
	for _, r := range replacements {
		byKey[r.key] = r
	}
	importing := !f.synced && len(f.writer.Keys()) == 0
	for i := range changes {
		key := changes[i].Key
		at := f.position.Advance(key.Kind)
		v := byKey[key].now
		before, known := f.writer.Record(key)
		if v == nil {
			if known {
				f.writer.SaveRecord(key, state.Record{Key: key.String(), Gone: true})
			}
			continue
		}
		r := before
		if !known {
			r.Key = key.String()
		}
		r.Update(v.content, now)
		if importing {
			r.Created = v.declaredCreation(now)
		}
		if r != before {
			f.writer.SaveRecord(key, r)
		}
		changes[i].Object = v.stamped(&r, at)
		if byKey[key].closed {
			changes[i].Object = markClosed(changes[i].Object)
		}
	}
	return changes
}

// stamped returns the version's object with the metadata from r and the resourceVersion at.
func (v *version) stamped(r *state.Record, at uint64) object.Object {
	o := v.object
	if v.shared { // emitted objects are immutable
		o = o.DeepCopyObject().(object.Object)
	}
	v.object, v.shared = o, true
	o.SetUID(r.UID())
	o.SetGeneration(r.Generation)
	o.SetCreationTimestamp(metav1.NewTime(r.Created))
	o.SetResourceVersion(fmt.Sprint(at))
	return o
}

// forget drops the records and copies of objects deleted while the source was not running.
func (f *session) forget() {
	for _, key := range f.writer.Keys() {
		if f.index.live[key] == nil {
			f.writer.SaveRecord(key, state.Record{Key: key.String(), Gone: true})
		}
	}
	f.writer.KeepOnly(slices.Collect(maps.Keys(f.index.files)))
}

// rewriteAll writes all persisted state again.
func (f *session) rewriteAll() {
	f.position.Rewrite()
	f.writer.Rewrite()
	for path := range f.index.files {
		f.saveFile(path)
	}
}

// saveFile schedules a saved copy of the file's last good objects.
func (f *session) saveFile(path string) {
	file := f.index.files[path]
	if file == nil {
		f.writer.SaveFile(path, nil)
		return
	}
	var raws [][]byte
	for _, c := range file.declarations {
		if c.good != nil {
			raws = append(raws, c.good.raw)
		}
	}
	f.writer.SaveFile(path, raws)
}

// reviewFaults updates the problems of unreadable directories and reports whether they changed.
func (f *session) reviewFaults(faults map[string]error, now time.Time) bool {
	changed := false
	for path := range f.index.problems {
		if folder, ok := strings.CutSuffix(path, "/"); ok && faults[folder] == nil {
			changed = setProblems(f.index.problems, path, nil, nil, now) || changed
		}
	}
	for folder, err := range faults {
		p := source.Problem{Severity: source.Refused, File: folder, Message: fmt.Sprintf("%v; the objects last read from it stay in effect", err)}
		changed = setProblems(f.index.problems, folder+"/", []source.Problem{p}, nil, now) || changed
	}
	return changed
}

// reviewState updates the problems of the state directory and reports whether they changed. Their key
// cannot collide with that of a manifest or directory.
func (f *session) reviewState(now time.Time) bool {
	const key = "state"
	var problems []source.Problem
	add := func(err error, consequence string) {
		if err != nil {
			problems = append(problems, source.Problem{Severity: source.Warning, File: f.state, Message: err.Error() + "; " + consequence})
		}
	}
	f.position.Reserve()
	add(f.position.Fault(), "will retry; manifests still take effect, but until then proxies cannot determine the order of changes")
	add(f.writer.Fault(), "will retry; manifests still take effect, but a restart would restore outdated creation times and last good versions")
	return setProblems(f.index.problems, key, problems, nil, now)
}
