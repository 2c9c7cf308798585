package incremental

// Counter counts the nodes that add themselves to each key. It needs less memory than a [Group] whose
// members are the keys of those nodes. The zero Counter is empty.
type Counter[G comparable] struct{ nodes Group[G, *Node, struct{}] }

// PinKeys pins the node of f for each key with a count above zero. Call it before the first Add.
func (n *Counter[G]) PinKeys(f pinner[G]) { n.nodes.PinKeys(f) }

// Add counts the node once for k, until the node is removed or recomputed without this call.
func (n *Counter[G]) Add(by *Node, k G) { n.nodes.Put(by, k, by, struct{}{}) }

// Len returns the count of k.
func (n *Counter[G]) Len(by *Node, k G) int { return n.nodes.Len(by, k) }
