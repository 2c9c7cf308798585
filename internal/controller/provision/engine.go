package provision

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/client-go/dynamic"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/provision/inventory"
	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

const (
	callTimeout = 10 * time.Second
	maxRetry    = 30 * time.Second
	// DefaultRetry is the delay after a first failure. It doubles with each further failure, up to
	// 30s.
	DefaultRetry = time.Second
	// DefaultOverlap is how long both of a Gateway's Services are published after it moves between
	// shared and dedicated proxies.
	DefaultOverlap = 5 * time.Minute
	// After the overlap, the old Service keeps working, unpublished, for overlap/lingerDivisor.
	lingerDivisor = 5
	// ReasonDropped is the reason of the Event that lists disallowed pod template fields.
	ReasonDropped = "PodTemplateFieldDropped"
)

// Config configures an Engine.
type Config struct {
	// Client is required. It needs get, create, patch and delete on Services, ServiceAccounts,
	// Deployments, PodDisruptionBudgets and HorizontalPodAutoscalers, and list and watch on the last
	// four.
	Client    *rest.Config
	Namespace string // required: release namespace
	// Namespaces may contain dedicated Gateways. Empty means all.
	Namespaces []string
	Selector   map[string]string  // required: labels of the shared proxies
	Template   *workload.Template // nil disables dedicated Gateways
	Overlap    time.Duration      // defaults to DefaultOverlap
	Retry      time.Duration      // defaults to DefaultRetry
	// SharedOnly limits the engine to Services in the release namespace, so Client needs no other
	// permission. The objects of earlier dedicated Gateways stay unchanged.
	SharedOnly bool
	// HostPortGateway receives the traffic of the shared proxies' host ports. Optional.
	HostPortGateway key.Name
	// Restored returns a channel that is closed at the next etcd restore. Optional.
	Restored func() <-chan struct{}
	// OnProblems receives all current provisioning problems whenever they change. It must not call the
	// engine. Optional.
	OnProblems func(map[key.Name]condition.Problem)
	// Warn emits a Warning Event about a Gateway. It must not block. Optional.
	Warn func(about corev1.ObjectReference, reason, note string)
	Log  *slog.Logger // optional
}

// Engine reconciles Services and dedicated proxies. Only one replica runs it at a time.
type Engine struct {
	c         Config
	services  coreclient.ServicesGetter
	objects   dynamic.Interface
	inventory *inventory.Inventory
	wake      run.Signal // something changed

	mu       sync.Mutex // guards this group of fields; not held during API calls
	complete bool       // the initial sync is done
	desired  map[key.Name]*infra.Spec
	seen     map[key.Name]*corev1.Service // every Service
	ready    map[key.Name]map[string]bool // per managed Service, which EndpointSlices have a ready endpoint
	trust    map[string]bool              // namespaces with a trust bundle

	// Used only by Run.
	last     uint32 // most recently allocated internal port
	built    map[key.Name]built
	applied  map[inventory.Key]applied
	written  map[key.Name]writtenService // the Services of the last plan
	dropped  map[key.Name]string         // dropped pod template fields already reported
	problems map[key.Name]condition.Problem
	retry    backoff.Backoff
}

// New validates c. The engine does nothing until Run is called.
func New(c Config) (*Engine, error) {
	if c.Client == nil || c.Namespace == "" || len(c.Selector) == 0 {
		return nil, errors.New("provisioning needs a client configuration, a namespace and a selector")
	}
	if includes(workload.Selector(key.Name{Name: "any"}, "any"), c.Selector) {
		return nil, fmt.Errorf("the shared proxy selector %v also matches dedicated proxies; use more specific labels", c.Selector)
	}
	if c.Retry == 0 {
		c.Retry = DefaultRetry
	}
	if c.Overlap == 0 {
		c.Overlap = DefaultOverlap
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Warn == nil {
		c.Warn = func(corev1.ObjectReference, string, string) {}
	}
	if c.OnProblems == nil {
		c.OnProblems = func(map[key.Name]condition.Problem) {}
	}
	one := rest.CopyConfig(c.Client)
	one.Timeout = callTimeout
	services, err := coreclient.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create Service client: %w", err)
	}
	objects, err := dynamic.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create dynamic client: %w", err)
	}
	e := &Engine{
		c: c, services: services, objects: objects, wake: run.NewSignal(), retry: backoff.Exact(c.Retry, maxRetry),
		desired: map[key.Name]*infra.Spec{}, seen: map[key.Name]*corev1.Service{}, ready: map[key.Name]map[string]bool{}, trust: map[string]bool{},
		built: map[key.Name]built{}, applied: map[inventory.Key]applied{}, dropped: map[key.Name]string{}, problems: map[key.Name]condition.Problem{},
	}
	e.inventory, err = inventory.New(inventory.Config{Client: c.Client, Namespaces: c.Namespaces, Restored: c.Restored, Changed: e.wake.Send, Log: c.Log})
	return e, err
}

// Update records changes to Services, EndpointSlices and trust bundles, together with changes to the
// desired infrastructure, where nil means removal. Both arrive in one call so that a Service never
// looks orphaned. The engine does nothing until complete is true.
func (e *Engine) Update(changes []object.Change, wanted map[key.Name]*infra.Spec, complete bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range changes {
		at := key.NameOf(c.Key)
		switch c.Key.Kind {
		case object.Service:
			e.observeService(at, c.Object)
		case object.EndpointSlice:
			e.observeSlice(at, c.Object)
		case object.ConfigMap:
			if at.Name == workload.TrustConfigMap && (c.Object != nil) != e.trust[at.Namespace] {
				e.trust[at.Namespace] = c.Object != nil
				e.wake.Send()
			}
		default:
		}
	}
	for gw, f := range wanted {
		if f == nil {
			delete(e.desired, gw)
		} else {
			e.desired[gw] = f
		}
	}
	if len(wanted) > 0 || complete && !e.complete {
		e.wake.Send()
	}
	e.complete = e.complete || complete
}

// observeService records a Service, and wakes the engine if it is managed or may have occupied a
// needed name. The caller holds mu.
func (e *Engine) observeService(at key.Name, o object.Object) {
	if e.c.SharedOnly && at.Namespace != e.c.Namespace {
		return
	}
	old := e.seen[at]
	now, there := o.(*corev1.Service)
	if there {
		e.seen[at] = now
	} else {
		delete(e.seen, at)
	}
	if old != nil && managed(old) || there && managed(now) || at.Namespace == e.c.Namespace || !there {
		e.wake.Send()
	}
}

// observeSlice tracks the readiness of managed Services, whose EndpointSlices inherit their labels.
// The caller holds mu.
func (e *Engine) observeSlice(at key.Name, o object.Object) {
	s, there := o.(*discoveryv1.EndpointSlice)
	if !there || s.Labels[infra.ManagedByLabel] != infra.FieldManager {
		for of, slices := range e.ready { // small: only the Services of Gateways
			if _, was := slices[at.Name]; was && of.Namespace == at.Namespace {
				delete(slices, at.Name)
				e.wake.Send()
			}
		}
		return
	}
	of := key.Name{Namespace: at.Namespace, Name: s.Labels[discoveryv1.LabelServiceName]}
	is := false
	for _, end := range s.Endpoints {
		is = is || end.Conditions.Ready == nil || *end.Conditions.Ready
	}
	if e.ready[of] == nil {
		e.ready[of] = map[string]bool{}
	}
	if e.ready[of][at.Name] != is {
		e.wake.Send()
	}
	e.ready[of][at.Name] = is
}

// Run reconciles until ctx is done, and reverts other writers' changes. It can be called again.
func (e *Engine) Run(ctx context.Context) error {
	if e.c.SharedOnly { // the inventory stays incomplete, so no workload is applied or deleted
		return run.Loop(ctx, e.wake, e.step)
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		e.inventory.Run(ctx)
	}()
	defer func() { cancel(); <-done }()
	return run.Loop(ctx, e.wake, e.step)
}

// step reconciles once and returns when to run again even if nothing changes.
func (e *Engine) step(ctx context.Context) (again time.Time) {
	again, err := e.reconcile(ctx)
	if err == nil {
		e.retry.Reset()
		return again
	}
	if ctx.Err() != nil {
		return time.Time{}
	}
	wait := e.retry.Next()
	e.c.Log.Error("cannot provision Gateway infrastructure; will retry", logkey.Error, err, logkey.Wait, wait)
	if at := time.Now().Add(wait); again.IsZero() || at.Before(again) {
		again = at
	}
	return again
}

// reportProblems calls OnProblems if the problems have changed.
func (e *Engine) reportProblems(problems map[key.Name]condition.Problem) {
	if !maps.Equal(problems, e.problems) {
		e.problems = problems
		e.c.OnProblems(maps.Clone(problems))
	}
}
