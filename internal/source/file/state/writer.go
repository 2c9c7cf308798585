package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// writeDelay postpones disk writes, so that they do not compete with propagating the change.
const writeDelay = 20 * time.Millisecond

// Writer persists object records and last good copies in the background, so that batches never wait
// for the disk. It retries failed writes. If the process is killed, unwritten changes are treated as
// edits made while it was stopped. Positions need a stronger guarantee; see [Position].
type Writer struct {
	journal      string // path of the record journal
	copies       string // directory of saved copies
	log          *slog.Logger
	wake         run.Signal    // signaled by Notify
	faultChanged run.Signal    // signals that Fault has changed
	stop         chan struct{} // closed by Close
	done         chan struct{} // closed when Run has returned

	mu      sync.Mutex // guards the fields below, except lines
	records map[object.Key]Record
	files   map[string][][]byte // pending copies by manifest path; nil deletes the copy
	all     map[object.Key]Record
	prune   map[string]bool // if not nil, the next write deletes all copies not named here
	fault   error           // error from the last write
	rewrite bool            // the whole journal must be rewritten

	lines int // length of the journal; used only by Run
}

// WriterConfig configures a Writer.
type WriterConfig struct {
	Journal string                 // path of the record journal
	Copies  string                 // directory of saved copies; created on first use
	Records map[object.Key]*Record // the result of ReadRecords
	Lines   int                    // length of the journal; a very large value forces a rewrite
	Log     *slog.Logger           // nil discards logs
}

// NewWriter returns a Writer. The caller must start Run exactly once and stop it with Close.
func NewWriter(cfg WriterConfig) *Writer {
	w := &Writer{
		journal: cfg.Journal, copies: cfg.Copies, lines: cfg.Lines, log: cfg.Log,
		wake: run.NewSignal(), faultChanged: run.NewSignal(), stop: make(chan struct{}), done: make(chan struct{}),
		records: map[object.Key]Record{}, files: map[string][][]byte{}, all: map[object.Key]Record{},
	}
	if w.log == nil {
		w.log = slog.New(slog.DiscardHandler)
	}
	for key, r := range cfg.Records {
		w.all[key] = *r
	}
	return w
}

// Fault returns the error from the last write, or nil.
func (w *Writer) Fault() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fault
}

// FaultChanged returns a channel that receives a value when Fault changes.
func (w *Writer) FaultChanged() <-chan struct{} { return w.faultChanged }

// Record returns an object's latest record, whether or not it has been written.
func (w *Writer) Record(key object.Key) (r Record, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r, ok = w.all[key]
	return r, ok
}

// Keys returns the objects that have a record.
func (w *Writer) Keys() []object.Key {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Keys(w.all))
}

// SaveRecord queues a record for writing.
func (w *Writer) SaveRecord(key object.Key, r Record) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.records[key] = r
	if r.Gone {
		delete(w.all, key)
	} else {
		w.all[key] = r
	}
}

// SaveFile queues the last good objects of a manifest file. An empty list deletes the copy.
func (w *Writer) SaveFile(path string, raws [][]byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.files[path] = raws
}

// Rewrite queues all records again. Call it if the journal may have been deleted.
func (w *Writer) Rewrite() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rewrite = true
}

// KeepOnly queues the deletion of all copies except those of the given manifests.
func (w *Writer) KeepOnly(paths []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.prune = map[string]bool{}
	for _, p := range paths {
		w.prune[copyName(p)] = true
	}
}

// Notify schedules a write of everything queued.
func (w *Writer) Notify() { w.wake.Send() }

// Close flushes pending writes and waits for Run to return.
func (w *Writer) Close() {
	close(w.stop)
	<-w.done
}

// Run writes queued changes until Close is called, then makes one final attempt.
func (w *Writer) Run() {
	defer close(w.done)
	var retry <-chan time.Time // nil unless the last write failed
	delays := backoff.Exact(firstRetry, lastRetry)
	for stopped := false; !stopped; {
		select {
		case <-w.stop:
			stopped = true
		case <-retry:
		case <-w.wake:
			if retry != nil { // the retry will include this change
				continue
			}
			select {
			case <-w.stop:
				stopped = true
			case <-time.After(writeDelay):
			}
		}
		if w.setFault(w.write()); w.Fault() == nil {
			retry = nil
			delays.Reset()
			continue
		}
		retry = time.After(delays.Next())
	}
}

// write writes everything queued and requeues what fails.
func (w *Writer) write() error {
	w.mu.Lock()
	records, files, prune := w.records, w.files, w.prune
	w.records, w.files, w.prune = map[object.Key]Record{}, map[string][][]byte{}, nil
	w.mu.Unlock()
	var fault error
	if err := w.append(records); err != nil {
		fault = fmt.Errorf("write %s: %w", w.journal, cause(err))
		w.mu.Lock()
		requeue(w.records, records)
		w.mu.Unlock()
	}
	if prune != nil { // prune first, because files may have been queued after KeepOnly
		if err := w.pruneCopies(prune); err != nil {
			w.log.Warn("cannot delete the saved copies of removed manifests", logkey.File, w.copies, logkey.Error, err)
		}
	}
	failed := map[string][][]byte{}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if err := w.copy(path, files[path]); err != nil {
			failed[path] = files[path]
			fault = cmp.Or(fault, fmt.Errorf("save a copy of %s in %s: %w", path, w.copies, cause(err)))
		}
	}
	w.mu.Lock()
	requeue(w.files, failed)
	w.mu.Unlock()
	return fault
}

// requeue adds failed entries to pending, unless pending has a newer value.
func requeue[K comparable, V any](pending, failed map[K]V) {
	for key, v := range failed {
		if _, newer := pending[key]; !newer {
			pending[key] = v
		}
	}
}

// cause strips file paths from an error, because internal file names mean nothing to users.
func cause(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	if l, ok := errors.AsType[*os.LinkError](err); ok {
		return l.Err
	}
	return err
}

// setFault records the result of a write, and logs and signals it if it changed.
func (w *Writer) setFault(fault error) {
	w.mu.Lock()
	before := w.fault
	w.fault = fault
	w.mu.Unlock()
	switch {
	case fault == nil && before == nil, fault != nil && before != nil && fault.Error() == before.Error():
		return
	case fault == nil:
		w.log.Info("manifest state saved after an earlier failure")
	default:
		w.log.Warn("cannot save manifest state; will retry", logkey.Error, fault)
	}
	w.faultChanged.Send()
}

// append adds records to the journal. It compacts the journal when most lines are obsolete.
func (w *Writer) append(records map[object.Key]Record) error {
	w.mu.Lock()
	if len(records) == 0 && !w.rewrite {
		w.mu.Unlock()
		return nil
	}
	rewrite := w.rewrite || w.lines+len(records) > 2*len(w.all)+1024
	if rewrite {
		records = maps.Clone(w.all)
	}
	w.mu.Unlock()
	var lines bytes.Buffer
	for _, key := range slices.SortedFunc(maps.Keys(records), object.Key.Compare) {
		line, err := json.Marshal(records[key])
		if err != nil {
			return err
		}
		lines.Write(append(line, '\n'))
	}
	if err := os.MkdirAll(filepath.Dir(w.journal), 0o700); err != nil {
		return err
	}
	if rewrite {
		if err := replaceFile(w.journal, lines.Bytes()); err != nil {
			return err
		}
		w.lines = len(records)
		w.mu.Lock()
		w.rewrite = false
		w.mu.Unlock()
		return nil
	}
	f, err := os.OpenFile(w.journal, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(lines.Bytes())
	if err = errors.Join(err, f.Close()); err != nil {
		w.lines = math.MaxInt32 // force a rewrite, because the last line may be incomplete
		return err
	}
	w.lines += len(records)
	return nil
}

func (w *Writer) copy(path string, raws [][]byte) error {
	name := filepath.Join(w.copies, copyName(path))
	if len(raws) == 0 {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	data, err := encodeCopy(path, raws)
	if err != nil {
		return err
	}
	if createFile(name, data) == nil {
		return nil
	}
	if err := os.MkdirAll(w.copies, 0o700); err != nil {
		return err
	}
	if old, err := os.ReadFile(name); err == nil && bytes.Equal(old, data) {
		return nil
	}
	return replaceFile(name, data)
}

func (w *Writer) pruneCopies(keep map[string]bool) error {
	entries, err := os.ReadDir(w.copies)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if isCopy(e.Name()) && !keep[e.Name()] {
			err = errors.Join(err, os.Remove(filepath.Join(w.copies, e.Name())))
		}
	}
	return err
}
