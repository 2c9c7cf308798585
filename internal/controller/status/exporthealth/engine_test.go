package exporthealth

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// proxies is a fake Proxies with a settable list.
type proxies struct {
	mu     sync.Mutex // guards list
	list   []fleet.Proxy
	events chan struct{}
}

func (p *proxies) Proxies() []fleet.Proxy {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.list)
}

func (p *proxies) Observe() (<-chan struct{}, func()) { return p.events, func() {} }

func (p *proxies) set(list ...fleet.Proxy) {
	p.mu.Lock()
	p.list = list
	p.mu.Unlock()
	select {
	case p.events <- struct{}{}:
	default:
	}
}

// proxy returns a connected proxy whose telemetry check failed with reason. The reason "ok" gives a
// passing check, and an empty reason gives no check.
func proxy(s scope.Scope, name, reason string) fleet.Proxy {
	p := fleet.Proxy{Peer: fleet.Peer{ID: name}, Scope: s, Connected: true}
	switch reason {
	case "":
	case "ok":
		p.Status.Checks = []fleet.Check{{Name: "stream", State: fleet.CheckFailed}, {Name: fleet.CheckTelemetry, State: fleet.CheckOK}}
	default:
		p.Status.Checks = []fleet.Check{{Name: fleet.CheckTelemetry, State: fleet.CheckFailed, Reason: reason, Since: time.Unix(60, 0)}}
	}
	return p
}

// rig is a running engine and its recorded output.
type rig struct {
	*Engine
	proxies *proxies

	mu       sync.Mutex // guards the fields below
	reported map[object.Key]Result
	updates  int
	problem  string
	log      strings.Builder
}

const address = "otel.obs:4317"

var ca = object.Key{Kind: object.ConfigMap, Namespace: "aether-system", Name: "collector-ca"}

// start runs an engine until the test ends. Call it in a synctest bubble.
func start(t *testing.T, of Collector) *rig {
	t.Helper()
	r := &rig{proxies: &proxies{events: make(chan struct{}, 1)}, reported: map[object.Key]Result{}}
	var err error
	r.Engine, err = New(Config{
		Collector: of, ReleaseNamespace: "aether-system", Proxies: r.proxies,
		OnResult: func(t Result) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.reported[t.Key] = t
			r.updates++
		},
		OnDelete: func(k object.Key) {
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.reported, k)
		},
		OnProblem: func(s string) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.problem = s
		},
		Log: slog.New(slog.NewTextHandler(&r.log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return r
}

// wait advances the fake clock.
func (r *rig) wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// condition formats the last condition of a namespace's MeshConfig.
func (r *rig) condition(namespace string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	t, there := r.reported[key(namespace)]
	switch {
	case !there:
		return ""
	case t.Absent:
		return "absent"
	}
	return fmt.Sprintf("%s %s: %s", t.Condition.Status, t.Condition.Reason, t.Condition.Message)
}

func (r *rig) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.updates
}

func key(namespace string) object.Key {
	return object.Key{Kind: object.MeshConfig, Namespace: namespace, Name: "default"}
}

// meshOf returns the status of a MeshConfig that affects scopes, with access logs on or off.
func meshOf(namespace string, logs bool, scopes ...scope.Scope) routing.Status {
	v := &configv1.MeshConfigStatus{Effective: &configv1.MeshConfigEffective{}}
	v.Effective.Proxy.AccessLogsEnabled.Value = logs
	s := routing.Status{Key: key(namespace), UID: "1", Generation: 1, Value: v}
	for _, in := range scopes {
		s.Requirements = append(s.Requirements, routing.Requirement{Scope: in})
	}
	return s
}

func dedicatedScope(t *testing.T) scope.Scope {
	t.Helper()
	s, err := scope.Gateway("shop", "web")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const down = "CollectorUnreachable: cannot connect to the collector"

func TestConditionReflectsAffectedProxies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared, dedicated := scope.SharedPool(), dedicatedScope(t)
		r := start(t, Collector{Address: address})
		r.Update([]routing.Status{meshOf("aether-system", false, shared, dedicated), meshOf("shop", true, dedicated), meshOf("cart", true, shared), meshOf("idle", true)})
		r.proxies.set(proxy(shared, "a", ""), proxy(dedicated, "b", ""))
		r.wait(reconnectWait - time.Second)
		if n := r.count(); n != 0 {
			t.Errorf("%d conditions were set before proxies could reconnect", n)
		}
		r.wait(2 * time.Second)
		unknown := "Unknown NothingSent: no proxy has exported telemetry to otel.obs:4317 yet"
		for namespace, want := range map[string]string{"aether-system": "absent", "idle": "absent", "shop": unknown, "cart": unknown} {
			if got := r.condition(namespace); got != want {
				t.Errorf("%s: %s, want %s", namespace, got, want)
			}
		}
		delivered := "True Delivered: the collector at otel.obs:4317 accepts the proxies' telemetry"
		r.proxies.set(proxy(shared, "a", "ok"), proxy(dedicated, "b", down), proxy(dedicated, "c", "ok"))
		r.wait(2 * time.Second)
		if got := r.condition("cart"); got != delivered {
			t.Errorf("cart: %s", got)
		}
		if got, want := r.condition("shop"), "False CollectorUnreachable: 1 of 2 connected proxies cannot export telemetry to otel.obs:4317: cannot connect to the collector (b since 1970-01-01T00:01:00Z); traffic is not affected"; got != want {
			t.Errorf("shop: %s", got)
		}
		if !strings.HasPrefix(r.problem, "CollectorUnreachable: 1 of 3") {
			t.Errorf("overall problem: %s", r.problem)
		}
		r.proxies.set(proxy(shared, "n", ""), proxy(dedicated, "m", "")) // all proxies are replaced
		r.wait(2 * time.Second)
		if got := r.condition("shop"); !strings.HasPrefix(got, "False ") {
			t.Errorf("shop, after its proxies were replaced: %s", got)
		}
		r.Update([]routing.Status{meshOf("shop", false, dedicated)})
		r.wait(2 * time.Second)
		if got := r.condition("shop"); got != "absent" {
			t.Errorf("shop, which sends nothing now: %s", got)
		}
		r.Update([]routing.Status{{Key: key("cart")}})
		r.wait(2 * time.Second)
		if got := r.condition("cart"); got != "" {
			t.Errorf("the deleted MeshConfig still has condition %s", got)
		}
	})
}

func TestSimultaneousFailuresAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := scope.SharedPool()
		r := start(t, Collector{Address: address, Metrics: true})
		r.Update([]routing.Status{meshOf("aether-system", false, shared)})
		var list []fleet.Proxy
		for i := range 1000 {
			list = append(list, proxy(shared, fmt.Sprintf("p%03d", i), "ok"))
		}
		r.proxies.set(list...)
		r.wait(reconnectWait + time.Second)
		before := r.count()
		for i := range list { // within a second
			list[i] = proxy(shared, list[i].ID, down)
			if i%50 == 0 {
				r.proxies.set(slices.Clone(list)...)
				r.wait(20 * time.Millisecond)
			}
		}
		r.proxies.set(list...)
		r.wait(2 * time.Second)
		if n := r.count() - before; n > 2 {
			t.Errorf("%d updates, want at most 2", n)
		}
		if got := r.condition("aether-system"); !strings.Contains(got, "1000 of 1000 connected") || !strings.Contains(got, "p000 since") || !strings.HasSuffix(got, "; and 997 more); traffic is not affected") {
			t.Errorf("%s", got)
		}
		if n := strings.Count(r.log.String(), "\n"); n != 1 {
			t.Errorf("the log has %d lines:\n%s", n, r.log.String())
		}
		before = r.count()
		for range 100 {
			r.proxies.set(list...)
			r.wait(time.Second)
		}
		if n := r.count() - before; n != 0 {
			t.Errorf("%d updates while nothing changed", n)
		}
	})
}

// Without the lock, a condition could be set after its object was forgotten, and would never be
// removed.
func TestCallbacksRunUnderLock(t *testing.T) {
	var e *Engine
	reported, forgotten := 0, 0
	locked := func() {
		if e.mu.TryLock() {
			e.mu.Unlock()
			t.Error("a callback ran without the lock")
		}
	}
	e, err := New(Config{
		Collector: Collector{Address: address}, Proxies: &proxies{},
		OnResult: func(Result) { locked(); reported++ },
		OnDelete: func(object.Key) { locked(); forgotten++ },
	})
	if err != nil {
		t.Fatal(err)
	}
	e.Update([]routing.Status{meshOf("cart", true, scope.SharedPool())})
	e.evaluate(time.Now())
	e.Update([]routing.Status{{Key: key("cart")}})
	e.evaluate(time.Now())
	if reported != 1 || forgotten != 1 {
		t.Errorf("reported %d, forgotten %d", reported, forgotten)
	}
}

func BenchmarkCollectorOutage(b *testing.B) {
	of := &proxies{}
	e, err := New(Config{Collector: Collector{Address: address}, Proxies: of, OnResult: func(Result) {}})
	if err != nil {
		b.Fatal(err)
	}
	var all []routing.Status
	for i := range 2000 {
		all = append(all, meshOf(fmt.Sprintf("n%04d", i), true, scope.SharedPool()))
	}
	e.Update(all)
	for i := range 1000 {
		of.list = append(of.list, proxy(scope.SharedPool(), fmt.Sprintf("p%03d", i), down))
	}
	for i := range b.N {
		of.list[0].Status.Checks[0].Since = time.Unix(int64(i), 0)
		e.evaluate(time.Now())
	}
}

func TestMostCommonCauseIsReported(t *testing.T) {
	shared := scope.SharedPool()
	got, _ := diagnose([]fleet.Proxy{
		proxy(shared, "a", "CollectorRefuses: the collector returns errors"), proxy(shared, "b", down), proxy(shared, "c", down), {Peer: fleet.Peer{ID: "gone"}, Scope: shared},
	}, "x:1")
	want := "3 of 3 connected proxies cannot export telemetry to x:1: cannot connect to the collector (a since 1970-01-01T00:01:00Z, the collector returns errors; b since 1970-01-01T00:01:00Z; c since 1970-01-01T00:01:00Z); traffic is not affected"
	if got.reason != configv1.MeshConfigReasonCollectorUnreachable || got.message != want {
		t.Errorf("%s: %s", got.reason, got.message)
	}
}

func TestCABundleProblemsAreReportedUntilFixed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := scope.SharedPool()
		r := start(t, Collector{Address: address, CA: ca})
		r.Update([]routing.Status{meshOf("cart", true, shared)})
		r.proxies.set(proxy(shared, "a", "ok"))
		put := func(data map[string]string) {
			t.Helper()
			var o object.Object
			if data != nil {
				o = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: ca.Namespace, Name: ca.Name}, Data: data}
			}
			r.Observe([]object.Change{{Key: ca, Object: o}}, false)
			r.wait(2 * time.Second)
		}
		expect := func(what, reason string) {
			t.Helper()
			if got := r.condition("cart"); !strings.HasPrefix(got, reason) {
				t.Errorf("%s: %s, want %s", what, got, reason)
			}
		}
		r.wait(reconnectWait + time.Second)
		expect("before objects are synced", "True Delivered: ")
		r.Observe(nil, true)
		r.wait(2 * time.Second)
		expect("missing ConfigMap", "False CollectorCAMissing: ConfigMap/aether-system/collector-ca does not exist; ")
		put(map[string]string{"other": "x"})
		expect("missing key", "False CollectorCAMissing: ConfigMap/aether-system/collector-ca has no entry ca.crt; ")
		put(map[string]string{"ca.crt": "nonsense"})
		expect("invalid PEM", "False CollectorCAInvalid: ConfigMap/aether-system/collector-ca: ca.crt: no PEM certificate found; ")
		put(map[string]string{"ca.crt": authority(t, time.Hour)})
		expect("valid bundle", "True Delivered: ")
		r.wait(time.Hour)
		expect("expired bundle", "False CollectorCAExpired: ConfigMap/aether-system/collector-ca: every certificate in its ca.crt has expired, ")
		if r.problem == "" {
			t.Error("no overall problem was reported")
		}
		put(map[string]string{"ca.crt": authority(t, -time.Hour) + authority(t, time.Hour)})
		expect("one unexpired certificate", "True Delivered: ")
		put(nil)
		expect("deleted ConfigMap", "False CollectorCAMissing: ")
		if n := strings.Count(r.log.String(), "level=WARN"); n != 4 { // missing, invalid, expired, missing
			t.Errorf("%d warnings:\n%s", n, r.log.String())
		}
	})
}

func TestNoConditionWithoutCollector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, Collector{})
		r.Update([]routing.Status{meshOf("cart", true, scope.SharedPool())})
		r.proxies.set(proxy(scope.SharedPool(), "a", down))
		r.wait(reconnectWait + 2*time.Second)
		if got := r.condition("cart"); got != "absent" || r.problem != "" {
			t.Errorf("%s; overall problem %q", got, r.problem)
		}
	})
}
