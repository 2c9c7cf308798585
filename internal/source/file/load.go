package file

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/file/state"
	"aether.io/aether/internal/source/file/watch"
	"aether.io/aether/internal/source/manifest"
	"aether.io/aether/internal/source/validate"
)

// loadAll reads and validates files, in parallel if there are several. It does not modify the index.
// Results are in the order of paths.
func (f *session) loadAll(ctx context.Context, paths []string) []loaded {
	out := make([]loaded, len(paths))
	progress := &progress{of: len(paths), onProgress: f.onProgress, every: progressInterval, due: time.Now().Add(progressInterval)}
	if len(paths) < 4 {
		for i, p := range paths {
			out[i] = f.load(ctx, p)
		}
		return out
	}
	// A goroutine for each file would have to grow its stack again each time.
	var workers sync.WaitGroup
	var taken atomic.Int64
	for range min(runtime.GOMAXPROCS(0), len(paths)) {
		workers.Go(func() {
			for i := taken.Add(1) - 1; i < int64(len(paths)) && ctx.Err() == nil; i = taken.Add(1) - 1 {
				out[i] = f.load(ctx, paths[i])
				progress.step(time.Now())
			}
		})
	}
	workers.Wait()
	return out
}

// progressInterval is the time between progress reports during a load.
const progressInterval = 3 * time.Second

// progress counts loaded files and reports the count periodically.
type progress struct {
	of         int
	onProgress func(done, of int)
	every      time.Duration

	mu   sync.Mutex // guards the fields below and serializes reports
	done int
	due  time.Time // time of the next report
}

// step counts one loaded file.
func (p *progress) step(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done++
	if now.After(p.due) && p.done < p.of {
		p.due = now.Add(p.every)
		p.onProgress(p.done, p.of)
	}
}

// load reads and validates one file without modifying the index.
func (f *session) load(ctx context.Context, p string) loaded {
	l := loaded{path: p}
	data, err := f.tree.Read(p)
	if errors.Is(err, watch.ErrGone) {
		l.gone = true
		return l
	}
	if err == nil {
		known := f.index.files[p]
		l.sum = sha256.Sum256(data)
		l.template = manifest.IsTemplate(p, data, f.exists)
		if l.unchanged = known != nil && known.sum == l.sum && known.template == l.template; l.unchanged {
			return l
		}
		parsed := manifest.ParseFile(p, data)
		l.documents, l.salvaged, l.skip, err = parsed.Documents, parsed.Salvaged, parsed.Skip, parsed.Err
	}
	if syntax, ok := errors.AsType[*manifest.SyntaxError](err); ok {
		l.doc, err = syntax.Document, syntax.Err
	}
	whole := err == nil
	if whole {
		whole = f.admit(ctx, &l)
	} else {
		l.err = fmt.Errorf("cannot be read: %w", err)
	}
	if l.template && !slices.ContainsFunc(l.admitted, func(a manifest.Admitted) bool { return a.Object != nil }) {
		l.skip = manifest.TemplateAdvice
	}
	if !whole && !f.synced { // at startup, fall back to the copy saved before the restart
		if objects, err := state.ReadCopy(f.copies, p); err == nil {
			l.prior = f.admitCopy(ctx, objects)
		}
	}
	return l
}

// exists reports whether the manifest directory has a readable file at p.
func (f *session) exists(p string) bool {
	_, err := f.tree.Read(p)
	return err == nil
}

// withTemplates adds the templates of each chart whose Chart.yaml is among the files to load, because
// that file decides whether they are skipped.
func (f *session) withTemplates(paths []string) []string {
	for _, chart := range paths {
		if path.Base(chart) != manifest.ChartFile {
			continue
		}
		under := path.Join(path.Dir(chart), "templates") + "/"
		for p, known := range f.index.files {
			if strings.HasPrefix(p, under) && !known.hasGood() && !slices.Contains(paths, p) {
				paths = append(paths, p)
			}
		}
	}
	return paths
}

// admit validates a file's documents and reports whether it found no errors. It skips unchanged
// documents, so editing one object in a large file costs one validation.
func (f *session) admit(ctx context.Context, l *loaded) bool {
	l.admitted = make([]manifest.Admitted, len(l.documents))
	l.reuse = make([]*declaration, len(l.documents))
	var before map[object.Key]*declaration
	if known := f.index.files[l.path]; known != nil {
		before = known.byKey()
	}
	good := true
	for i := range l.documents {
		doc := &l.documents[i]
		if doc.Key == (object.Key{}) {
			good = good && doc.Ignored()
			continue
		}
		// A retained declaration (number 0) lacks the document's findings and cannot be reused.
		if c := before[doc.Key]; c != nil && c.number > 0 && bytes.Equal(c.raw, doc.Raw) && !doc.CitesPositions() && !c.positional {
			l.reuse[i] = c
			continue
		}
		var old *manifest.Document
		if v := f.index.live[doc.Key]; v != nil && v.raw != nil {
			old = &manifest.Document{Key: doc.Key, Raw: v.raw}
		}
		l.admitted[i] = f.decode(ctx, doc, old)
		good = good && l.admitted[i].Object != nil
	}
	return good
}

// decode applies the API server's validation and the checks of package validate.
func (f *session) decode(ctx context.Context, doc, old *manifest.Document) manifest.Admitted {
	a := f.decoder.Decode(ctx, doc, old)
	if a.Object == nil {
		return a
	}
	if why := validate.Problem(a.Object); why != "" {
		a.Object = nil
		a.Findings = append(a.Findings, manifest.Finding{Severity: source.Refused, Path: "data", Message: why})
	}
	return a
}

// admitCopy builds declarations from a saved copy. It skips objects that the current CRDs reject,
// unless they need a stand-in.
func (f *session) admitCopy(ctx context.Context, objects []byte) []*declaration {
	documents, err := manifest.ParseJSON(objects)
	if err != nil {
		return nil
	}
	var out []*declaration
	for i := range documents {
		doc := &documents[i]
		if doc.Key == (object.Key{}) {
			continue
		}
		if a := f.decode(ctx, doc, nil); a.Object != nil {
			out = append(out, &declaration{key: doc.Key, raw: doc.Raw, good: newVersion(doc.Raw, a)})
		} else if v := fallback(doc.Key, doc.Raw, nil, nil); v != nil {
			out = append(out, &declaration{key: doc.Key, raw: doc.Raw, good: v})
		}
	}
	return out
}

// inheritCopies runs at startup. For each object without a good version it searches all saved copies,
// because the object's file may have been renamed while the source was stopped.
func (f *session) inheritCopies(ctx context.Context, t *touched) {
	orphans := f.index.orphans(t)
	if len(orphans) == 0 {
		return
	}
	copies, err := state.ReadCopies(f.copies)
	if err != nil {
		f.log.Warn("cannot read the saved copies of manifests", logkey.Error, err)
		return
	}
	for _, p := range slices.Sorted(maps.Keys(copies)) {
		for _, c := range f.admitCopy(ctx, copies[p]) {
			if orphans[c.key] {
				f.index.inherit(c.key, c.good, t)
				delete(orphans, c.key)
			}
		}
	}
}

// restoreUnder runs at startup and restores the files of unreadable directories from their saved
// copies. It fails if the root is unreadable and there are no copies.
func (f *session) restoreUnder(ctx context.Context, faults map[string]error, t *touched) error {
	copies, err := state.ReadCopies(f.copies)
	if err != nil {
		return err
	}
	if faults[""] != nil && len(copies) == 0 {
		return fmt.Errorf("read the manifests: %w", faults[""])
	}
	for p, objects := range copies {
		if covered(p, faults) {
			f.index.restore(p, f.admitCopy(ctx, objects), t)
			f.restored[p] = true
		}
	}
	return nil
}

// withRestored returns the files to load. It adds restored files whose directory has become readable,
// because the watcher never saw them and cannot report their deletion.
func (f *session) withRestored(seen watch.Changes) []string {
	paths := seen.Changed
	for p := range f.restored {
		if covered(p, seen.Faults) {
			continue
		}
		delete(f.restored, p)
		if _, already := slices.BinarySearch(seen.Changed, p); !already {
			paths = append(paths, p)
		}
	}
	return paths
}

// covered reports whether a file is under an unreadable directory.
func covered(p string, faults map[string]error) bool {
	if faults[""] != nil {
		return true
	}
	for dir := path.Dir(p); dir != "."; dir = path.Dir(dir) {
		if faults[dir] != nil {
			return true
		}
	}
	return false
}
