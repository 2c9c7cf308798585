package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

var errConnectionLost = errors.New("the connection to etcd was lost")

// watch keeps the mirror and the imports up to date until ctx is done. It calls attempted after each
// list, whether it succeeded or not.
func (b *Backend) watch(ctx context.Context, c client, attempted func()) {
	retry := backoff.Jittered(100*time.Millisecond, maxReconnectDelay)
	var last run.LastError
	for {
		revision, err := b.list(ctx, c)
		attempted()
		if err == nil {
			if last.Changed(nil) {
				b.log.Info("etcd is readable again")
			}
			err = b.applyEvents(ctx, c, revision)
		}
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			retry.Reset()
			continue
		}
		b.mu.Lock()
		b.failures.read = err
		b.imports.disconnect(time.Now())
		b.mu.Unlock()
		if last.Changed(err) {
			b.log.Warn("cannot read etcd; keeping the last known good remote endpoints", logkey.Error, err)
		}
		_ = retry.Wait(ctx) // the next list notices the cancellation
	}
}

// list replaces the mirror and returns its revision.
func (b *Backend) list(ctx context.Context, c client) (int64, error) {
	m := newMirror(b.cfg.Local.Join.TrustDomain)
	revision, err := c.list(ctx, rootPrefix, m.put)
	if err != nil {
		return 0, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.mirror, b.failures.read, b.unsaved = m, nil, true
	b.imports.sync(m, time.Now())
	b.flush()
	b.wakePublisher.Send()
	return revision, nil
}

// applyEvents applies the changes after a revision. It returns nil when the next list is due.
//
// It fails when the connection is lost. The client would resume the watch at its old revision, which
// means nothing to an etcd that was restored or wiped in the meantime.
func (b *Backend) applyEvents(ctx context.Context, c client, revision int64) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	running.Go(func() {
		c.ActiveConnection().WaitForStateChange(ctx, connectivity.Ready)
		cancel(errConnectionLost)
	})
	events := c.Watch(clientv3.WithRequireLeader(ctx), rootPrefix, clientv3.WithPrefix(), clientv3.WithRev(revision+1))
	for due := time.Now().Add(b.cfg.Local.SyncInterval); ; {
		b.mu.Lock()
		due = b.imports.nextExpiry(due)
		b.mu.Unlock()
		select {
		case <-time.After(time.Until(due)):
			return nil
		case response, open := <-events:
			switch err := response.Err(); {
			case ctx.Err() != nil:
				return context.Cause(ctx)
			case errors.Is(err, rpctypes.ErrCompacted):
				return nil
			case err != nil:
				return fmt.Errorf("watch %s: %w", rootPrefix, err)
			case !open:
				return errConnectionLost
			}
			b.apply(response.Events)
		}
	}
}

// apply applies the events of whole revisions. An expired lease removes the manifest in the same revision
// as the exports, so the imports never see a part of that removal.
func (b *Backend) apply(events []*clientv3.Event) {
	b.mu.Lock()
	defer b.mu.Unlock()
	touched := map[string]bool{}
	for _, e := range events {
		key := string(e.GetKv().GetKey())
		cluster, rest := splitKey(key)
		touched[cluster] = true
		if e.GetType() == clientv3.EventTypePut {
			b.mirror.put(key, e.GetKv().GetValue())
			continue
		}
		b.mirror.delete(key)
		if cluster == b.name && !strings.HasPrefix(rest, servicesPrefix) {
			b.wakePublisher.Send() // a lease has ended
		}
	}
	for cluster := range touched {
		b.imports.update(cluster, b.mirror.clusters[cluster], time.Now())
	}
	b.flush()
}

// flush passes the changed imports on. The caller holds mu.
func (b *Backend) flush() {
	if changed := b.imports.drain(); len(changed) > 0 {
		b.local.SetRemote(changed)
		b.unsaved = true
	}
	b.wakeSaver.Send()
}
