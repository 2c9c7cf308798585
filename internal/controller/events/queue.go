package events

import "aether.io/aether/internal/model/object"

// fairQueue holds each key at most once, and serves namespaces in turn. The zero value is empty.
type fairQueue struct {
	turns  []string                // the namespaces that have keys
	keys   map[string][]object.Key // by namespace, oldest first
	queued map[object.Key]bool
}

func (q *fairQueue) push(k object.Key) {
	if q.queued == nil {
		q.keys, q.queued = map[string][]object.Key{}, map[object.Key]bool{}
	}
	if q.queued[k] {
		return
	}
	if len(q.keys[k.Namespace]) == 0 {
		q.turns = append(q.turns, k.Namespace)
	}
	q.keys[k.Namespace], q.queued[k] = append(q.keys[k.Namespace], k), true
}

func (q *fairQueue) pop() (k object.Key, ok bool) {
	if len(q.turns) == 0 {
		return object.Key{}, false
	}
	k, q.turns = q.keys[q.turns[0]][0], q.turns[1:]
	delete(q.queued, k)
	if rest := q.keys[k.Namespace][1:]; len(rest) > 0 {
		q.keys[k.Namespace], q.turns = rest, append(q.turns, k.Namespace)
	} else {
		delete(q.keys, k.Namespace)
	}
	return k, true
}
