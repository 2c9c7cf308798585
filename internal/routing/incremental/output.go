package incremental

import "reflect"

// Output holds the values that nodes publish, and tracks changes between calls to Drain. The zero
// Output is empty.
type Output[K comparable, V any] struct {
	values  table[K, output[K, V]]
	touched table[K, *V] // value at the last Drain; nil if absent
}

type output[K comparable, V any] struct {
	value V
	owner *Node
	in    *Output[K, V]
}

// outputEntry implements put.
type outputEntry[K comparable, V any] struct{ *entry[K, output[K, V]] }

func (e outputEntry[K, V]) owner() **Node { return &e.value.owner }

func (e outputEntry[K, V]) undo() {
	if o := e.value.in; o.values.remove(e.entry) {
		o.touch(e.entry, true)
	}
}

// Change is a value that has changed since the last Drain.
type Change[K comparable, V any] struct {
	Key     K
	Value   V
	Deleted bool
}

// Put publishes a value until the node is removed or recomputed without this call.
func (o *Output[K, V]) Put(by *Node, k K, v V) {
	e, added := o.values.ensure(k)
	o.touch(e, !added)
	e.value.value, e.value.in = v, o
	by.own(outputEntry[K, V]{e})
}

// Get returns the most recently published value of k, or the zero value.
func (o *Output[K, V]) Get(k K) (v V) {
	if e := o.values.find(k); e != nil {
		v = e.value.value
	}
	return v
}

// touch saves the value of e before its first change since the last Drain.
func (o *Output[K, V]) touch(e *entry[K, output[K, V]], existed bool) {
	if old, first := o.touched.ensure(e.key); first && existed {
		old.value = new(e.value.value)
	}
}

// Drain returns the changes since the previous call, in unspecified order.
func (o *Output[K, V]) Drain() []Change[K, V] {
	changes := make([]Change[K, V], 0, o.touched.len())
	for old := range o.touched.all() {
		switch now := o.values.find(old.key); {
		case now == nil && old.value == nil:
		case now == nil:
			changes = append(changes, Change[K, V]{Key: old.key, Deleted: true})
		case old.value != nil && reflect.DeepEqual(*old.value, now.value.value):
			now.value.value = *old.value // the caller still holds the old value, so the copy can be freed
		default:
			changes = append(changes, Change[K, V]{Key: old.key, Value: now.value.value})
		}
	}
	o.touched = table[K, *V]{}
	return changes
}
