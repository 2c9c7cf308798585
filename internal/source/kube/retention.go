package kube

import (
	"maps"
	"sync"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
)

const (
	// spareBytes limits the memory of Secrets and ConfigMaps that nothing references. In most clusters
	// all of them fit, so a new reference takes effect without a request.
	spareBytes = 8 << 20
	// objectOverhead estimates the bytes that the controller needs for an object beyond its encoded size.
	objectOverhead = 2 << 10
	// namespaceBytes limits the memory of one namespace's referenced Secrets and ConfigMaps. About 8,000
	// certificates fit.
	namespaceBytes = 64 << 20
)

// retention decides which Secrets and ConfigMaps are held in memory. Referenced ones are held while they fit in
// their namespace's quota. The rest are rejected, and fetched again when they fit. Unreferenced ones are held while
// they fit in spareBytes. The rest are skipped, and fetched when a reference appears (ADR 0042).
// It is safe for concurrent use, and its mutex is taken after those of the mirrors and the batcher.
type retention struct {
	pinned func(object.Key) bool // objects that count as referenced; may be nil
	wake   run.Signal            // signals that an object is missing

	mu         sync.Mutex                  // guards the fields below
	references map[object.Key][]object.Key // by referencing object
	referenced map[object.Key]int          // number of references to each object
	spare      map[object.Key]int          // size of each object that was admitted without a reference
	free       int                         // the unused part of spareBytes
	skipped    map[object.Key]uint64       // position of each object whose latest version was skipped
	missing    map[object.Key]uint64       // the skipped objects that are referenced, unless they are known not to fit
	quota      namespaceQuota

	keySecrets map[object.Key]object.Key // the Secret with the API keys of each AuthPolicy
	keyUsers   map[object.Key]int        // number of those references to each Secret
	partial    map[object.Key]uint64     // position of each Secret that is held without some entries
}

func newRetention() *retention {
	return &retention{
		wake: run.NewSignal(), references: map[object.Key][]object.Key{}, referenced: map[object.Key]int{},
		spare: map[object.Key]int{}, free: spareBytes, skipped: map[object.Key]uint64{}, missing: map[object.Key]uint64{},
		quota:      newNamespaceQuota(namespaceBytes),
		keySecrets: map[object.Key]object.Key{}, keyUsers: map[object.Key]int{}, partial: map[object.Key]uint64{},
	}
}

func (r *retention) isPinned(k object.Key) bool { return r.pinned != nil && r.pinned(k) }

// admit sets v.object if this version of a trimmed object is to be held. If the version exceeds its namespace's
// quota, admit sets a stand-in and a reason instead.
func (r *retention) admit(v *received, o object.Object) {
	k := v.key
	encoded, ok := o.(interface{ Size() int })
	if !ok || !k.Kind.IsCredential() || r.isPinned(k) {
		v.object = o
		return
	}
	size := encoded.Size() + objectOverhead
	r.mu.Lock()
	defer r.mu.Unlock()
	switch growth := size - r.spare[k]; {
	case r.referenced[k] > 0 && !r.quota.fits(k, size):
		v.object, v.reason, v.excess = withoutContent(o), r.quota.reason(k), size
	case r.referenced[k] > 0:
		v.object = o
		r.release(k)
		r.charge(k, size)
	case growth <= r.free:
		v.object = o
		r.spare[k] += growth
		r.free -= growth
		r.charge(k, 0)
	}
}

// track updates the references of a changed object.
func (r *retention) track(c object.Change) {
	d, _ := routing.Describe(c.Key.Kind)
	if d.Credentials == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.trackKeys(c)
	for _, to := range r.references[c.Key] {
		if r.referenced[to]--; r.referenced[to] == 0 {
			delete(r.referenced, to)
			delete(r.missing, to)
		}
	}
	delete(r.references, c.Key)
	if c.Object == nil {
		return
	}
	r.references[c.Key] = d.Credentials(c.Object)
	for _, to := range r.references[c.Key] {
		r.referenced[to]++
		r.updateMissing(to)
	}
}

// stored records the version of an object that a mirror has applied or skipped.
func (r *retention) stored(v *received) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.record(v)
}

// deleted forgets an object.
func (r *retention) deleted(k object.Key) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.release(k)
	delete(r.skipped, k)
	delete(r.missing, k)
	delete(r.partial, k)
	r.quota.setExcess(k, 0)
	r.charge(k, 0)
}

// listed records a full list, and forgets the other objects of that watch.
func (r *retention) listed(w watchKey, list map[object.Key]*received) {
	gone := func(k object.Key, _ uint64) bool { return w.covers(k) && list[k] == nil }
	r.mu.Lock()
	defer r.mu.Unlock()
	for k := range r.skipped {
		if gone(k, 0) {
			delete(r.skipped, k)
			r.quota.setExcess(k, 0)
		}
	}
	maps.DeleteFunc(r.missing, gone)
	maps.DeleteFunc(r.partial, gone)
	for k := range r.spare {
		if gone(k, 0) {
			r.release(k)
		}
	}
	for k := range r.quota.sizes {
		if gone(k, 0) {
			r.charge(k, 0)
		}
	}
	for _, v := range list {
		r.record(v)
	}
}

// complete reports whether every referenced object that exists is held or rejected.
func (r *retention) complete() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.missing) == 0
}

// wanted returns the objects to fetch, each with the position of its skipped version.
func (r *retention) wanted() map[object.Key]uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.missing)
}

// stillWanted reports whether an entry of wanted is current.
func (r *retention) stillWanted(k object.Key, at uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, missing := r.missing[k]
	return missing && now == at
}

// The callers of the following methods must hold mu.

func (r *retention) record(v *received) {
	r.quota.setExcess(v.key, v.excess)
	if v.object == nil || v.excess > 0 {
		r.skipped[v.key] = position(v.version)
	} else {
		delete(r.skipped, v.key)
	}
	delete(r.partial, v.key)
	if v.partial && v.object != nil {
		r.partial[v.key] = position(v.version)
	}
	r.updateMissing(v.key)
}

func (r *retention) release(k object.Key) {
	r.free += r.spare[k]
	delete(r.spare, k)
}

// charge sets the size with which an object counts toward its namespace's quota. That changes which of the
// namespace's rejected objects fit.
func (r *retention) charge(k object.Key, size int) {
	if r.quota.set(k, size) {
		for rejected := range r.quota.excess[k.Namespace] {
			r.updateMissing(rejected)
		}
	}
}

func (r *retention) updateMissing(k object.Key) {
	at, skipped := r.skipped[k]
	if !skipped && r.keyUsers[k] > 0 {
		at, skipped = r.partial[k]
	}
	if !skipped || r.referenced[k] == 0 || r.quota.stillExceeds(k) {
		delete(r.missing, k)
		return
	}
	r.missing[k] = at
	r.wake.Send()
}
