package pipeline_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/controller/pipeline"
	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// graph is a fake routing graph. It builds one shared resource that lists every route's name and
// generation, one resource per route (like a cluster), and one per Gateway in that Gateway's scope.
type graph struct {
	objects map[object.Key]object.Object
	held    map[object.Key]object.Object
}

func newGraph() *graph { return &graph{objects: map[object.Key]object.Object{}} }

func (g *graph) Update(changes []object.Change, held map[object.Key]object.Object) routing.Delta {
	d := routing.Delta{Resources: map[scope.Scope]resource.Delta{}}
	before := g.built()
	for _, c := range changes {
		if g.objects[c.Key] = c.Object; c.Object == nil {
			delete(g.objects, c.Key)
		}
		d.Statuses = append(d.Statuses, routing.Status{Key: c.Key})
		if s, err := scope.Gateway(c.Key.Namespace, c.Key.Name); c.Key.Kind == object.Gateway && err == nil {
			r := must.OrPanic(resource.New(c.Key.Name, &discoveryv1.Scope{}))
			if c.Object == nil {
				d.Resources[s] = resource.Delta{Removed: []resource.Name{r.Name}}
			} else {
				d.Resources[s] = resource.Delta{Changed: []*resource.Resource{r}}
			}
		}
	}
	g.held = held
	var pool resource.Delta
	after := g.built()
	for n, r := range after {
		if old := before[n]; old == nil || old.Hash != r.Hash {
			pool.Changed = append(pool.Changed, r)
		}
	}
	for n := range before {
		if after[n] == nil {
			pool.Removed = append(pool.Removed, n)
		}
	}
	d.Resources[scope.SharedPool()] = pool
	return d
}

func (g *graph) Try(s scope.Scope, of resource.Name, held map[object.Key]object.Object) *resource.Resource {
	if s != scope.SharedPool() || of.Name != "shared" {
		panic("tried " + of.String())
	}
	return inventory("shared:trial", g.routes(held))
}

func (g *graph) built() map[resource.Name]*resource.Resource {
	out := map[resource.Name]*resource.Resource{}
	routes := g.routes(g.held)
	shared := inventory("shared", routes)
	out[shared.Name] = shared
	for k := range routes {
		r := must.OrPanic(resource.New("own of "+k.Name, &discoveryv1.Scope{}))
		out[r.Name] = r
	}
	return out
}

// routes returns the routes with the held versions substituted.
func (g *graph) routes(held map[object.Key]object.Object) map[object.Key]object.Object {
	out := map[object.Key]object.Object{}
	for k, o := range g.objects {
		if old, ok := held[k]; ok {
			o = old
		}
		if k.Kind == object.HTTPRoute && o != nil {
			out[k] = o
		}
	}
	return out
}

func inventory(name string, routes map[object.Key]object.Object) *resource.Resource {
	m := &discoveryv1.Inventory{}
	keys := slices.SortedFunc(maps.Keys(routes), object.Key.Compare)
	for _, k := range keys {
		m.Resources = append(m.Resources, &discoveryv1.ResourceRef{Name: fmt.Sprintf("%s=%d", k.Name, routes[k].GetGeneration())})
	}
	return must.OrPanic(resource.New(name, m, keys...))
}

// contents returns the "name=generation" entries of a resource.
func contents(r *resource.Resource) []string {
	var m discoveryv1.Inventory
	if err := r.Any().UnmarshalTo(&m); err != nil {
		return nil
	}
	var out []string
	for _, ref := range m.Resources {
		out = append(out, ref.GetName())
	}
	return out
}

// statuses is a pipeline.Statuses that records its calls.
type statuses struct {
	mu       sync.Mutex // guards the fields below
	updates  []object.Key
	held     map[object.Key]string
	rejected []resource.Name // accumulated over all calls
}

func (s *statuses) Update(list []routing.Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, u := range list {
		s.updates = append(s.updates, u.Key)
	}
}

func (s *statuses) SetQuarantined(held map[object.Key]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = held
}

func (s *statuses) quarantined() map[object.Key]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held
}

func (s *statuses) RejectionsChanged(names []resource.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rejected = append(s.rejected, names...)
}

func (s *statuses) reportedRejected() []resource.Name {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.rejected)
}

func (s *statuses) ProxiesChanged() {}
func (s *statuses) PortsChanged()   {}

// recorder is a pipeline.Recorder that records its calls.
type recorder struct {
	mu          sync.Mutex // guards the fields below
	batches     int
	quarantined map[object.Key]string
	rejected    map[resource.Name]bool
}

func (r *recorder) Record(pipeline.Batch, routing.Delta) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.batches++
}

func (r *recorder) SetRejected(quarantined map[object.Key]string, rejected map[resource.Name]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.quarantined, r.rejected = quarantined, rejected
}

// store is a pipeline.Store in memory.
type store struct {
	mu      sync.Mutex // guards the fields below
	saved   map[object.Key]quarantine.Entry
	saves   int
	failing error
}

func (s *store) Load(context.Context) (map[object.Key]quarantine.Entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.saved), s.failing
}

func (s *store) Save(_ context.Context, entries map[object.Key]quarantine.Entry) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saves++
	if s.failing != nil {
		return s.failing
	}
	s.saved = maps.Clone(entries)
	return nil
}

func (s *store) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failing = err
}

func (s *store) has(k object.Key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.saved[k]
	return ok
}

// envoy is a fake proxy whose state outlives controller restarts. It rejects a whole resource that
// contains a bad route, and keeps the previous version.
type envoy struct {
	id     string
	bad    func(content string) bool
	reject string // name of a resource to always reject, if any

	mu    sync.Mutex        // guards the fields below
	live  map[string]string // routes of the shared resource and their versions
	gone  map[string]bool   // routes that were deleted
	lost  []string          // live routes that were removed without being deleted
	tried int               // number of probes received
	turns chan struct{}     // if set, each response waits for a value
}

func rejecter(id string, bad ...string) *envoy {
	return &envoy{id: id, bad: func(content string) bool { return slices.Contains(bad, content) }, gone: map[string]bool{}}
}

func (e *envoy) runs() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	var out []string
	for name, version := range e.live {
		out = append(out, name+"="+version)
	}
	slices.Sort(out)
	return out
}

func (e *envoy) losses() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.lost)
}

func (e *envoy) delete(k object.Key) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.gone[k.Name] = true
}

// apply applies one resource, or returns why it is rejected.
func (e *envoy) apply(r *resource.Resource) (detail string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if r.Name.Name == "shared:trial" {
		e.tried++
	}
	if r.Name.Name == e.reject {
		return "no"
	}
	now := map[string]string{}
	for _, c := range contents(r) {
		if e.bad(c) {
			return r.Name.Name + " has no " + c
		}
		name, version, _ := strings.Cut(c, "=")
		now[name] = version
	}
	if r.Name.Name != "shared" {
		return ""
	}
	for name := range e.live {
		if now[name] == "" && !e.gone[name] {
			e.lost = append(e.lost, name)
		}
	}
	e.live = now
	return ""
}

// drop handles a removed resource. Removing a live route's resource counts as a loss.
func (e *envoy) drop(n resource.Name) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if route, own := strings.CutPrefix(n.Name, "own of "); own && e.live[route] != "" && !e.gone[route] {
		e.lost = append(e.lost, n.Name)
	}
}

// hold pauses responses until answer or release is called.
func (e *envoy) hold() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.turns = make(chan struct{})
}

// answer allows one response.
func (e *envoy) answer(r *rig) {
	r.t.Helper()
	select {
	case e.turns <- struct{}{}:
	case <-time.After(20 * time.Second):
		r.t.Fatal("the proxy has nothing to answer")
	}
}

func (e *envoy) release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	close(e.turns)
}

func (e *envoy) turn(ctx context.Context) bool {
	e.mu.Lock()
	turns := e.turns
	e.mu.Unlock()
	if turns == nil {
		return true
	}
	select {
	case <-turns:
		return true
	case <-ctx.Done():
		return false
	}
}

// serve responds to snapshots until ctx is done.
func (e *envoy) serve(ctx context.Context, s *cache.Subscription) error {
	defer s.Close()
	rejected := map[resource.Name]resource.Rejection{}
	for {
		snap, more, err := s.Next()
		if err != nil {
			return err
		}
		if more != nil {
			select {
			case <-more:
				continue
			case <-ctx.Done():
				return nil
			}
		}
		for _, n := range snap.Removed {
			delete(rejected, n)
			e.drop(n)
		}
		for _, r := range snap.Changed {
			delete(rejected, r.Name)
			if detail := e.apply(r); detail != "" {
				rejected[r.Name] = resource.Rejection{Name: r.Name, Hash: r.Hash, Detail: detail}
			}
		}
		if !e.turn(ctx) {
			return nil
		}
		a := snapshot.Response{Nonce: snap.Nonce, Version: snap.Version}
		a.Refused = slices.Collect(maps.Values(rejected))
		if err := s.Answer(a); err != nil {
			return err
		}
	}
}

// publisher wraps the snapshot cache and checks that every published shared resource contains the
// latest version of every valid route.
type publisher struct {
	*cache.Cache
	graph     *graph
	bad       func(content string) bool // nil disables the check
	onMissing func(content string)
}

func (p publisher) Publish(deltas map[scope.Scope]resource.Delta, mark resource.Watermark) {
	for _, r := range deltas[scope.SharedPool()].Changed {
		if r.Name.Name != "shared" || p.bad == nil {
			continue
		}
		has := contents(r)
		for k, o := range p.graph.objects { // the pipeline's lock is held
			if c := fmt.Sprintf("%s=%d", k.Name, o.GetGeneration()); k.Kind == object.HTTPRoute && !p.bad(c) && !slices.Contains(has, c) {
				p.onMissing(c)
			}
		}
	}
	p.Cache.Publish(deltas, mark)
}

// rig is a controller and its proxies.
type rig struct {
	t          *testing.T
	p          *pipeline.Pipeline
	cache      *cache.Cache
	statuses   *statuses
	recorder   *recorder
	store      *store
	objects    map[object.Key]object.Object
	restoreErr error               // result of Restore at the last start
	bad        func(string) bool   // content that every proxy rejects; may be nil
	restored   map[object.Key]bool // entries in the store at the last start
	seq        uint64
	stop       func() // ends the controller and the proxies' streams
	parts      *sync.WaitGroup
	ctx        context.Context //nolint:containedctx // context of the running controller
}

func newRig(t *testing.T) *rig {
	t.Helper()
	return newStrictRig(t, nil)
}

// newStrictRig returns a rig that fails the test if a valid route is ever left out.
func newStrictRig(t *testing.T, bad func(content string) bool) *rig {
	t.Helper()
	r := &rig{t: t, bad: bad, store: &store{}, objects: map[object.Key]object.Object{}}
	r.start()
	t.Cleanup(func() { r.stop() })
	return r
}

// start starts a controller whose only state is the store.
func (r *rig) start() {
	r.cache, r.statuses, r.recorder = cache.New(cache.Config{}), &statuses{}, &recorder{}
	g := newGraph()
	w := publisher{Cache: r.cache, graph: g, bad: r.bad, onMissing: func(content string) {
		r.t.Errorf("the shared resource was published without the valid route %s", content)
	}}
	r.p = must.OrPanic(pipeline.New(pipeline.Config{Graph: g, Cache: w, Statuses: r.statuses, Recorder: r.recorder, Store: r.store}))
	var cancel context.CancelFunc
	r.ctx, cancel = context.WithCancel(context.Background())
	r.parts = &sync.WaitGroup{}
	p, ctx, parts := r.p, r.ctx, r.parts
	parts.Go(func() { _ = p.Run(ctx) })
	r.stop = func() { cancel(); parts.Wait() }
	r.restored = map[object.Key]bool{}
	for k := range r.store.saved {
		r.restored[k] = true
	}
	r.restoreErr = p.Restore(ctx)
}

// restart stops the controller, makes the edits, starts a new controller and connects the proxies.
func (r *rig) restart(edits map[int]int64, proxies ...*envoy) {
	r.t.Helper()
	r.stop()
	r.edit(edits)
	r.start()
	b := pipeline.Batch{Synced: true, Mark: r.mark()}
	for _, k := range slices.SortedFunc(maps.Keys(r.objects), object.Key.Compare) {
		b.Changes = append(b.Changes, object.Change{Key: k, Object: r.objects[k]})
	}
	r.p.Apply(b)
	for _, e := range proxies {
		r.connect(e)
	}
}

// excuse marks the bad routes for which the restarted controller has no entry. They may be lost.
func (r *rig) excuse(excused map[string]bool) {
	for k, o := range r.objects {
		excused[k.Name] = excused[k.Name] || o.GetGeneration()%2 == 1 && !r.restored[k]
	}
}

func route(i int) object.Key {
	return object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: fmt.Sprintf("r%d", i)}
}

func version(i int, v int64) object.Object {
	return &gatewayv1.HTTPRoute{
		ObjectMeta: metav1.ObjectMeta{Name: route(i).Name, Namespace: "default", Generation: v},
		Spec:       gatewayv1.HTTPRouteSpec{Hostnames: []gatewayv1.Hostname{gatewayv1.Hostname(fmt.Sprintf("v%d.example", v))}},
	}
}

func (r *rig) mark() resource.Watermark {
	r.seq++
	return resource.Watermark{Epoch: 1, Positions: map[string]uint64{"x": r.seq}}
}

// edit sets route versions and returns the changes. Version 0 deletes the route.
func (r *rig) edit(versions map[int]int64) []object.Change {
	var out []object.Change
	for i, v := range versions {
		k := route(i)
		if v == 0 {
			delete(r.objects, k)
		} else {
			r.objects[k] = version(i, v)
		}
		out = append(out, object.Change{Key: k, Object: r.objects[k]})
	}
	return out
}

func (r *rig) apply(versions map[int]int64) {
	r.p.Apply(pipeline.Batch{Synced: true, Mark: r.mark(), Changes: r.edit(versions)})
}

// connect subscribes a proxy, which responds until the controller stops.
func (r *rig) connect(e *envoy) {
	r.t.Helper()
	s, err := r.cache.Subscribe(r.t.Context(), scope.SharedPool(), fleet.Peer{ID: e.id}, snapshot.ClientState{}, func() {})
	if err != nil {
		r.t.Fatal(err)
	}
	ctx, t := r.ctx, r.t
	r.parts.Go(func() {
		if err := e.serve(ctx, s); err != nil && !errors.Is(err, snapshot.ErrClosed) {
			t.Error(err)
		}
	})
}

// proxy connects a new proxy that rejects the given route versions.
func (r *rig) proxy(bad ...string) *envoy {
	r.t.Helper()
	e := rejecter("proxy", bad...)
	r.connect(e)
	return e
}

// resource returns the named resource of the shared pool, or nil.
func (r *rig) resource(name string) *resource.Resource {
	for _, res := range r.cache.Resources(scope.SharedPool()) {
		if res.Name.Name == name {
			return res
		}
	}
	return nil
}

// current returns the shared resource's content in the snapshot cache.
func (r *rig) current() []string {
	if res := r.resource("shared"); res != nil {
		return contents(res)
	}
	return nil
}

// verdict returns the proxies' response to the shared resource.
func (r *rig) verdict() fleet.Verdict {
	if res := r.resource("shared"); res != nil {
		return r.cache.Verdict(scope.SharedPool(), []resource.Name{res.Name}, 0)
	}
	return fleet.Verdict{}
}

// settled reports whether the proxy has accepted the latest snapshot.
func (r *rig) settled(id string) bool {
	return slices.ContainsFunc(r.cache.Proxies(), func(p fleet.Proxy) bool { return p.ID == id && p.Current && len(p.Refused) == 0 })
}

// until waits until ok is true.
func (r *rig) until(what string, ok func() bool) {
	r.t.Helper()
	wait.Until(r.t, what, ok, wait.Dump(func() string {
		return fmt.Sprintf("the cache has %v, held is %v", r.current(), r.statuses.quarantined())
	}))
}
