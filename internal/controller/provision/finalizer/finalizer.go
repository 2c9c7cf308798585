// Package finalizer sets the Gateway API finalizer on each of Aether's GatewayClasses while Gateways
// use it, so that deleting a class does not interrupt traffic. It removes the finalizer after the last
// Gateway is deleted.
package finalizer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Finalizer is the finalizer name that the Gateway API specifies.
const Finalizer = gatewayv1.GatewayClassFinalizerGatewaysExist

const (
	callTimeout  = 10 * time.Second
	defaultRetry = time.Second
	fieldManager = "aether-controller"
)

var resource = schema.GroupVersion(gatewayv1.GroupVersion).WithResource("gatewayclasses")

// Config configures an Engine.
type Config struct {
	Client         *rest.Config  // required; needs get and patch on GatewayClasses
	ControllerName string        // required; selects the classes to manage
	Retry          time.Duration // delay after a failure; defaults to 1s
	Log            *slog.Logger  // optional
}

// Engine manages the finalizers. Only one replica runs it at a time.
type Engine struct {
	c       Config
	classes dynamic.NamespaceableResourceInterface
	wake    run.Signal // something changed

	mu       sync.Mutex // guards the fields below; not held during API calls
	ours     map[string]*gatewayv1.GatewayClass
	gateways map[object.Key]string // class name of each Gateway
	complete bool                  // the initial sync is done
}

// New validates c. The engine does nothing until Run is called.
func New(c Config) (*Engine, error) {
	if c.Client == nil || c.ControllerName == "" {
		return nil, errors.New("GatewayClass finalizers need a client configuration and the controller name")
	}
	if c.Retry == 0 {
		c.Retry = defaultRetry
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	one := rest.CopyConfig(c.Client)
	one.Timeout = callTimeout
	client, err := dynamic.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create GatewayClass client: %w", err)
	}
	return &Engine{
		c: c, classes: client.Resource(resource), wake: run.NewSignal(),
		ours: map[string]*gatewayv1.GatewayClass{}, gateways: map[object.Key]string{},
	}, nil
}

// Observe records changes to Gateways and GatewayClasses. The engine waits until complete is true,
// because it would otherwise release classes whose Gateways it has not seen yet.
func (e *Engine) Observe(changes []object.Change, complete bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	changed := complete && !e.complete
	e.complete = e.complete || complete
	for _, c := range changes {
		switch c.Key.Kind {
		case object.GatewayClass:
			delete(e.ours, c.Key.Name)
			if class, there := c.Object.(*gatewayv1.GatewayClass); there && string(class.Spec.ControllerName) == e.c.ControllerName {
				e.ours[c.Key.Name] = class
			}
		case object.Gateway:
			delete(e.gateways, c.Key)
			if gw, there := c.Object.(*gatewayv1.Gateway); there {
				e.gateways[c.Key] = string(gw.Spec.GatewayClassName)
			}
		default:
			continue
		}
		changed = true
	}
	if !changed {
		return
	}
	e.wake.Send()
}

// Run adds and removes finalizers until ctx is done. It can be called again.
func (e *Engine) Run(ctx context.Context) error {
	return run.Loop(ctx, e.wake, func(ctx context.Context) (again time.Time) {
		err := e.apply(ctx)
		if err == nil || ctx.Err() != nil {
			return time.Time{}
		}
		e.c.Log.Error("cannot update GatewayClass finalizers; will retry", logkey.Error, err, logkey.Wait, e.c.Retry)
		return time.Now().Add(e.c.Retry)
	})
}

// decide returns the classes that need an update, and whether each should have the finalizer.
func decide(ours map[string]*gatewayv1.GatewayClass, gateways map[object.Key]string) map[string]bool {
	used := map[string]bool{}
	for _, class := range gateways {
		used[class] = true
	}
	out := map[string]bool{}
	for name, class := range ours {
		if _, differs := finalizers(class, used[name]); differs {
			out[name] = used[name]
		}
	}
	return out
}

// finalizers returns a class's desired finalizers, and whether they differ from the current ones.
func finalizers(class metav1.Object, inUse bool) ([]string, bool) {
	now := class.GetFinalizers()
	switch present := slices.Contains(now, Finalizer); {
	// The API server rejects new finalizers on an object that is being deleted.
	case inUse && !present && class.GetDeletionTimestamp().IsZero():
		return append(slices.Clone(now), Finalizer), true
	case !inUse && present:
		return slices.DeleteFunc(slices.Clone(now), func(f string) bool { return f == Finalizer }), true
	}
	return now, false
}

// apply updates finalizers to match the latest observed state.
func (e *Engine) apply(ctx context.Context) error {
	e.mu.Lock()
	var edits map[string]bool
	if e.complete {
		edits = decide(e.ours, e.gateways)
	}
	e.mu.Unlock()
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(edits)) {
		// A conflict is expected when the status of a new class is written at the same time.
		err := retry.RetryOnConflict(retry.DefaultRetry, func() error { return e.edit(ctx, name, edits[name]) })
		if err != nil {
			errs = append(errs, fmt.Errorf("update finalizers of GatewayClass %s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// edit rereads the class before patching it. Status-only updates are not observed, so the cached
// resourceVersion may be stale.
func (e *Engine) edit(ctx context.Context, name string, inUse bool) error {
	now, err := e.classes.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	next, differs := finalizers(now, inUse)
	if !differs {
		return nil
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": now.GetResourceVersion(), "finalizers": next}})
	if err != nil {
		return err
	}
	if _, err := e.classes.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager}); err != nil {
		return err
	}
	e.c.Log.Info("GatewayClass finalizers written", logkey.Object, name, logkey.Count, len(next))
	return nil
}
