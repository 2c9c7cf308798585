package kube

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/model/object"
)

// status is the state of one watch.
type status struct {
	listed       bool      // the initial list has been queued
	position     uint64    // latest resourceVersion; 0 if it is unknown
	heard        time.Time // time of the latest list, event or bookmark
	failure      error     // why the objects may be out of date; nil while the watch works
	failingSince time.Time
	lists        int
}

// store receives the objects of one watch from a client-go reflector and queues them. The join holds the
// objects, so the store remembers only their keys, and the Nodes in order to drop their heartbeats.
type store struct {
	kind  object.Kind
	queue *queue

	mu    sync.Mutex                  // guards the fields below
	keys  map[object.Key]*corev1.Node // nil for other kinds
	state status
}

var (
	_ cache.TransformingStore      = (*store)(nil)
	_ cache.ResourceVersionUpdater = (*store)(nil)
)

func (s *store) change(item any) (object.Change, error) {
	o, ok := item.(object.Object)
	if !ok {
		return object.Change{}, fmt.Errorf("received %T instead of a %s", item, s.kind)
	}
	trim(o)
	return object.Change{Key: object.Key{Kind: s.kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o}, nil
}

// Add implements cache.ReflectorStore.
func (s *store) Add(item any) error {
	c, err := s.change(item)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	node, _ := c.Object.(*corev1.Node)
	if !sameNode(s.keys[c.Key], node) {
		s.keys[c.Key] = node
		s.queue.put(c)
	}
	return nil
}

// sameNode reports whether both trimmed Nodes exist and are equal for the join.
func sameNode(a, b *corev1.Node) bool {
	return a != nil && b != nil && maps.Equal(a.Labels, b.Labels) && slices.Equal(a.Status.Addresses, b.Status.Addresses)
}

// Update implements cache.ReflectorStore.
func (s *store) Update(item any) error { return s.Add(item) }

// Delete implements cache.ReflectorStore.
func (s *store) Delete(item any) error {
	c, err := s.change(item)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.keys, c.Key)
	s.queue.put(object.Change{Key: c.Key})
	return nil
}

// Replace implements cache.ReflectorStore. It queues a whole list as one batch.
func (s *store) Replace(items []any, resourceVersion string) error {
	keys := make(map[object.Key]*corev1.Node, len(items))
	changes := make([]object.Change, 0, len(items))
	for _, item := range items {
		c, err := s.change(item)
		if err != nil {
			return err
		}
		keys[c.Key], _ = c.Object.(*corev1.Node)
		changes = append(changes, c)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for k := range s.keys {
		if _, exists := keys[k]; !exists {
			changes = append(changes, object.Change{Key: k})
		}
	}
	s.keys = keys
	s.state = status{listed: true, position: relist.Position(resourceVersion), heard: time.Now(), lists: s.state.lists + 1}
	s.queue.put(changes...) // with mu held, so that listed is never visible before the objects are queued
	return nil
}

// Resync implements cache.ReflectorStore. The reflector never calls it.
func (s *store) Resync() error { return nil }

// Transformer implements cache.TransformingStore. It trims the objects of a streamed list as they arrive.
func (s *store) Transformer() cache.TransformFunc {
	return func(item any) (any, error) {
		trim(item)
		return item, nil
	}
}

// UpdateResourceVersion implements cache.ResourceVersionUpdater. It is called for events and bookmarks.
func (s *store) UpdateResourceVersion(resourceVersion string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state.position, s.state.heard = relist.Position(resourceVersion), time.Now()
}

// setFailure records why the watch is failing, or that it works if err is nil. It reports whether the
// watch was working before.
func (s *store) setFailure(err error) (worked bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if worked = s.state.failure == nil; worked {
		s.state.failingSince = time.Now()
	}
	s.state.failure = err
	return worked
}

func (s *store) status() status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}
