package incremental

// Input is a map of values that the caller sets. The zero Input is empty.
type Input[K comparable, V any] struct {
	values table[K, input[K, V]]
}

type input[K comparable, V any] struct {
	value  V
	exists bool
	readBy readers
	in     *Input[K, V]
}

// inputEntry implements dependency.
type inputEntry[K comparable, V any] struct{ *entry[K, input[K, V]] }

func (e inputEntry[K, V]) readers() *readers { return &e.value.readBy }

func (e inputEntry[K, V]) dropIfUnused() {
	if n := &e.value; n.readBy.empty() && !n.exists {
		n.in.values.remove(e.entry)
	}
}

func (i *Input[K, V]) ensure(k K) inputEntry[K, V] {
	e, _ := i.values.ensure(k)
	e.value.in = i
	return inputEntry[K, V]{e}
}

// Set stores a value and invalidates the nodes that read k. It reports whether k was absent.
func (i *Input[K, V]) Set(k K, v V) (added bool) {
	n := &i.ensure(k).value
	added = !n.exists
	n.value, n.exists = v, true
	n.readBy.invalidate()
	return added
}

// Delete removes a value and invalidates the nodes that read k. It reports whether k was present.
func (i *Input[K, V]) Delete(k K) (deleted bool) {
	e := i.values.find(k)
	if e == nil || !e.value.exists {
		return false
	}
	var none V
	e.value.value, e.value.exists = none, false
	e.value.readBy.invalidate()
	inputEntry[K, V]{e}.dropIfUnused()
	return true
}

// Get returns the value of k. It records the dependency even if k is absent.
func (i *Input[K, V]) Get(by *Node, k K) (V, bool) {
	e := i.ensure(k)
	by.read(e)
	return e.value.value, e.value.exists
}
