package lastgood_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/lastgood"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// cluster is the state shared by successive controllers. The test holds mu, except while it waits for,
// starts or stops a controller.
type cluster struct {
	mu        sync.Mutex // guards the fields below and process.faults
	content   configmap.Content
	saves     int
	refuse    error
	key       []byte        // nil until the CA exists
	otherKeys [][]byte      // may only decrypt
	ready     chan struct{} // closed once the CA exists; replaced only while no controller reads it
	unused    bool
	unsynced  bool // the source's initial sync is incomplete
}

func newCluster() *cluster {
	c := &cluster{key: bytes.Repeat([]byte{1}, 32), ready: make(chan struct{})}
	close(c.ready)
	c.mu.Lock()
	return c
}

func (c *cluster) Await(ctx context.Context) (configmap.Content, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.content, ctx.Err()
}

func (c *cluster) Save(_ context.Context, content configmap.Content) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refuse != nil {
		return c.refuse
	}
	c.content = content
	c.saves++
	return nil
}

// names returns the list of stored objects.
func (c *cluster) names() string { return c.content.Text[lastgood.NamesKey] }

// process simulates one controller process.
type process struct {
	*lastgood.Store
	faults []error
}

func (c *cluster) start(t *testing.T) *process {
	t.Helper()
	p := &process{}
	var err error
	p.Store, err = lastgood.New(lastgood.Config{
		Backend: c,
		Keys: func() ([][]byte, error) {
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.key == nil {
				return nil, errors.New("no CA")
			}
			return append([][]byte{c.key}, c.otherKeys...), nil
		},
		Await: func(ctx context.Context) error {
			select {
			case <-c.ready:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		},
		Used: func(keys []object.Key) map[object.Key]bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			out := map[object.Key]bool{}
			for _, k := range keys {
				out[k] = !c.unused
			}
			return out
		},
		Synced: func() bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return !c.unsynced
		},
		OnFault: func(err error) {
			c.mu.Lock()
			defer c.mu.Unlock()
			p.faults = append(p.faults, err)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// lead runs p as the leader until stop is called.
func (c *cluster) lead(t *testing.T, p *process) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	return func() {
		c.mu.Unlock()
		defer c.mu.Lock()
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	}
}

// settle advances the fake clock until pending writes are done.
func (c *cluster) settle() {
	c.mu.Unlock()
	<-time.After(time.Minute)
	synctest.Wait()
	c.mu.Lock()
}

// recall starts a new controller and loads the stored versions.
func (c *cluster) recall(t *testing.T) (p *process, got map[object.Key]object.Object, err error) {
	c.mu.Unlock()
	defer c.mu.Lock()
	p = c.start(t)
	got, err = p.Load(t.Context())
	return p, got, err
}

func meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID("uid-" + name), ResourceVersion: "7", Generation: 3}
}

func key(k object.Kind, name string) object.Key {
	return object.Key{Kind: k, Namespace: "shop", Name: name}
}

// objects returns one object of each storable kind.
func objects() map[object.Key]object.Object {
	rate := uint32(0)
	return map[object.Key]object.Object{
		key(object.Secret, "pair"): &corev1.Secret{
			TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}, ObjectMeta: meta("pair"), Type: corev1.SecretTypeTLS,
			Data: map[string][]byte{"tls.crt": []byte("certificate"), "tls.key": []byte("very private")},
		},
		key(object.ConfigMap, "ca"): &corev1.ConfigMap{
			TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}, ObjectMeta: meta("ca"), Data: map[string]string{"ca.crt": "x"},
		},
		key(object.MeshConfig, "default"): &configv1.MeshConfig{
			TypeMeta: metav1.TypeMeta{APIVersion: "config.aether.io/v1", Kind: "MeshConfig"}, ObjectMeta: meta("default"),
			Spec: &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{AccessLogSuccessSampleRate: &rate}},
		},
		key(object.GatewayParameters, "web"): &configv1.GatewayParameters{
			TypeMeta: metav1.TypeMeta{APIVersion: "config.aether.io/v1", Kind: "GatewayParameters"}, ObjectMeta: meta("web"),
		},
	}
}

func keep(p *process, all map[object.Key]object.Object) {
	for k, o := range all {
		p.Set(k, o)
	}
}

func TestVersionsSurviveRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		first, got, err := c.recall(t)
		if err != nil || len(got) > 0 {
			t.Fatalf("before anything was stored: %v, %v", got, err)
		}
		stop := c.lead(t, first)
		labelled := objects()
		labelled[key(object.Secret, "pair")].SetAnnotations(map[string]string{"of-no": "use"})
		keep(first, labelled)
		c.settle()
		if c.saves == 0 || c.saves > 2 {
			t.Errorf("%d writes", c.saves)
		}
		for name, text := range c.content.Binary {
			if bytes.Contains(text, []byte("private")) || bytes.Contains(text, []byte("tls.key")) {
				t.Errorf("%s contains plaintext: %q", name, text)
			}
		}
		stop()

		next, got, err := c.recall(t)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(objects(), got, cmpopts.IgnoreUnexported(configv1.MeshConfigSpec{}, configv1.ProxyConfig{})); diff != "" {
			t.Errorf("(-saved +loaded):\n%s", diff)
		}
		// The new leader removes fixed or deleted objects. The others stay, even if unused.
		c.unused = true
		pair := key(object.Secret, "pair")
		next.Set(pair, got[pair])
		defer c.lead(t, next)()
		c.settle()
		if want := "Secret/shop/pair\n"; c.names() != want {
			t.Errorf("stored: %q, want %q", c.names(), want)
		}
		saves := c.saves
		next.Notify()
		c.settle()
		if c.saves != saves {
			t.Error("unchanged content was written again")
		}
		next.Set(pair, nil)
		c.settle()
		if !c.content.IsZero() || len(next.faults) > 0 {
			t.Errorf("still stored: %q; faults: %v", c.names(), next.faults)
		}
	})
}

func TestUnusedObjectsAreNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		c.unused = true
		p := c.start(t)
		defer c.lead(t, p)()
		keep(p, objects())
		c.settle()
		if !c.content.IsZero() {
			t.Fatalf("stored: %q", c.names())
		}
		c.unused = false // a new Gateway references the objects
		p.Notify()
		c.settle()
		if n := strings.Count(c.names(), "\n"); n != len(objects()) {
			t.Errorf("stored: %q", c.names())
		}
	})
}

// Before the initial sync, every object appears unused and valid.
func TestNothingIsRemovedBeforeInitialSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		first := c.start(t)
		stop := c.lead(t, first)
		keep(first, objects())
		c.settle()
		stop()
		before := c.names()

		c.unsynced, c.unused = true, true
		next := c.start(t)
		defer c.lead(t, next)()
		next.Notify()
		c.settle()
		if c.names() != before {
			t.Fatalf("stored: %q", c.names())
		}
		keep(next, objects())
		c.unsynced = false
		next.Notify()
		c.settle()
		if c.names() != before {
			t.Errorf("stored: %q", c.names())
		}
	})
}

func TestEncryptionFollowsTheCAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		p := c.start(t)
		stop := c.lead(t, p)
		keep(p, objects())
		c.settle()
		c.key = bytes.Repeat([]byte{2}, 32)
		p.Notify()
		c.settle()
		stop()
		if _, got, err := c.recall(t); err != nil || len(got) != len(objects()) {
			t.Errorf("with the new CA: %d objects, error %v", len(got), err)
		}
		c.key = bytes.Repeat([]byte{3}, 32) // changed while no controller ran
		if _, got, err := c.recall(t); !errors.Is(err, lastgood.ErrDecrypt) || len(got) > 0 {
			t.Errorf("with an unrelated CA: %d objects, error %v", len(got), err)
		}
		c.key = bytes.Repeat([]byte{2}, 32)
		for i := range c.content.Binary[lastgood.CiphertextKey] {
			damaged := slices.Clone(c.content.Binary[lastgood.CiphertextKey])
			damaged[i] ^= 1
			other := newCluster()
			other.key, other.content = c.key, configmap.Content{Binary: map[string][]byte{lastgood.CiphertextKey: damaged}}
			if _, got, err := other.recall(t); !errors.Is(err, lastgood.ErrDecrypt) || len(got) > 0 {
				t.Fatalf("with byte %d changed: %d objects, error %v", i, len(got), err)
			}
		}
		// Loading waits for the CA.
		c.ready = make(chan struct{})
		done := make(chan int)
		last := c.start(t)
		c.mu.Unlock()
		go func() {
			got, _ := last.Load(t.Context())
			done <- len(got)
		}()
		synctest.Wait()
		select {
		case <-done:
			t.Error("loading returned before the CA existed")
		default:
		}
		close(c.ready)
		if n := <-done; n != len(objects()) {
			t.Errorf("loaded %d objects once the CA existed", n)
		}
	})
}

func TestWriteFailuresAndOverflowAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		c.refuse = errors.New("forbidden")
		p := c.start(t)
		defer c.lead(t, p)()
		all := map[object.Key]object.Object{}
		for i := range lastgood.MaxObjects + 1 {
			name := fmt.Sprintf("s%04d", i)
			all[key(object.Secret, name)] = &corev1.Secret{ObjectMeta: meta(name), Data: map[string][]byte{"ca.crt": nil}}
		}
		keep(p, all)
		c.settle()
		if len(p.faults) != 1 || !strings.Contains(p.faults[0].Error(), "forbidden") {
			t.Fatalf("reported %v", p.faults)
		}
		c.refuse = nil
		c.settle()
		last := fmt.Sprintf("Secret/shop/s%04d", lastgood.MaxObjects)
		if len(p.faults) != 2 || !strings.Contains(p.faults[1].Error(), last) {
			t.Errorf("reported %v, want one that names %s", p.faults, last)
		}
		if n := strings.Count(c.names(), "\n"); n != lastgood.MaxObjects {
			t.Errorf("%d are stored", n)
		}
		// An oversized object does not displace smaller ones.
		for k := range maps.Clone(all) {
			p.Set(k, nil)
		}
		large := &corev1.Secret{ObjectMeta: meta("large"), Data: map[string][]byte{"ca.crt": make([]byte, lastgood.MaxBytes)}}
		p.Set(key(object.Secret, "large"), large)
		keep(p, objects())
		c.settle()
		if n := strings.Count(c.names(), "\n"); n != len(objects()) || !strings.Contains(p.faults[len(p.faults)-1].Error(), "Secret/shop/large") {
			t.Errorf("stored: %q, reported %v", c.names(), p.faults[len(p.faults)-1])
		}
		p.Set(key(object.Secret, "large"), nil)
		c.settle()
		if p.faults[len(p.faults)-1] != nil {
			t.Errorf("fault was not cleared: %v", p.faults[len(p.faults)-1])
		}
	})
}

func TestDataStaysReadableWhileTheKeyRotates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		leader := c.start(t)
		usesCurrentKey := func() bool {
			c.mu.Unlock()
			defer c.mu.Lock()
			return leader.UsesCurrentKey()
		}
		stop := c.lead(t, leader)
		defer stop()
		keep(leader, objects())
		c.settle()
		c.key, c.otherKeys = bytes.Repeat([]byte{2}, 32), [][]byte{c.key}
		if usesCurrentKey() {
			t.Error("the previous key may be discarded before the data is encrypted again")
		}
		if _, got, err := c.recall(t); err != nil || len(got) != len(objects()) {
			t.Errorf("with both keys: %d objects, error %v", len(got), err)
		}
		c.otherKeys = nil
		time.AfterFunc(3*time.Second, leader.Notify)
		if _, got, err := c.recall(t); err != nil || len(got) != len(objects()) {
			t.Errorf("started with only the new key before the leader wrote: %d objects, error %v", len(got), err)
		}
		c.settle()
		if !usesCurrentKey() {
			t.Error("the previous key is still needed after the data was encrypted again")
		}
	})
}
