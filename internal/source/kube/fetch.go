package kube

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/source"
)

const (
	maxFetches   = 8 // concurrent requests
	fetchSubject = "referenced Secrets and ConfigMaps"
)

// fetchMissing reads skipped objects as they become referenced, until ctx is done. mirrors holds
// every mirror of Secrets and ConfigMaps.
func (s *Source) fetchMissing(ctx context.Context, client rest.Interface, mirrors []*mirror) {
	retry := backoff.Jittered(minBackoff, maxBackoff)
	for {
		group, attempt := errgroup.WithContext(ctx)
		group.SetLimit(maxFetches)
		for k, at := range s.batcher.retention.wanted() {
			m := mirrors[slices.IndexFunc(mirrors, func(m *mirror) bool { return m.kind.watchKey().covers(k) })]
			group.Go(func() error { return m.fetch(attempt, client, k, at) })
		}
		if err := group.Wait(); err != nil {
			s.batcher.fault(fetchSubject, source.Warning, fmt.Sprintf("changes are delayed: %v", err))
			if retry.Wait(ctx) != nil {
				return
			}
			continue
		}
		retry.Reset()
		s.batcher.fault(fetchSubject, "", "")
		s.batcher.recheck()
		select {
		case <-ctx.Done():
			return
		case <-s.batcher.retention.wake:
		}
	}
}

// fetch reads an object that was skipped at position at. It lists by name, so that the watch's
// selector and RBAC permissions apply.
func (m *mirror) fetch(ctx context.Context, client rest.Interface, k object.Key, at uint64) error {
	if !m.batcher.retention.stillWanted(k, at) { // an earlier fetch may have used up the namespace's quota
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	one := m.kind
	one.Namespace = k.Namespace
	selector := fields.OneTermEqualSelector(metav1.ObjectNameField, k.Name)
	if !one.Selector.Empty() {
		selector = fields.AndSelectors(selector, one.Selector)
	}
	var found *received
	// Omit resourceVersion, so that the result is not older than the skipped version.
	_, err := list(ctx, get(client, one).Param("fieldSelector", selector.String()), one, func(o object.Object) (err error) {
		found, err = m.receive(o)
		return err
	})
	if err != nil {
		return fmt.Errorf("read %s: %w", k, err)
	}
	m.fetched(k, at, found)
	return nil
}

// fetched applies the result of fetch, which is nil if the object is gone, unless the watch has
// delivered an event since. It does not advance the position: earlier events may still be on their way.
func (m *mirror) fetched(k object.Key, at uint64, v *received) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !m.batcher.retention.stillWanted(k, at):
	case v == nil:
		m.advance("", m.remove(nil, k))
		m.batcher.retention.deleted(k)
	default:
		m.advance("", m.set(nil, v))
		m.batcher.retention.stored(v)
	}
}
