package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
)

// requestTimeout limits one CRD lookup or epoch update.
const requestTimeout = 10 * time.Second

// metadataOnly is an Accept header that omits the CRD's schema, which can be 1 MB.
const metadataOnly = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"

// confirmDeletions applies pending deletions until ctx is done. It applies a deletion only if a later
// call to intact shows that the CRD still exists. Deletions caused by removing the CRD stay pending
// until the CRD returns and the kind is listed again.
func (m *mirror) confirmDeletions(ctx context.Context, intact func(context.Context) (bool, error)) {
	retry := backoff.Exact(minBackoff, maxBackoff)
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.confirmWake:
		}
		pending := m.pendingDeletions()
		if len(pending) == 0 {
			continue
		}
		ok, err := intact(ctx)
		if err != nil {
			if retry.Wait(ctx) != nil {
				return
			}
			m.confirmWake.Send()
			continue
		}
		retry.Reset()
		if ok {
			m.applyDeletions(pending)
		}
	}
}

func (m *mirror) pendingDeletions() map[object.Key]uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.pending)
}

// applyDeletions applies the confirmed deletions, except for objects that have had a newer event.
func (m *mirror) applyDeletions(confirmed map[object.Key]uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var changes []object.Change
	for k, number := range confirmed {
		if m.pending[k] == number {
			delete(m.pending, k)
			changes = append(changes, m.drop(k))
		}
	}
	m.advance(m.reached, changes)
	m.reportListed()
}

// crdCheck returns a function that reports whether the kind's CRD exists and is not being deleted. The
// API server marks a CRD as deleted before it removes the objects. So if the check passes, any
// deletion seen before it was deliberate.
func (s *Source) crdCheck(k kind) (func(context.Context) (bool, error), error) {
	client, err := s.client(apiextensionsv1.SchemeGroupVersion, false)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		// Omit resourceVersion to get a consistent read instead of a cached one.
		body, err := client.Get().Resource(crdResource).Name(k.crdName()).SetHeader("Accept", metadataOnly).Do(ctx).Raw()
		switch {
		case apierrors.IsNotFound(err):
			return false, nil
		case err != nil:
			return false, fmt.Errorf("get the CRD of %s: %w", k.Name, err)
		}
		var is metav1.PartialObjectMetadata
		if err := json.Unmarshal(body, &is); err != nil {
			return false, fmt.Errorf("decode the CRD of %s: %w", k.Name, err)
		}
		return is.DeletionTimestamp == nil, nil
	}, nil
}
