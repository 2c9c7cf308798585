package etcd

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// ImportsConfigMap holds the last known good exports of other clusters. The chart creates it, because
	// RBAC cannot limit the permission to create ConfigMaps to one name.
	ImportsConfigMap = "aether-registrar-imports"
	importsKey       = "imports.pb.gz"

	maxSavedBytes    = 1000 << 10 // compressed; a ConfigMap holds 1 MiB
	maxExpandedBytes = 64 << 20

	// saveDivisor limits writes to six per sync interval.
	saveDivisor = 6
)

// load restores the imports from the ConfigMap. It retries until the API server answers, and fails only
// when ctx is done. A missing or damaged ConfigMap holds no imports.
func (b *Backend) load(ctx context.Context) error {
	retry := backoff.Jittered(100*time.Millisecond, requestTimeout)
	for {
		stored, err := b.getConfigMap(ctx)
		if err == nil || apierrors.IsNotFound(err) {
			saved, err := decodeImports(stored.BinaryData[importsKey])
			if err != nil {
				b.log.Warn("ignoring damaged remote endpoints", logkey.Object, "ConfigMap "+ImportsConfigMap, logkey.Error, err)
			}
			b.mu.Lock()
			b.failures.load = nil
			b.imports.restore(saved, b.cfg.Local.Join.TrustDomain, time.Now())
			b.local.SetRemote(b.imports.drain())
			b.mu.Unlock()
			return nil
		}
		b.mu.Lock()
		b.failures.load = err
		b.mu.Unlock()
		if err := retry.Wait(ctx); err != nil {
			return err
		}
	}
}

// getConfigMap returns an empty ConfigMap together with an error.
func (b *Backend) getConfigMap(ctx context.Context) (*corev1.ConfigMap, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stored, err := b.core.ConfigMaps(b.cfg.Namespace).Get(ctx, ImportsConfigMap, metav1.GetOptions{})
	if err != nil {
		return &corev1.ConfigMap{}, fmt.Errorf("read ConfigMap %s/%s: %w", b.cfg.Namespace, ImportsConfigMap, err)
	}
	return stored, nil
}

// keepSaved writes the imports of the locally exported Services to the ConfigMap until ctx is done. Every
// replica does so, but only after it has read etcd, so a replica that is cut off overwrites nothing.
func (b *Backend) keepSaved(ctx context.Context) {
	var last run.LastError
	var earliest time.Time
	_ = run.Loop(ctx, b.wakeSaver, func(ctx context.Context) time.Time {
		if time.Now().Before(earliest) {
			return earliest
		}
		b.mu.Lock()
		if !b.unsaved || !b.synced {
			b.mu.Unlock()
			return time.Time{}
		}
		b.unsaved = false
		snapshot := b.imports.snapshot(func(name string) bool { _, exported := b.exports[name]; return exported })
		b.mu.Unlock()

		err := b.save(ctx, snapshot)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.unsaved = b.unsaved || err != nil
		if !apierrors.IsConflict(err) && ctx.Err() == nil { // a conflict is another replica's write
			if b.failures.save = err; last.Changed(err) && err != nil {
				b.log.Warn("cannot save the remote endpoints; a restart during an etcd outage would lose them", logkey.Error, err)
			}
		}
		earliest = time.Now().Add(b.cfg.Local.SyncInterval / saveDivisor)
		return earliest
	})
}

func (b *Backend) save(ctx context.Context, snapshot *meshv1.Imports) error {
	stored, err := b.getConfigMap(ctx)
	if err != nil {
		return err
	}
	if old, err := decodeImports(stored.BinaryData[importsKey]); err == nil && proto.Equal(old, snapshot) {
		return nil
	}
	data, err := encodeImports(snapshot)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		stored.BinaryData = map[string][]byte{importsKey: data}
		_, err = b.core.ConfigMaps(b.cfg.Namespace).Update(ctx, stored, metav1.UpdateOptions{})
	}
	if err != nil {
		return fmt.Errorf("write ConfigMap %s/%s: %w", b.cfg.Namespace, ImportsConfigMap, err)
	}
	return nil
}

func encodeImports(m *meshv1.Imports) ([]byte, error) {
	plain, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	var data bytes.Buffer
	w := gzip.NewWriter(&data)
	_, err = w.Write(plain)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	if data.Len() > maxSavedBytes || len(plain) > maxExpandedBytes {
		return nil, fmt.Errorf("the remote endpoints take %d KiB compressed and do not fit: export fewer Services", data.Len()>>10)
	}
	return data.Bytes(), nil
}

func decodeImports(data []byte) (*meshv1.Imports, error) {
	m := &meshv1.Imports{}
	if len(data) == 0 {
		return m, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	plain, err := io.ReadAll(io.LimitReader(r, maxExpandedBytes))
	if err == nil {
		err = proto.Unmarshal(plain, m)
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}
