package incremental

import (
	"hash/maphash"
	"iter"
)

// maxUnhashed is the number of entries that a table holds in a single list.
const maxUnhashed = 8

// table is a hash table whose entries have stable addresses. The zero value is empty.
//
// A graph has several tables for each object, and most of them hold one entry. A Go map would allocate eight
// slots for each. It would also store every key a second time, because a node needs its own key.
type table[K comparable, V any] struct {
	list   *entry[K, V] // all entries, unless hashed is set
	hashed *buckets[K, V]
}

type buckets[K comparable, V any] struct {
	seed    maphash.Seed
	lists   []*entry[K, V] // the length is a power of two
	entries int
}

type entry[K comparable, V any] struct {
	value V // comes first, because Go pads a struct that ends with an empty field
	key   K
	next  *entry[K, V]
}

// link returns the pointer to the entry for k, or the nil pointer that ends the list for k.
func (t *table[K, V]) link(k K) **entry[K, V] {
	at := &t.list
	if t.hashed != nil {
		at = t.hashed.list(k)
	}
	for *at != nil && (*at).key != k {
		at = &(*at).next
	}
	return at
}

func (b *buckets[K, V]) list(k K) **entry[K, V] {
	return &b.lists[maphash.Comparable(b.seed, k)&uint64(len(b.lists)-1)]
}

// find returns the entry for k, or nil.
func (t *table[K, V]) find(k K) *entry[K, V] { return *t.link(k) }

// ensure returns the entry for k, and adds it with the zero value if it is missing.
func (t *table[K, V]) ensure(k K) (e *entry[K, V], added bool) {
	at := t.link(k)
	if *at != nil {
		return *at, false
	}
	e = &entry[K, V]{key: k}
	*at = e
	switch b := t.hashed; {
	case b != nil:
		if b.entries++; b.entries > len(b.lists) {
			t.rehash(2 * len(b.lists))
		}
	case t.len() > maxUnhashed:
		t.rehash(2 * maxUnhashed)
	}
	return e, true
}

// remove removes e and reports whether the table held it. A later entry with the same key stays.
func (t *table[K, V]) remove(e *entry[K, V]) bool {
	at := t.link(e.key)
	if *at != e {
		return false
	}
	t.unlink(at)
	return true
}

// delete removes the entry for k, if there is one.
func (t *table[K, V]) delete(k K) {
	if at := t.link(k); *at != nil {
		t.unlink(at)
	}
}

func (t *table[K, V]) unlink(at **entry[K, V]) {
	e := *at
	*at, e.next = e.next, nil
	b := t.hashed
	if b == nil {
		return
	}
	switch b.entries--; {
	case b.entries == 0:
		t.hashed = nil
	case b.entries < len(b.lists)/4: // keeps the cost of all proportional to the number of entries
		t.rehash(len(b.lists) / 2)
	}
}

func (t *table[K, V]) rehash(lists int) {
	b := &buckets[K, V]{seed: maphash.MakeSeed(), lists: make([]*entry[K, V], lists)}
	for e := range t.all() {
		at := b.list(e.key)
		e.next, *at = *at, e
		b.entries++
	}
	t.list, t.hashed = nil, b
}

func (t *table[K, V]) empty() bool { return t.list == nil && t.hashed == nil }

func (t *table[K, V]) len() (n int) {
	if t.hashed != nil {
		return t.hashed.entries
	}
	for e := t.list; e != nil; e = e.next {
		n++
	}
	return n
}

// all yields the entries in unspecified order. The caller must not add or remove entries meanwhile.
func (t *table[K, V]) all() iter.Seq[*entry[K, V]] {
	return func(yield func(*entry[K, V]) bool) {
		lists := []*entry[K, V]{t.list}
		if t.hashed != nil {
			lists = t.hashed.lists
		}
		for _, e := range lists {
			for e != nil {
				next := e.next // rehash moves e to another list
				if !yield(e) {
					return
				}
				e = next
			}
		}
	}
}
