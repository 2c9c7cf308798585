// Package pipeline is the only writer of the routing graph. It applies batches of object changes to
// the graph, and passes the results to the snapshot cache and the status engine. It also passes
// rejections from proxies to the quarantine bisector, and the resulting fallback versions back to the
// graph. Its only responsibility is the order of these steps.
package pipeline

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// Graph translates object changes into resource and status changes.
type Graph interface {
	// Update applies changes. held lists the fallback version of every quarantined object.
	Update(changes []object.Change, held map[object.Key]object.Object) routing.Delta
	// Try builds a probe: a renamed copy of a resource that receives no traffic, with the held
	// versions substituted. It returns nil if the resource would not exist, and does not modify the
	// graph.
	Try(s scope.Scope, of resource.Name, held map[object.Key]object.Object) *resource.Resource
}

// Verdicts reports which proxies accept or reject resources.
type Verdicts interface {
	Verdict(s scope.Scope, names []resource.Name, port uint32) fleet.Verdict
	// LocalVerdict leaves out the proxies of other replicas.
	LocalVerdict(s scope.Scope, names []resource.Name, port uint32) fleet.Verdict
}

// Cache is the snapshot cache. It distributes resources and tracks which ones proxies reject.
type Cache interface {
	Verdicts
	Publish(deltas map[scope.Scope]resource.Delta, mark resource.Watermark)
	SetSynced()
	// Reported is cheap while no proxy rejects anything.
	Reported() fleet.Reported
	Observe() (events <-chan struct{}, stop func())
}

// Statuses receives object statuses and notifications that proxy state has changed.
type Statuses interface {
	Update(statuses []routing.Status)
	SetQuarantined(held map[object.Key]string)
	ProxiesChanged()
	RejectionsChanged(names []resource.Name)
	PortsChanged()
}

// Recorder records the effect of each batch.
type Recorder interface {
	Record(b Batch, d routing.Delta)
	// SetRejected receives the quarantined objects with their reasons, and the rejected resources that
	// are not being bisected. It is called before fallbacks are published. The maps are not modified
	// afterwards.
	SetRejected(quarantined map[object.Key]string, rejected map[resource.Name]bool)
}

// Provisioner manages Gateway infrastructure, such as Services.
type Provisioner interface {
	// Update receives object changes together with changes to the desired infrastructure, where nil
	// means removal. They arrive in one call so that Services and Gateways stay consistent. Both are
	// partial until complete reports that the initial sync is done.
	Update(changes []object.Change, wanted map[key.Name]*infra.Spec, complete bool)
}

// Store persists quarantine entries across restarts.
type Store interface {
	// Load returns the saved entries. On error it still returns the readable ones.
	Load(ctx context.Context) (map[object.Key]quarantine.Entry, error)
	Save(ctx context.Context, entries map[object.Key]quarantine.Entry) error
}

// Batch is a set of changes that were observed together.
type Batch struct {
	Changes []object.Change
	Mark    resource.Watermark
	Synced  bool     // this batch completes the source's initial list
	Cause   []string // changed files, if any, for display
	Noticed time.Time
}

// Config configures a Pipeline. Graph, Cache, Statuses and Recorder are required.
type Config struct {
	Graph       Graph
	Cache       Cache
	Statuses    Statuses
	Recorder    Recorder
	Provisioner Provisioner   // optional
	Store       Store         // nil keeps quarantine entries in memory only
	Retry       time.Duration // delay before retrying a failed save; defaults to 1s
	Tracer      trace.Tracer  // traces batches; optional
	Log         *slog.Logger
}

// Pipeline carries changes from a source to proxies.
type Pipeline struct {
	c Config

	unsaved  run.Signal                     // tells persist to write the store
	findings atomic.Pointer[sharedFindings] // written only while mu is held

	mu        sync.Mutex // serializes access to the graph and guards the fields below
	bisector  *quarantine.Bisector
	held      map[object.Key]object.Object // fallbacks last passed to the graph
	objects   map[object.Key]object.Object
	mark      resource.Watermark
	current   map[scope.Scope]map[resource.Name]*resource.Resource // without Node scopes
	probes    map[scope.Scope]*resource.Resource                   // published probes; not included in current
	rejected  map[resource.Name]bool                               // rejected and not being bisected, as of the last observe
	bound     uint64                                               // the cache's listener binding counter, as of the last observe
	messages  map[object.Key]string                                // status message of each quarantined object
	persisted map[object.Key]quarantine.Entry                      // entries that are saved or about to be
	peers     map[string]quarantine.Findings                       // by replica
	restored  bool                                                 // Restore has run
	synced    bool
}

// New validates c and returns a Pipeline.
func New(c Config) (*Pipeline, error) {
	if c.Graph == nil || c.Cache == nil || c.Statuses == nil || c.Recorder == nil {
		return nil, errors.New("pipeline needs a graph, a snapshot cache, a status engine and a recorder")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Tracer == nil {
		c.Tracer = noop.NewTracerProvider().Tracer("")
	}
	if c.Retry == 0 {
		c.Retry = time.Second
	}
	p := &Pipeline{
		c: c, unsaved: run.NewSignal(), objects: map[object.Key]object.Object{},
		current: map[scope.Scope]map[resource.Name]*resource.Resource{}, rejected: map[resource.Name]bool{}, messages: map[object.Key]string{},
	}
	p.peers = map[string]quarantine.Findings{}
	p.findings.Store(&sharedFindings{changed: make(chan struct{})})
	p.bisector = quarantine.New(func(k object.Key) object.Object { return p.objects[k] })
	return p, nil
}

// Apply processes one batch. It returns once the resources are published, without waiting for proxies
// to respond.
func (p *Pipeline) Apply(b Batch) {
	_, span := p.c.Tracer.Start(context.Background(), "apply changes", trace.WithAttributes(
		attribute.Int("aether.changes", len(b.Changes)), attribute.Bool("aether.synced", b.Synced)))
	defer span.End()
	p.mu.Lock()
	defer p.mu.Unlock()
	edits := make(map[object.Key]quarantine.Edit, len(b.Changes))
	for _, ch := range b.Changes {
		edits[ch.Key] = quarantine.Edit{Before: p.objects[ch.Key], After: ch.Object}
		if ch.Object == nil {
			delete(p.objects, ch.Key)
		} else {
			p.objects[ch.Key] = ch.Object
		}
	}
	p.mark = b.Mark
	before := p.bisector.Changed(edits)
	if b.Synced && !p.synced {
		p.bisector.Prune()
	}
	for _, f := range p.peers {
		p.bisector.Adopt(f.Entries)
	}
	p.syncQuarantine()
	delta := p.c.Graph.Update(b.Changes, p.held)
	built := rebuilt(delta)
	span.SetAttributes(attribute.Int("aether.resources.changed", len(built)), attribute.Int("aether.statuses", len(delta.Statuses)))
	p.bisector.Rebuilt(built, before)
	p.publish(delta)
	if b.Synced && !p.synced {
		p.synced = true
		p.c.Cache.SetSynced()
	}
	p.c.Statuses.Update(delta.Statuses)
	if p.c.Provisioner != nil {
		p.c.Provisioner.Update(b.Changes, delta.Infrastructure, p.synced)
	}
	if len(b.Changes) > 0 {
		p.c.Recorder.Record(b, delta)
	}
}

func rebuilt(d routing.Delta) []*resource.Resource {
	var out []*resource.Resource
	for _, w := range d.Resources {
		out = append(out, w.Changed...)
	}
	return out
}

// Object returns the latest version of an object, or nil if it does not exist.
func (p *Pipeline) Object(k object.Key) object.Object {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.objects[k]
}

// Objects returns the latest versions of all objects of a kind, sorted by key.
func (p *Pipeline) Objects(kind object.Kind) []object.Object {
	return p.Select(kind, func(object.Object) bool { return true })
}

// Select is like Objects, but returns only those that keep accepts. keep must not call the Pipeline.
func (p *Pipeline) Select(kind object.Kind, keep func(object.Object) bool) []object.Object {
	p.mu.Lock()
	defer p.mu.Unlock()
	var keys []object.Key
	for k, o := range p.objects {
		if k.Kind == kind && keep(o) {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, object.Key.Compare)
	out := make([]object.Object, 0, len(keys))
	for _, k := range keys {
		out = append(out, p.objects[k])
	}
	return out
}

// Dedicated returns the class of a dedicated Gateway. ok is false if there is no such Gateway.
func (p *Pipeline) Dedicated(namespace, name string) (class string, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, err := scope.Gateway(namespace, name)
	if err != nil || p.current[s] == nil {
		return "", false
	}
	gw, ok := p.objects[object.Key{Kind: object.Gateway, Namespace: namespace, Name: name}].(*gatewayv1.Gateway)
	if !ok {
		return "", false
	}
	return string(gw.Spec.GatewayClassName), true
}

// DedicatedNamespaces returns the namespaces with dedicated Gateways, sorted.
func (p *Pipeline) DedicatedNamespaces() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []string
	for s := range p.current {
		if ns, _, ok := s.GatewayName(); ok {
			out = append(out, ns)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// DedicatedIn returns the dedicated Gateways of a namespace.
func (p *Pipeline) DedicatedIn(namespace string) []*gatewayv1.Gateway {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []*gatewayv1.Gateway
	for s := range p.current {
		if ns, name, ok := s.GatewayName(); ok && ns == namespace {
			if gw, is := p.objects[object.Key{Kind: object.Gateway, Namespace: ns, Name: name}].(*gatewayv1.Gateway); is {
				out = append(out, gw)
			}
		}
	}
	return out
}

// Synced reports whether the source's initial list has been applied.
func (p *Pipeline) Synced() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.synced
}

// publish sends changed resources and probes to the snapshot cache in one step.
func (p *Pipeline) publish(d routing.Delta) {
	deltas := make(map[scope.Scope]resource.Delta, len(d.Resources)+1)
	for s, delta := range d.Resources {
		deltas[s] = resource.Delta{Changed: slices.Clone(delta.Changed), Removed: slices.Clone(delta.Removed)}
		if _, node := s.NodeName(); node {
			continue // it holds no routes to quarantine, and the cache manages its lifetime
		}
		if p.current[s] == nil {
			p.current[s] = map[resource.Name]*resource.Resource{}
		}
		for _, r := range delta.Changed {
			p.current[s][r.Name] = r
		}
		for _, n := range delta.Removed {
			delete(p.current[s], n)
		}
		if len(p.current[s]) == 0 {
			delete(p.current, s)
		}
	}
	p.updateProbes(deltas)
	for _, w := range deltas {
		slices.SortFunc(w.Changed, func(a, b *resource.Resource) int { return a.Name.Compare(b.Name) })
		slices.SortFunc(w.Removed, resource.Name.Compare)
	}
	p.c.Cache.Publish(deltas, p.mark)
}

// updateProbes adds probe changes to deltas, so that a scope has a probe exactly when it contains the
// resource being bisected.
func (p *Pipeline) updateProbes(deltas map[scope.Scope]resource.Delta) {
	about, held, running := p.bisector.Probe()
	now := map[scope.Scope]*resource.Resource{}
	for s, resources := range p.current {
		if !running || resources[about] == nil {
			continue
		}
		if r := p.c.Graph.Try(s, about, held); r != nil {
			now[s] = r
		}
	}
	for s, r := range now {
		if old := p.probes[s]; old == nil || old.Name != r.Name || old.Hash != r.Hash {
			change(deltas, s, r)
		}
	}
	for s, old := range p.probes {
		if r := now[s]; r == nil || r.Name != old.Name {
			w := deltas[s]
			w.Removed = append(w.Removed, old.Name)
			deltas[s] = w
		}
	}
	p.probes = now
}

func change(deltas map[scope.Scope]resource.Delta, s scope.Scope, r *resource.Resource) {
	w := deltas[s]
	w.Changed = append(w.Changed, r)
	deltas[s] = w
}

// Run processes reports from proxies and persists quarantine entries until ctx is done.
func (p *Pipeline) Run(ctx context.Context) error {
	events, stop := p.c.Cache.Observe()
	defer stop()
	persisted := make(chan struct{})
	go func() {
		defer close(persisted)
		p.persist(ctx)
	}()
	for {
		select {
		case <-ctx.Done():
			<-persisted
			return ctx.Err()
		case <-events:
			p.observe()
		}
	}
}

func (p *Pipeline) observe() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.advance()
}

// advance forwards proxy reports and advances the bisection until it needs a new response. The caller
// holds mu.
func (p *Pipeline) advance() {
	if target, _, running := p.bisector.Probe(); running && !p.canProbe(target) {
		p.bisector.Abandon()
		p.republish()
	}
	p.noteRejected()
	for p.bisector.Step(p.askOriginal, p.askProbe) {
		p.republish()
		p.noteRejected()
	}
	p.noteProxies()
	p.c.Statuses.ProxiesChanged()
}

// republish publishes the effect of changes to the bisector's entries and probe.
func (p *Pipeline) republish() {
	held := p.held
	p.syncQuarantine()
	delta := routing.Delta{}
	if !maps.Equal(held, p.held) {
		delta = p.c.Graph.Update(nil, p.held)
	}
	p.publish(delta)
	p.c.Statuses.Update(delta.Statuses)
	if p.c.Provisioner != nil {
		p.c.Provisioner.Update(nil, delta.Infrastructure, p.synced)
	}
}

// noteRejected passes currently rejected resources to the bisector.
func (p *Pipeline) noteRejected() {
	for _, r := range p.c.Cache.Reported().Refused {
		if cur := p.current[r.Scope][r.Name]; cur != nil && cur.Hash == r.Hash && !p.servedElsewhere(r.Scope) {
			p.bisector.NoteRejected(cur)
		}
	}
}

// syncQuarantine copies the bisector's entries, and reports each object once when it enters or leaves
// quarantine.
func (p *Pipeline) syncQuarantine() {
	entries := p.bisector.Entries()
	p.setFindings(quarantine.Findings{Entries: entries, Rejected: p.findings.Load().Rejected})
	p.held = make(map[object.Key]object.Object, len(entries))
	messages := make(map[object.Key]string, len(entries))
	for k, v := range entries {
		p.held[k] = v.Fallback
		messages[k] = quarantineMessage(k, v, p.objects[k])
		if _, known := p.messages[k]; !known {
			p.c.Log.Warn("object quarantined: Envoy rejected its configuration", logkey.Object, k.String(), logkey.Resource, v.Resource.String(), logkey.Reason, v.Detail)
		}
	}
	if !maps.Equal(messages, p.messages) {
		p.messages = messages
		p.c.Statuses.SetQuarantined(messages)
		p.c.Recorder.SetRejected(p.messages, p.rejected)
	}
	if !maps.Equal(entries, p.persisted) {
		p.persisted = entries
		p.unsaved.Send()
	}
}

// quarantineMessage returns the status message for a quarantined object, whose newest version may be nil.
func quarantineMessage(k object.Key, v quarantine.Entry, newest object.Object) string {
	effect := "an earlier version, which Envoy accepts, stays in effect"
	switch kind, _ := routing.Describe(k.Kind); {
	case kind.FailClosed:
		effect = "requests to the policy's targets fail"
	case v.Fallback == nil && kind.IsPolicy():
		effect = "the policy is ignored, because it has no last known good version"
		if len(kind.Essential) > 0 {
			effect += ", and requests to its targets fail if it sets one of " + strings.Join(kind.Essential, ", ")
		}
	case v.Fallback == nil && k.Kind == object.Ingress:
		effect = "the paths of the Ingress answer 503, because it has no last known good version"
	case v.Fallback == nil:
		effect = "the route is not served, because it has no last known good version"
	case kind.AnnotationsChanged(v.Fallback, newest):
		effect = "the paths of the Ingress answer 503, because its last known good version has other annotations"
	}
	return effect + "; Envoy rejected this version: " + v.Detail
}

// noteProxies reports changes in proxy state since the last call. It skips resources that are being
// bisected, because most of their routes are not at fault.
func (p *Pipeline) noteProxies() {
	reported, rejected := p.c.Cache.Reported(), map[resource.Name]bool{}
	confirmed := map[resource.Name]resource.Hash{}
	for _, r := range reported.Refused {
		switch cur := p.current[r.Scope][r.Name]; {
		case cur == nil, cur.Hash != r.Hash: // the content has been superseded
		case p.bisector.Bisecting(r.Name), p.undecided(r.Scope, cur):
		case !p.servedElsewhere(r.Scope):
			rejected[r.Name], confirmed[r.Name] = true, r.Hash
		case p.confirmedElsewhere(r):
			rejected[r.Name] = true
		}
	}
	p.setFindings(quarantine.Findings{Entries: p.findings.Load().Entries, Rejected: confirmed})
	var changed []resource.Name
	for n := range rejected {
		if !p.rejected[n] {
			changed = append(changed, n)
		}
	}
	for n := range p.rejected {
		if !rejected[n] {
			changed = append(changed, n)
		}
	}
	p.rejected = rejected
	if len(changed) > 0 {
		p.c.Statuses.RejectionsChanged(changed)
		p.c.Recorder.SetRejected(p.messages, p.rejected)
	}
	if reported.Bindings != p.bound {
		p.bound = reported.Bindings
		p.c.Statuses.PortsChanged()
	}
}

// askOriginal returns the proxies' answer for a resource across all scopes that contain it.
func (p *Pipeline) askOriginal(n resource.Name) (quarantine.Answer, string) {
	return p.ask(p.c.Cache.Verdict, func(s scope.Scope) (resource.Name, bool) { return n, p.current[s][n] != nil })
}

// askProbe returns the answer of this replica's proxies for a resource's probes. An empty probe counts as
// accepted.
func (p *Pipeline) askProbe(n resource.Name) (quarantine.Answer, string) {
	if !p.canProbe(n) {
		return quarantine.Pending, ""
	}
	answer, detail := p.ask(p.c.Cache.LocalVerdict, func(s scope.Scope) (resource.Name, bool) {
		if r := p.probes[s]; r != nil && !p.servedElsewhere(s) {
			return r.Name, true
		}
		return resource.Name{}, false
	})
	for _, r := range p.probes { // users know the resource by its original name
		detail = strings.ReplaceAll(detail, r.Name.Name, n.Name)
	}
	return answer, detail
}

// ask combines the answers for one resource per scope. A resource counts as rejected only if every
// proxy of a scope rejects it, so that one broken, outdated or hostile proxy cannot take live routes
// away.
func (p *Pipeline) ask(verdict func(scope.Scope, []resource.Name, uint32) fleet.Verdict, in func(scope.Scope) (resource.Name, bool)) (quarantine.Answer, string) {
	answer, detail := quarantine.Accepted, ""
	for s := range p.current {
		n, has := in(s)
		if !has {
			continue
		}
		v := verdict(s, []resource.Name{n}, 0)
		switch {
		case v.Total > 0 && v.Refusing == v.Total:
			return quarantine.Rejected, v.Refused[0].Detail
		case v.Refusing > 0 && v.Live > 0:
			answer, detail = quarantine.Mixed, v.Refused[0].Detail
		case !v.IsLive() && answer == quarantine.Accepted:
			answer = quarantine.Pending
		}
	}
	return answer, detail
}
