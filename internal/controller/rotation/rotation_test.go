package rotation

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/journal"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig is a leader without clients whose CA is valid for half an hour.
type rig struct {
	*Rotator
	store     ca.FileStore
	metrics   *prometheus.Registry
	forbidden atomic.Bool // updates of the CA fail

	mu     sync.Mutex
	events []string
}

func (r *rig) Update(ctx context.Context, m ca.Material) error {
	if r.forbidden.Load() {
		return errors.New("forbidden")
	}
	return r.store.Update(ctx, m)
}

func startRig(t *testing.T) *rig {
	r := &rig{store: ca.FileStore{Dir: filepath.Join(t.TempDir(), "ca")}, metrics: prometheus.NewRegistry()}
	domain, _ := svid.ParseTrustDomain("cluster.local")
	authority, err := ca.New(ca.Config{Store: r.store, Updater: r, TrustDomain: domain, Lifetime: 30 * time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	r.Rotator, err = New(Config{
		CA: authority, Timing: Timing{StepDeadline: time.Hour, BundleRefresh: time.Minute, SVIDTTL: time.Hour},
		Observe: func() Fleet {
			return Fleet{Known: true, Replicas: []fleet.Replica{{Connected: true, Trust: authority.Trust()}}}
		},
		Lead:  func(ctx context.Context, f func(context.Context) error) (bool, error) { return true, f(ctx) },
		Renew: func(string, func(fleet.Peer) bool) int { return 0 },
		Event: func(_, reason, note string) {
			r.mu.Lock()
			defer r.mu.Unlock()
			subject, _, _ := strings.Cut(note, ":")
			r.events = append(r.events, reason+" "+subject)
		},
		OnError: func(error) {}, Journal: &journal.Journal{}, Log: slog.New(slog.DiscardHandler), Registerer: r.metrics,
	})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = authority.Run(t.Context()) })
	running.Go(func() { _ = r.Run(t.Context()) })
	synctest.Wait()
	return r
}

// after advances the clock and checks the names of the metrics that are not zero.
func (r *rig) after(t *testing.T, d time.Duration, want ...string) Status {
	t.Helper()
	<-time.After(d)
	synctest.Wait()
	families, err := r.metrics.Gather()
	var got []string
	for _, f := range families {
		for _, m := range f.GetMetric() {
			name := strings.TrimPrefix(f.GetName(), "coxswain_discovery_ca_")
			for _, label := range m.GetLabel() {
				name += "=" + label.GetValue()
			}
			if m.GetGauge().GetValue() != 0 {
				got = append(got, name)
			}
		}
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("metrics %v, want %v; error: %v; status: %+v", got, want, err, r.Status())
	}
	return r.Status()
}

func TestCARotatesAtTwoThirdsOfItsLifetime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRig(t)
		before := r.after(t, 19*time.Minute, "rotation_step=idle")
		r.after(t, 90*time.Second, "rotation_step=sign", "rotation_step_seconds")
		if after := r.after(t, time.Minute, "rotation_step=idle"); after.KeyID == before.KeyID || len(after.Roots) != 1 {
			t.Errorf("before %+v, after %+v", before, after)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		want := []string{"CARotation step prepare", "CARotation step sign", "CARotation step switch", "CARotation step retire"}
		if entries := r.c.Journal.Since(0); !slices.Equal(r.events, want) || len(entries) != len(want) {
			t.Errorf("Events %q, journal %v", r.events, entries)
		}
	})
}

func TestExpiredCARecoversOnceItCanBeWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRig(t)
		r.forbidden.Store(true)
		before := r.after(t, 31*time.Minute, "error", "rotation_step=idle")
		if !strings.Contains(before.Error, "forbidden") || r.c.CA.Usable() == nil {
			t.Errorf("status %+v", before)
		}
		r.forbidden.Store(false)
		if after := r.after(t, 10*time.Second, "rotation_step=idle"); after.KeyID == before.KeyID || r.c.CA.Usable() != nil {
			t.Errorf("status %+v; CA: %v", after, r.c.CA.Usable())
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.events[0] != "CARotationFailed cannot start a CA rotation" || r.events[1] == r.events[0] {
			t.Errorf("Events %q", r.events)
		}
	})
}
