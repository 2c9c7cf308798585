package quota

// tree is a treap of weighted positions. Each node stores the total weight of its subtree, so prefix
// sums take logarithmic time.
type tree[M comparable] struct {
	root    *node[M]
	compare func(a, b M) int
	seed    uint64
}

type node[M comparable] struct {
	at          position[M]
	weight, sum int64
	priority    uint64 // heap priority; lower than the parent's
	left, right *node[M]
}

func (n *node[M]) total() int64 {
	if n == nil {
		return 0
	}
	return n.sum
}

func (n *node[M]) count() { n.sum = n.weight + n.left.total() + n.right.total() }

// add adds weight to a position, inserting the position if needed.
func (t *tree[M]) add(at position[M], weight int64) { t.root = t.insert(t.root, at, weight) }

func (t *tree[M]) insert(n *node[M], at position[M], weight int64) *node[M] {
	if n == nil {
		return &node[M]{at: at, weight: weight, sum: weight, priority: t.next()}
	}
	switch c := t.order(at, n.at); {
	case c == 0:
		n.weight += weight
	case c < 0:
		n.left = t.insert(n.left, at, weight)
		if l := n.left; l.priority > n.priority {
			n.left, l.right = l.right, n
			n.count()
			n = l
		}
	default:
		n.right = t.insert(n.right, at, weight)
		if r := n.right; r.priority > n.priority {
			n.right, r.left = r.left, n
			n.count()
			n = r
		}
	}
	n.count()
	return n
}

// next returns a pseudorandom priority (splitmix64). It affects only the shape of the tree.
func (t *tree[M]) next() uint64 {
	t.seed += 0x9e3779b97f4a7c15
	z := t.seed
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// remove deletes a position and its weight.
func (t *tree[M]) remove(at position[M]) { t.root = t.removeFrom(t.root, at) }

func (t *tree[M]) removeFrom(n *node[M], at position[M]) *node[M] {
	if n == nil {
		return nil
	}
	switch c := t.order(at, n.at); {
	case c == 0:
		return join(n.left, n.right)
	case c < 0:
		n.left = t.removeFrom(n.left, at)
	default:
		n.right = t.removeFrom(n.right, at)
	}
	n.count()
	return n
}

// join merges two subtrees. Every position in a must precede every position in b.
func join[M comparable](a, b *node[M]) *node[M] {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	case a.priority > b.priority:
		a.right = join(a.right, b)
		a.count()
		return a
	}
	b.left = join(a, b.left)
	b.count()
	return b
}

// firstOver returns the first node whose prefix sum exceeds the limit, or nil.
func (t *tree[M]) firstOver(limit int64) *node[M] {
	var found *node[M]
	var before int64
	for n := t.root; n != nil; {
		if with := before + n.left.total() + n.weight; with > limit {
			found, n = n, n.left
		} else {
			before, n = with, n.right
		}
	}
	return found
}

func (t *tree[M]) first() *node[M] {
	n := t.root
	for n != nil && n.left != nil {
		n = n.left
	}
	return n
}

// between visits the members in [from, to). A nil to means no upper bound.
func (t *tree[M]) between(from position[M], to *position[M], visit func(M)) {
	t.walk(t.root, from, to, visit)
}

func (t *tree[M]) walk(n *node[M], from position[M], to *position[M], visit func(M)) {
	if n == nil {
		return
	}
	after, before := t.order(n.at, from) >= 0, to == nil || t.order(n.at, *to) < 0
	if after {
		t.walk(n.left, from, to, visit)
	}
	if after && before {
		visit(n.at.member)
	}
	if before {
		t.walk(n.right, from, to, visit)
	}
}
