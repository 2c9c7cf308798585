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
)

// writeDelay postpones disk writes, so that they do not compete with propagating the change.
const lull = 20 * time.Millisecond

// Writer persists object records and last good copies in the background, so that batches never wait
// for the disk. It retries failed writes. If the process is killed, unwritten changes are treated as
// edits made while it was stopped. Positions need a stronger guarantee; see [Position].
type Keeper struct {
	journal string // path of the record journal
	copies  string // directory of saved copies
	log     *slog.Logger
	wake    chan struct{} // capacity 1; signaled by Notify
	news    chan struct{} // capacity 1; signals that Fault has changed
	stop    chan struct{} // closed by Close
	done    chan struct{} // closed when Run has returned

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
type KeeperConfig struct {
	Journal string                 // path of the record journal
	Copies  string                 // directory of saved copies; created on first use
	Records map[object.Key]*Record // the result of ReadRecords
	Lines   int                    // length of the journal; a very large value forces a rewrite
	Log     *slog.Logger           // nil discards logs
}

// NewWriter returns a Writer. The caller must start Run exactly once and stop it with Close.
func NewKeeper(cfg KeeperConfig) *Keeper {
	k := &Keeper{
		journal: cfg.Journal, copies: cfg.Copies, lines: cfg.Lines, log: cfg.Log,
		wake: make(chan struct{}, 1), news: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
		records: map[object.Key]Record{}, files: map[string][][]byte{}, all: map[object.Key]Record{},
	}
	if k.log == nil {
		k.log = slog.New(slog.DiscardHandler)
	}
	for key, r := range cfg.Records {
		k.all[key] = *r
	}
	return k
}

// Fault returns the error from the last write, or nil.
func (k *Keeper) Fault() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.fault
}

// FaultChanged returns a channel that receives a value when Fault changes.
func (k *Keeper) News() <-chan struct{} { return k.news }

// SaveRecord queues a record for writing.
func (k *Keeper) KeepRecord(key object.Key, r Record) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.records[key] = r
	if r.Gone {
		delete(k.all, key)
	} else {
		k.all[key] = r
	}
}

// SaveFile queues the last good objects of a manifest file. An empty list deletes the copy.
func (k *Keeper) KeepFile(path string, raws [][]byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.files[path] = raws
}

// Rewrite queues all records again. Call it if the journal may have been deleted.
func (k *Keeper) Rewrite() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.rewrite = true
}

// KeepOnly queues the deletion of all copies except those of the given manifests.
func (k *Keeper) KeepOnly(paths []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.prune = map[string]bool{}
	for _, p := range paths {
		k.prune[copyName(p)] = true
	}
}

// Notify schedules a write of everything queued.
func (k *Keeper) Notify() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Close flushes pending writes and waits for Run to return.
func (k *Keeper) Close() {
	close(k.stop)
	<-k.done
}

// Run writes queued changes until Close is called, then makes one final attempt.
func (k *Keeper) Run() {
	defer close(k.done)
	var retry <-chan time.Time // nil unless the last write failed
	delays := backoff.Exact(firstRetry, lastRetry)
	for stopped := false; !stopped; {
		select {
		case <-k.stop:
			stopped = true
		case <-retry:
		case <-k.wake:
			if retry != nil { // the retry will include this change
				continue
			}
			select {
			case <-k.stop:
				stopped = true
			case <-time.After(lull):
			}
		}
		if k.tell(k.write()); k.Fault() == nil {
			retry = nil
			delays.Reset()
			continue
		}
		retry = time.After(delays.Next())
	}
}

// write writes everything queued and requeues what fails.
func (k *Keeper) write() error {
	k.mu.Lock()
	records, files, prune := k.records, k.files, k.prune
	k.records, k.files, k.prune = map[object.Key]Record{}, map[string][][]byte{}, nil
	k.mu.Unlock()
	var fault error
	if err := k.append(records); err != nil {
		fault = fmt.Errorf("write %s: %w", k.journal, cause(err))
		k.mu.Lock()
		again(k.records, records)
		k.mu.Unlock()
	}
	if prune != nil { // prune first, because files may have been queued after KeepOnly
		if err := k.pruneCopies(prune); err != nil {
			k.log.Warn("cannot delete the saved copies of removed manifests", logkey.File, k.copies, logkey.Error, err)
		}
	}
	failed := map[string][][]byte{}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if err := k.copy(path, files[path]); err != nil {
			failed[path] = files[path]
			fault = cmp.Or(fault, fmt.Errorf("save a copy of %s in %s: %w", path, k.copies, cause(err)))
		}
	}
	k.mu.Lock()
	again(k.files, failed)
	k.mu.Unlock()
	return fault
}

// requeue adds failed entries to pending, unless pending has a newer value.
func again[K comparable, V any](pending, failed map[K]V) {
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
func (k *Keeper) tell(fault error) {
	k.mu.Lock()
	before := k.fault
	k.fault = fault
	k.mu.Unlock()
	switch {
	case fault == nil && before == nil, fault != nil && before != nil && fault.Error() == before.Error():
		return
	case fault == nil:
		k.log.Info("manifest state saved after an earlier failure")
	default:
		k.log.Warn("cannot save manifest state; will retry", logkey.Error, fault)
	}
	select {
	case k.news <- struct{}{}:
	default:
	}
}

// append adds records to the journal. It compacts the journal when most lines are obsolete.
func (k *Keeper) append(records map[object.Key]Record) error {
	k.mu.Lock()
	if len(records) == 0 && !k.rewrite {
		k.mu.Unlock()
		return nil
	}
	rewrite := k.rewrite || k.lines+len(records) > 2*len(k.all)+1024
	if rewrite {
		records = maps.Clone(k.all)
	}
	k.mu.Unlock()
	var lines bytes.Buffer
	for _, key := range slices.SortedFunc(maps.Keys(records), object.Key.Compare) {
		line, err := json.Marshal(records[key])
		if err != nil {
			return err
		}
		lines.Write(append(line, '\n'))
	}
	if err := os.MkdirAll(filepath.Dir(k.journal), 0o700); err != nil {
		return err
	}
	if rewrite {
		if err := replaceFile(k.journal, lines.Bytes()); err != nil {
			return err
		}
		k.lines = len(records)
		k.mu.Lock()
		k.rewrite = false
		k.mu.Unlock()
		return nil
	}
	f, err := os.OpenFile(k.journal, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(lines.Bytes())
	if err = errors.Join(err, f.Close()); err != nil {
		k.lines = math.MaxInt32 // force a rewrite, because the last line may be incomplete
		return err
	}
	k.lines += len(records)
	return nil
}

func (k *Keeper) copy(path string, raws [][]byte) error {
	name := filepath.Join(k.copies, copyName(path))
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
	if err := os.MkdirAll(k.copies, 0o700); err != nil {
		return err
	}
	if old, err := os.ReadFile(name); err == nil && bytes.Equal(old, data) {
		return nil
	}
	return replaceFile(name, data)
}

func (k *Keeper) pruneCopies(keep map[string]bool) error {
	entries, err := os.ReadDir(k.copies)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if isCopy(e.Name()) && !keep[e.Name()] {
			err = errors.Join(err, os.Remove(filepath.Join(k.copies, e.Name())))
		}
	}
	return err
}
