package projection_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/projection"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	release = "aether-system"
	name    = "aether-mesh-config"
)

// fakeStorage is an in-memory ConfigMap. Package configmap and test/e2e/kubernetes test against a real
// API server.
type fakeStorage struct {
	mu       sync.Mutex // guards the fields below
	now      *corev1.ConfigMap
	version  int
	writes   int
	failWith error              // returned by reads and writes, if set
	before   func(*fakeStorage) // simulates a concurrent writer, once; called with mu held
	after    func()             // called once after the next write, before its response, with mu held
	hold     <-chan struct{}    // if set, Replace blocks on it
}

func newStorage() *fakeStorage { return &fakeStorage{} }

func (p *fakeStorage) StateOf(m *corev1.ConfigMap) configmap.State {
	s := configmap.State{Version: m.ResourceVersion, Text: map[string]string{}}
	for k, v := range m.Data {
		if projection.IsManagedKey(k) {
			s.Text[k] = v
		} else {
			s.ForeignBytes += len(k) + len(v)
		}
	}
	for k := range m.BinaryData {
		if projection.IsManagedKey(k) {
			s.BinaryKeys = append(s.BinaryKeys, k)
		}
	}
	return s
}

func (p *fakeStorage) Get(ctx context.Context) (configmap.State, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.failWith != nil:
		return configmap.State{}, p.failWith
	case p.now == nil:
		return configmap.State{}, ctx.Err()
	}
	return p.StateOf(p.now), ctx.Err()
}

func (p *fakeStorage) Replace(_ context.Context, was configmap.State, text map[string]string) (configmap.State, error) {
	p.mu.Lock()
	hold := p.hold
	p.mu.Unlock()
	if hold != nil {
		<-hold
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.before != nil {
		p.before(p)
		p.before = nil
	}
	version := ""
	if p.now != nil {
		version = p.now.ResourceVersion
	}
	switch {
	case p.failWith != nil:
		return configmap.State{}, p.failWith
	case was.Version != "" && was.Version != version:
		return configmap.State{}, fmt.Errorf("write: %w", configmap.ErrConflict)
	}
	p.writes++
	p.edit(func(m *corev1.ConfigMap) {
		maps.DeleteFunc(m.Data, func(k, _ string) bool { return projection.IsManagedKey(k) })
		maps.DeleteFunc(m.BinaryData, func(k string, _ []byte) bool { return projection.IsManagedKey(k) })
		maps.Copy(m.Data, text)
	})
	response := p.StateOf(p.now)
	if p.after != nil {
		p.after()
		p.after = nil
	}
	return response, nil
}

// edit modifies the ConfigMap, creating it if needed. The caller holds mu.
func (p *fakeStorage) edit(f func(*corev1.ConfigMap)) {
	next := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: release, Name: name}}
	if p.now != nil {
		next = p.now.DeepCopy()
	}
	if next.Data == nil {
		next.Data = map[string]string{}
	}
	f(next)
	p.version++
	next.ResourceVersion = strconv.Itoa(p.version)
	p.now = next
}

// data returns a copy of the ConfigMap's data.
func (p *fakeStorage) data() map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now == nil {
		return nil
	}
	return maps.Clone(p.now.Data)
}

func (p *fakeStorage) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.writes
}

func (p *fakeStorage) setError(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failWith = err
}

// replica is an engine and the results that it reported.
type replica struct {
	*testing.T
	*projection.Engine
	storage  *fakeStorage
	mu       sync.Mutex // guards the fields below
	reported []object.Key
	results  map[object.Key]projection.Result
}

func newReplica(t *testing.T, p *fakeStorage) *replica {
	t.Helper()
	r := &replica{T: t, storage: p, results: map[object.Key]projection.Result{}}
	var err error
	r.Engine, err = projection.New(projection.Config{
		Storage: p, Namespace: release, Name: name,
		OnResult: func(of projection.Result) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.reported = append(r.reported, of.Key)
			r.results[of.Key] = of
		},
		Forget: func(k object.Key) {
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.results, k)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// lead runs the engine until the test ends or stop is called.
func (r *replica) lead() (stop func()) {
	ctx, cancel := context.WithCancel(r.Context())
	done := make(chan error, 1)
	go func() { done <- r.Engine.Run(ctx) }()
	var once sync.Once
	stop = func() {
		once.Do(func() {
			cancel()
			if err := <-done; !errors.Is(err, context.Canceled) {
				r.Errorf("Run: %v", err)
			}
		})
	}
	r.Cleanup(stop)
	return stop
}

// byHand changes the ConfigMap as another writer and notifies the engine.
func (r *replica) byHand(f func(*corev1.ConfigMap)) {
	r.storage.mu.Lock()
	r.storage.edit(f)
	now := r.storage.now
	r.storage.mu.Unlock()
	r.Seen(at(), now)
}

func at() object.Key {
	return object.Key{Kind: object.ConfigMap, Namespace: release, Name: name}
}

// settle advances the fake clock until pending writes are done.
func settle() {
	synctest.Wait()
	<-time.After(2 * time.Second)
	synctest.Wait()
}

func of(namespace string) object.Key {
	return object.Key{Kind: object.MeshConfig, Namespace: namespace, Name: configv1.MeshConfigName}
}

// written returns a change that sets a MeshConfig's sample rate.
func written(namespace string, generation int64, rate uint32) object.Change {
	return object.Change{Key: of(namespace), Object: &configv1.MeshConfig{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: configv1.MeshConfigName, Generation: generation},
		Spec:       &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{AccessLogSuccessSampleRate: &rate}},
	}}
}

// text returns the projected YAML for a sample rate.
func text(rate int) string { return fmt.Sprintf("proxy:\n  accessLogSuccessSampleRate: %d\n", rate) }

// expect checks the ConfigMap's data.
func (r *replica) expect(want map[string]string) {
	r.Helper()
	if got := r.storage.data(); !maps.Equal(got, want) {
		r.Errorf("the ConfigMap has %q, want %q", got, want)
	}
}

// condition returns the reason and message reported for a generation, or "" if there is none.
func (r *replica) condition(namespace string, generation int64) string {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	reported, known := r.results[of(namespace)]
	if !known || reported.Generation != generation {
		return ""
	}
	c := reported.Condition
	if c.Type != "Projected" || c.ObservedGeneration != generation || (c.Status == metav1.ConditionTrue) != (c.Reason == "Projected") {
		r.Errorf("the condition of %s is %+v", namespace, c)
	}
	return c.Reason + ": " + c.Message
}
