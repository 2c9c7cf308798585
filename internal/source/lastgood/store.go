// Package lastgood persists the last good version of each currently invalid object, so that it stays
// in effect across controller restarts on Kubernetes (ADR 0016). The source supplies the versions and
// loads them at startup. The leader writes them to a ConfigMap, encrypted because they can contain
// private keys. The package does not validate objects or track references.
package lastgood

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Limits on the stored objects. A TLS key pair takes about 6 KB.
const (
	MaxObjects = 256
	MaxBytes   = 768 << 10 // total JSON size before encryption
)

// Keys of the ConfigMap.
const (
	NamesKey      = "objects" // one Kind/namespace/name per line, for operators and for the next leader
	CiphertextKey = "sealed"  // the encrypted objects
)

const (
	pause = time.Second      // minimum time between writes
	retry = 10 * time.Second // delay after a failed write
	// reloads is how often Load reads undecryptable data again, once per pause. If the CA was replaced just
	// now, the leader is about to encrypt the data with the new key.
	reloads = 10
)

// Backend is the ConfigMap that holds the stored objects.
type Backend interface {
	Await(ctx context.Context) (configmap.Content, error)
	Save(ctx context.Context, c configmap.Content) error
}

// Config configures a [Store].
type Config struct {
	Backend Backend // required
	// Keys returns the 32-byte keys that all replicas share, or an error if there is none yet. The first
	// key encrypts, and any of them may decrypt. Required.
	Keys func() ([][]byte, error)
	// Await blocks until the key is available or ctx is done. Required.
	Await func(context.Context) error
	// Used reports which of the given objects the current configuration depends on. Required.
	Used func([]object.Key) map[object.Key]bool
	// Synced reports whether Used reflects the source's complete initial sync. Required.
	Synced  func() bool
	OnFault func(error)  // called when objects cannot be saved, and with nil on recovery; must not block
	Log     *slog.Logger // nil discards logs
}

// Store persists last good versions. It is safe for concurrent use.
type Store struct {
	c    Config
	wake run.Signal // signals that a write may be needed

	mu       sync.Mutex // guards the fields below
	versions map[object.Key]object.Object
	fault    run.LastError
	written  map[object.Key]bool // objects in the ConfigMap when it was last read or written
	savedKey []byte              // key of the last write by the running Run; nil before that write
}

// New validates c and returns a [Store].
func New(c Config) (*Store, error) {
	if c.Backend == nil || c.Keys == nil || c.Await == nil || c.Used == nil || c.Synced == nil {
		return nil, errors.New("last good store: the ConfigMap and the Keys, Await, Used and Synced functions are required")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.OnFault == nil {
		c.OnFault = func(error) {}
	}
	return &Store{c: c, wake: run.NewSignal(), versions: map[object.Key]object.Object{}, written: map[object.Key]bool{}}, nil
}

// Set records o as the last good version of an invalid object. A nil o removes the entry, once the
// object is fixed or deleted. The caller must not modify o afterwards.
func (k *Store) Set(key object.Key, o object.Object) {
	k.mu.Lock()
	if o == nil {
		delete(k.versions, key)
	} else {
		k.versions[key] = o
	}
	k.mu.Unlock()
	k.Notify()
}

// Notify schedules a check for unsaved changes. Call it when the key or the set of used objects may have
// changed.
func (k *Store) Notify() { k.wake.Send() }

// Load returns the stored versions. It blocks until the ConfigMap has been read and, if there is
// data, until the key is available. If some records are corrupt, it returns the others with an error.
func (k *Store) Load(ctx context.Context) (map[object.Key]object.Object, error) {
	text, err := k.read(ctx)
	for n := 0; n < reloads && errors.Is(err, ErrDecrypt) && run.Sleep(ctx, pause) == nil; n++ {
		text, err = k.read(ctx)
	}
	if err != nil || text == nil {
		return nil, err
	}
	var records []record
	if err := json.Unmarshal(text, &records); err != nil {
		return nil, errors.New("read last good versions: unrecognized format")
	}
	out := make(map[object.Key]object.Object, len(records))
	var bad []error
	for _, r := range records {
		at, o, err := r.decode()
		if err != nil {
			bad = append(bad, fmt.Errorf("read last good version: %w", err))
			continue
		}
		out[at] = o
	}
	return out, errors.Join(bad...)
}

// read returns the decrypted content of the ConfigMap, or nil if it has none.
func (k *Store) read(ctx context.Context) ([]byte, error) {
	content, err := k.c.Backend.Await(ctx)
	if err != nil {
		return nil, err
	}
	k.recordWritten(content)
	ciphertext := content.Binary[CiphertextKey]
	if len(ciphertext) == 0 {
		return nil, nil
	}
	if err := k.c.Await(ctx); err != nil {
		return nil, err
	}
	keys, err := k.c.Keys()
	for _, key := range keys {
		var text []byte
		if text, err = decrypt(key, ciphertext); err == nil {
			return text, nil
		}
	}
	return nil, fmt.Errorf("decrypt last good versions: %w", err)
}

// UsesCurrentKey reports whether Run has left the ConfigMap empty or encrypted with the first key, so that
// the other keys can be discarded.
func (k *Store) UsesCurrentKey() bool {
	keys, err := k.c.Keys()
	k.mu.Lock()
	defer k.mu.Unlock()
	return err == nil && bytes.Equal(keys[0], k.savedKey)
}

func (k *Store) setSavedKey(key []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.savedKey = key
}

// recordWritten records which objects the ConfigMap contains.
func (k *Store) recordWritten(c configmap.Content) {
	written := map[object.Key]bool{}
	for line := range strings.Lines(c.Text[NamesKey]) {
		if at, err := object.ParseKey(strings.TrimSuffix(line, "\n")); err == nil {
			written[at] = true
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.written = written
}

// Run saves changes until ctx is done. Only the leader may call it. Each call first reads the
// ConfigMap, which another leader may have changed.
func (k *Store) Run(ctx context.Context) error {
	content, err := k.c.Backend.Await(ctx)
	if err != nil {
		return err
	}
	k.recordWritten(content)
	defer k.setSavedKey(nil)
	last := ""
	var fault run.LastError
	for {
		wait := pause
		if k.c.Synced() {
			err = k.write(ctx, &last)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		changed := fault.Changed(err)
		if err != nil {
			wait = retry
			if changed {
				k.c.Log.Error("cannot save last good versions; will retry", logkey.Error, err, logkey.Wait, retry)
			}
			k.reportFault(fmt.Errorf("cannot save last good versions, so a restart would lose them: %w", err))
		}
		if k.sleep(ctx, wait, err == nil) != nil {
			return ctx.Err()
		}
	}
}

// sleep waits for d. If untilNotified is true, it then also waits for a change.
func (k *Store) sleep(ctx context.Context, d time.Duration, untilNotified bool) error {
	if err := run.Sleep(ctx, d); err != nil || !untilNotified {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-k.wake:
		return nil
	}
}

// write updates the ConfigMap if the key or the plaintext differs from *last, and then updates *last.
func (k *Store) write(ctx context.Context, last *string) error {
	text, names, overflow, err := k.choose()
	if err != nil {
		return err
	}
	content := configmap.Content{}
	this := ""
	var key []byte
	if keys, err := k.c.Keys(); err == nil {
		key = keys[0]
	} else if len(names) > 0 {
		return err
	}
	if len(names) > 0 {
		if this = string(key) + string(text); this == *last {
			k.reportFault(overflow)
			return nil
		}
		ciphertext, err := encrypt(key, text)
		if err != nil {
			return err
		}
		content = configmap.Content{Text: map[string]string{NamesKey: lines(names)}, Binary: map[string][]byte{CiphertextKey: ciphertext}}
	}
	k.mu.Lock()
	clean := len(names) == 0 && len(k.written) == 0
	k.mu.Unlock()
	if !clean {
		if err := k.c.Backend.Save(ctx, content); err != nil {
			return err
		}
		k.recordWritten(content)
	}
	*last = this
	k.setSavedKey(key)
	k.reportFault(overflow)
	return nil
}

// choose returns the plaintext to store and the keys of the objects in it. It selects objects that are
// in use or already stored. The overflow error describes any that exceed the limits.
func (k *Store) choose() (text []byte, names []object.Key, overflow, err error) {
	k.mu.Lock()
	versions, written := maps.Clone(k.versions), k.written
	k.mu.Unlock()
	keys := slices.SortedFunc(maps.Keys(versions), object.Key.Compare)
	if len(keys) == 0 {
		return nil, nil, nil, nil
	}
	used := k.c.Used(keys)
	keys = slices.DeleteFunc(keys, func(at object.Key) bool { return !used[at] && !written[at] })
	slices.SortStableFunc(keys, func(a, b object.Key) int { return rank(used[a]) - rank(used[b]) })
	var records []json.RawMessage
	var omitted []string
	size := 0
	for _, at := range keys {
		r, err := encode(at, versions[at])
		if err != nil {
			return nil, nil, nil, err
		}
		one, err := json.Marshal(r)
		if err != nil {
			return nil, nil, nil, fmt.Errorf("encode %s: %w", at, err)
		}
		if len(records) == MaxObjects || size+len(one) > MaxBytes {
			omitted = append(omitted, at.String())
			continue
		}
		size += len(one)
		records, names = append(records, one), append(names, at)
	}
	if text, err = json.Marshal(records); err != nil {
		return nil, nil, nil, fmt.Errorf("encode last good versions: %w", err)
	}
	if len(omitted) > 0 {
		overflow = fmt.Errorf("a restart would lose the last good versions of %d objects because the store is full (limits: %d objects, %d bytes); fix the invalid objects, starting with %s",
			len(omitted), MaxObjects, MaxBytes, omitted[0])
	}
	return text, names, overflow, nil
}

// rank sorts objects that are in use first.
func rank(used bool) int {
	if used {
		return 0
	}
	return 1
}

func lines(keys []object.Key) string {
	var out strings.Builder
	for _, k := range keys {
		out.WriteString(k.String() + "\n")
	}
	return out.String()
}

// reportFault calls OnFault when the error changes or clears.
func (k *Store) reportFault(err error) {
	k.mu.Lock()
	changed := k.fault.Changed(err)
	k.mu.Unlock()
	if changed {
		k.c.OnFault(err)
	}
}
