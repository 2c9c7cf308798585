package projection_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/projection"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
)

func TestEveryMeshConfigHasAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		r.Observe([]object.Change{written("shop", 3, 0), written(release, 1, 20)}, false)
		settle()
		if got := r.storage.data(); got != nil {
			t.Fatalf("data before the initial sync: %q", got)
		}
		if got := r.condition("shop", 3); got != "" {
			t.Errorf("condition before the initial sync: %q", got)
		}

		r.Observe([]object.Change{
			{Key: object.Key{Kind: object.Secret, Namespace: "shop", Name: "default"}, Object: &corev1.Secret{}},
			{Key: object.Key{Kind: object.MeshConfig, Namespace: "shop", Name: "other"}, Object: &configv1.MeshConfig{}},
		}, true)
		settle()
		r.expect(map[string]string{"mesh-config.yaml": text(20), "ns.shop.yaml": text(0)})
		if r.storage.count() != 1 {
			t.Errorf("%d writes, want 1", r.storage.count())
		}
		if got := r.condition("shop", 3); got != "Projected: key ns.shop.yaml of ConfigMap aether-system/aether-mesh-config" {
			t.Errorf("condition is %q", got)
		}
		if got := r.condition("shop", 2) + r.condition("nowhere", 1); got != "" {
			t.Errorf("condition for an unknown object or generation: %q", got)
		}
		if want := []object.Key{of(release), of("shop")}; !slices.Equal(r.reported, want) {
			t.Errorf("reported %v, want %v", r.reported, want)
		}

		// A new generation with the same content causes no write.
		r.Observe([]object.Change{written("shop", 4, 0)}, true)
		settle()
		if r.storage.count() != 1 || !strings.HasPrefix(r.condition("shop", 4), "Projected") {
			t.Errorf("%d writes; condition is %q", r.storage.count(), r.condition("shop", 4))
		}

		r.Observe([]object.Change{{Key: of("shop")}}, true)
		settle()
		r.expect(map[string]string{"mesh-config.yaml": text(20)})
		r.Observe([]object.Change{{Key: of(release)}}, true)
		settle()
		r.expect(map[string]string{})
		if got := r.condition("shop", 4); got != "" {
			t.Errorf("condition after deletion: %q", got)
		}
	})
}

func TestWithoutMeshConfigsThereIsNoConfigMap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		r.Observe(nil, true)
		settle()
		if got := r.storage.data(); got != nil {
			t.Errorf("there is %q", got)
		}
	})
}

func TestChangesAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		r.Observe(nil, true)
		const edits = 600
		for i := range edits {
			r.Observe([]object.Change{written("shop", int64(i), uint32(i%100))}, true)
			<-time.After(10 * time.Millisecond)
		}
		settle()
		r.expect(map[string]string{"ns.shop.yaml": text((edits - 1) % 100)})
		if n := r.storage.count(); n > 14 {
			t.Errorf("%d edits in 6s caused %d writes", edits, n)
		}
		if got := r.condition("shop", edits-1); !strings.HasPrefix(got, "Projected") {
			t.Errorf("condition is %q", got)
		}
	})
}

func TestInvalidVersionIsNotProjected(t *testing.T) {
	const complaint = "proxy.accessLogSuccessSampleRate: 200 is more than 100"
	const generation = 5 // the invalid version's generation
	rejected := func(instead object.Object) object.Change {
		return object.Change{Key: of("shop"), Object: instead, Rejection: complaint, Generation: generation}
	}
	good := written("shop", 1, 7)
	for name, tc := range map[string]struct {
		stored  map[string]string // ConfigMap data before the controller started
		changes []object.Change
		want    map[string]string
		effect  string
	}{
		"the last good version stays": {
			changes: []object.Change{good, rejected(good.Object)},
			want:    map[string]string{"ns.shop.yaml": text(7)},
			effect:  "the last good version stays in effect, under key ns.shop.yaml of ConfigMap aether-system/aether-mesh-config",
		},
		"a restored last good version is written": {
			changes: []object.Change{rejected(good.Object)},
			want:    map[string]string{"ns.shop.yaml": text(7)},
			effect:  "the last good version stays in effect, under key ns.shop.yaml of ConfigMap aether-system/aether-mesh-config",
		},
		"nothing is written without a good version": {
			changes: []object.Change{rejected(nil)},
			effect:  "no earlier version is known, so the namespace uses inherited settings",
		},
		"a version found only in the ConfigMap stays": {
			stored:  map[string]string{"ns.shop.yaml": text(8)},
			changes: []object.Change{rejected(nil)},
			want:    map[string]string{"ns.shop.yaml": text(8)},
			effect:  "key ns.shop.yaml of ConfigMap aether-system/aether-mesh-config stays as it was before the controller started; Gateways in the namespace use inherited settings",
		},
		"an unparsable version in the ConfigMap is removed": {
			stored:  map[string]string{"ns.shop.yaml": "proxy: 7"},
			changes: []object.Change{rejected(nil)},
			want:    map[string]string{},
			effect:  "no earlier version is known, so the namespace uses inherited settings",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newReplica(t, newStorage())
				if tc.stored != nil {
					r.storage.edit(func(m *corev1.ConfigMap) { maps.Copy(m.Data, tc.stored) })
				}
				r.lead()
				last := tc.changes[len(tc.changes)-1]
				for _, c := range tc.changes {
					r.Observe([]object.Change{c}, true)
					settle()
				}
				r.expect(tc.want)
				if got, want := r.condition("shop", generation), "InvalidConfig: "+complaint+"; "+tc.effect; got != want {
					t.Errorf("condition is\n%s, want\n%s", got, want)
				}
				// The result survives a manual edit of the key and another invalid update. Deleting
				// the object removes the key.
				r.byHand(func(m *corev1.ConfigMap) { m.Data["ns.shop.yaml"] = text(99) })
				r.Observe([]object.Change{last}, true)
				settle()
				if want := tc.want; want != nil {
					r.expect(want)
				} else {
					r.expect(map[string]string{})
				}
				r.Observe([]object.Change{{Key: of("shop")}}, true)
				settle()
				r.expect(map[string]string{})
			})
		})
	}
}

func TestOtherWritersChangesAreReverted(t *testing.T) {
	for name, tc := range map[string]struct {
		do   func(*replica)
		want map[string]string // in addition to the managed keys
	}{
		"a key is changed": {do: func(r *replica) { r.byHand(func(m *corev1.ConfigMap) { m.Data["ns.shop.yaml"] = text(99) }) }},
		"a key is removed": {do: func(r *replica) { r.byHand(func(m *corev1.ConfigMap) { delete(m.Data, "ns.shop.yaml") }) }},
		"a key is added that readers would take for a namespace's": {
			do: func(r *replica) { r.byHand(func(m *corev1.ConfigMap) { m.Data["ns.ghost.yaml"] = text(99) }) },
		},
		"a key is binary": {do: func(r *replica) {
			r.byHand(func(m *corev1.ConfigMap) {
				delete(m.Data, "ns.shop.yaml")
				m.BinaryData = map[string][]byte{"ns.shop.yaml": {0xff}}
			})
		}},
		"an unmanaged key is preserved": {
			do:   func(r *replica) { r.byHand(func(m *corev1.ConfigMap) { m.Data["notes.txt"] = "mine" }) },
			want: map[string]string{"notes.txt": "mine"},
		},
		"it is deleted": {do: func(r *replica) {
			r.storage.mu.Lock()
			r.storage.now = nil
			r.storage.mu.Unlock()
			r.Observe([]object.Change{{Key: at()}}, true)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newReplica(t, newStorage())
				r.lead()
				r.Observe([]object.Change{written("shop", 1, 1)}, true)
				settle()
				tc.do(r)
				settle()
				want := map[string]string{"ns.shop.yaml": text(1)}
				maps.Copy(want, tc.want)
				r.expect(want)
				// Unmanaged keys also survive later writes.
				r.Observe([]object.Change{written("shop", 2, 2)}, true)
				settle()
				want["ns.shop.yaml"] = text(2)
				r.expect(want)
			})
		})
	}
}

// A tool that keeps overwriting the ConfigMap is reverted with backoff. Real changes are not delayed.
func TestPersistentWriterIsRevertedWithBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		r.Observe([]object.Change{written("shop", 1, 1)}, true)
		settle()
		for range 600 {
			if r.storage.data()["ns.shop.yaml"] != text(99) {
				r.byHand(func(m *corev1.ConfigMap) { m.Data["ns.shop.yaml"] = text(99) })
			}
			<-time.After(time.Second)
		}
		if n := r.storage.count(); n < 5 || n > 15 {
			t.Errorf("%d writes in ten minutes", n)
		}
		r.Observe([]object.Change{written("shop", 2, 2)}, true)
		settle()
		r.expect(map[string]string{"ns.shop.yaml": text(2)})
	})
}

func TestWriteFailureIsReportedOnAffectedObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		r.Observe([]object.Change{written("shop", 1, 1), written("store", 1, 1)}, true)
		settle()
		r.storage.setError(errors.New("write ConfigMap: forbidden"))
		r.Observe([]object.Change{written("shop", 2, 2)}, true)
		settle()
		if got := r.condition("shop", 2); got != "ApplyFailed: write ConfigMap: forbidden; will retry" {
			t.Errorf("shop says %q", got)
		}
		if got := r.condition("store", 1); !strings.HasPrefix(got, "Projected: ") {
			t.Errorf("store says %q", got)
		}
		r.storage.setError(nil)
		<-time.After(10 * time.Second)
		settle()
		r.expect(map[string]string{"ns.shop.yaml": text(2), "ns.store.yaml": text(1)})
		if got := r.condition("shop", 2); !strings.HasPrefix(got, "Projected: ") {
			t.Errorf("shop says %q", got)
		}

		// A new leader that cannot read the ConfigMap.
		r.storage.setError(errors.New("read ConfigMap: forbidden"))
		next := newReplica(t, r.storage)
		next.lead()
		next.Observe([]object.Change{written("shop", 2, 2)}, true)
		settle()
		if got := next.condition("shop", 2); got != "ApplyFailed: read ConfigMap: forbidden; will retry" {
			t.Errorf("shop says %q", got)
		}
	})
}

func TestWriteConflictCausesReread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		r.Observe([]object.Change{written("shop", 1, 1)}, true)
		settle()
		r.storage.mu.Lock()
		r.storage.before = func(p *fakeStorage) { p.edit(func(m *corev1.ConfigMap) { m.Data["ns.ghost.yaml"] = "x" }) }
		r.storage.mu.Unlock()
		r.Observe([]object.Change{written("shop", 2, 2)}, true)
		settle()
		r.expect(map[string]string{"ns.shop.yaml": text(2)})
	})
}

func TestLateWriteFromFormerLeaderHasNoEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newStorage()
		old, next := newReplica(t, p), newReplica(t, p)
		stop := old.lead()
		for _, r := range []*replica{old, next} {
			r.Observe([]object.Change{written("shop", 1, 1)}, true)
		}
		settle()
		if got := next.condition("shop", 1); got != "" {
			t.Errorf("a follower reports %q", got)
		}
		hold := make(chan struct{})
		p.mu.Lock()
		p.hold = hold
		p.mu.Unlock()
		old.Observe([]object.Change{written("shop", 2, 2)}, true)
		synctest.Wait()
		<-time.After(time.Second)
		synctest.Wait() // the old leader's write is in flight
		p.mu.Lock()
		p.hold = nil
		p.mu.Unlock()
		next.lead()
		next.Observe([]object.Change{written("shop", 2, 2), written("shop", 3, 3)}, true)
		settle()
		close(hold)
		stop()
		settle()
		next.expect(map[string]string{"ns.shop.yaml": text(3)})
		if got := next.condition("shop", 3); !strings.HasPrefix(got, "Projected") {
			t.Errorf("condition is %q", got)
		}
		if got := old.condition("shop", 2); got != "" {
			t.Errorf("the former leader reports %q", got)
		}
	})
}

// full is a MeshConfig with all fields.
func full(namespace string) object.Change {
	yes, rate, share := true, uint32(100), 0.123456789
	return object.Change{Key: of(namespace), Object: &configv1.MeshConfig{Spec: &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{
		AccessLogsEnabled: &yes, AccessLogSuccessSampleRate: &rate, TracingEnabled: &yes, TraceSampleRate: &share, EmitStatsPod: &yes,
	}}}}
}

func TestFiveThousandNamespacesFit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		const n = 5000
		var changes []object.Change
		for i := range n {
			changes = append(changes, full(fmt.Sprintf("team-%04d", i)))
		}
		r.Observe(changes, true)
		settle()
		if got := len(r.storage.data()); got != n {
			t.Errorf("%d of %d have a key", got, n)
		}
		for _, c := range changes {
			if got := r.condition(c.Key.Namespace, 0); !strings.HasPrefix(got, "Projected: ") {
				t.Fatalf("%s says %q", c.Key.Namespace, got)
			}
		}
	})
}

func TestMeshConfigsThatDoNotFitAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		const n = 6000
		var changes []object.Change
		ns := func(i int) string { return fmt.Sprintf("%s-%04d", strings.Repeat("a", 58), i) }
		for i := range n {
			changes = append(changes, full(ns(i)))
		}
		changes = append(changes, full(release)) // sorts last by name
		r.Observe(changes, true)
		settle()
		data := r.storage.data()
		fit := len(data)
		size := 0
		for k, v := range data {
			size += len(k) + len(v)
		}
		if fit < 4000 || fit >= n || size > configmap.MaxContent || data["mesh-config.yaml"] == "" {
			t.Fatalf("%d fit, %d bytes", fit, size)
		}
		for i := range n {
			stored := data["ns."+ns(i)+".yaml"] != ""
			if stored != (i < fit-1) {
				t.Fatalf("%d fit, but namespace %d has a key: %t", fit, i, stored)
			}
		}
		want := fmt.Sprintf("ApplyFailed: there is no room for key ns.%s.yaml in ConfigMap aether-system/aether-mesh-config, which holds %d of %d MeshConfigs: the release namespace is stored first, then the others in name order", ns(n-1), fit, n+1)
		if got := r.condition(ns(n-1), 0); got != want {
			t.Errorf("condition is\n%s, want\n%s", got, want)
		}
		// Omitted MeshConfigs are added once they fit.
		var gone []object.Change
		for i := range n / 2 {
			gone = append(gone, object.Change{Key: of(ns(i))})
		}
		r.Observe(gone, true)
		settle()
		if got := r.condition(ns(n-1), 0); !strings.HasPrefix(got, "Projected") || len(r.storage.data()) != n/2+1 {
			t.Errorf("condition is %q of %d", got, len(r.storage.data()))
		}
	})
}

func TestIsManagedKey(t *testing.T) {
	for key, want := range map[string]bool{
		projection.ReleaseKey: true, "ns.shop.yaml": true, "ns.a-b.yaml": true,
		"": false, "ns..yaml": false, "ns.yaml": false, "ns.a.b.yaml": false, "ns.shop.yml": false, "mesh-config.yml": false, "notes.txt": false, "xns.a.yaml": false,
	} {
		if got := projection.IsManagedKey(key); got != want {
			t.Errorf("IsManagedKey(%q) = %t", key, got)
		}
	}
}

func TestProjectedSpecsRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		r.lead()
		specs := everySpec()
		var changes []object.Change
		for i, s := range specs {
			changes = append(changes, object.Change{Key: of(fmt.Sprintf("n%d", i)), Object: &configv1.MeshConfig{Spec: s}})
		}
		r.Observe(changes, true)
		settle()
		data := r.storage.data()
		for i, s := range specs {
			key := fmt.Sprintf("ns.n%d.yaml", i)
			got, unknown, err := meshconfig.Parse([]byte(data[key]))
			if err != nil || len(unknown) > 0 || !object.SemanticEqual(orEmpty(s), got) {
				t.Errorf("%v was projected as %q, which reads %v, %v, %v", s, data[key], got, unknown, err)
			}
		}
	})
}

func orEmpty(s *configv1.MeshConfigSpec) *configv1.MeshConfigSpec {
	if s == nil {
		return &configv1.MeshConfigSpec{}
	}
	return s
}

// everySpec returns all combinations of fields, each unset, at its bounds and in between.
func everySpec() []*configv1.MeshConfigSpec {
	out := []*configv1.MeshConfigSpec{nil, {}, {Proxy: &configv1.ProxyConfig{}}}
	flags := []*bool{nil, new(bool), func() *bool { b := true; return &b }()}
	rates := []*uint32{nil}
	for _, r := range []uint32{0, 1, 50, 100} {
		rates = append(rates, &r)
	}
	shares := []*float64{nil}
	for _, s := range []float64{0, 1e-9, 0.1, 1.0 / 3, 1} {
		shares = append(shares, &s)
	}
	for _, logs := range flags {
		for _, rate := range rates {
			for _, tracing := range flags {
				for _, share := range shares {
					for _, pod := range flags {
						out = append(out, &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{
							AccessLogsEnabled: logs, AccessLogSuccessSampleRate: rate, TracingEnabled: tracing, TraceSampleRate: share, EmitStatsPod: pod,
						}})
					}
				}
			}
		}
	}
	return out
}

func TestEditThatOvertakesTheWriteResponseIsReverted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		edit := func(m *corev1.ConfigMap) { m.Data["ns.shop.yaml"] = text(99) }
		r.storage.edit(edit)
		r.storage.after = func() {
			r.storage.edit(edit)
			r.Seen(at(), r.storage.now)
		}
		r.lead()
		r.Observe([]object.Change{written("shop", 1, 1)}, true)
		settle()
		r.expect(map[string]string{"ns.shop.yaml": text(1)})
	})
}
