package provision

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// reconcile plans and applies changes for the latest observed state. Its writes come back through
// Update, so a plan based on stale state is corrected later. It returns the time of the next scheduled
// step, if any.
func (e *Engine) reconcile(ctx context.Context) (again time.Time, err error) {
	in, complete := e.gather()
	if !complete {
		return time.Time{}, nil
	}
	blocked, errs := e.applyProxies(ctx, in.Wanted)
	for gw := range blocked {
		in.Blocked[gw] = true
	}
	in.Last = e.last
	p := Services(in)
	e.last = p.Last
	problems := p.Problems
	maps.Copy(problems, blocked)
	errs = append(errs, e.applyServices(ctx, p, problems)...)
	errs = append(errs, e.deleteServices(ctx, p)...)
	errs = append(errs, e.sweep(ctx, in.Wanted, p.Stay)...)
	e.reportProblems(problems)
	return p.Again, errors.Join(errs...)
}

// gather copies the observed state. complete is false before the initial sync.
func (e *Engine) gather() (in Input, complete bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	in = Input{
		Namespace: e.c.Namespace, Selector: e.c.Selector, Blocked: map[key.Name]bool{},
		Now: time.Now(), Overlap: e.c.Overlap, Linger: e.c.Overlap / lingerDivisor,
	}
	existing := map[key.Name]*corev1.Service{}
	for _, f := range e.desired {
		in.Wanted = append(in.Wanted, *f)
		for _, at := range []key.Name{
			{Namespace: e.c.Namespace, Name: infra.SharedName(f.Gateway, f.Class)},
			{Namespace: f.Gateway.Namespace, Name: infra.DedicatedName(f.Gateway, f.Class)},
		} {
			if s := e.seen[at]; s != nil {
				existing[at] = s
			}
		}
	}
	for at, s := range e.seen {
		if managed(s) {
			existing[at] = s
		}
	}
	for _, s := range existing {
		in.Existing = append(in.Existing, s)
	}
	serving := map[key.Name]bool{}
	for of, slices := range e.ready {
		for _, is := range slices {
			serving[of] = serving[of] || is
		}
	}
	in.Ready = func(of key.Name) bool { return serving[of] }
	return in, e.complete
}

// applyServices applies the planned Services and adds permanent failures to problems.
func (e *Engine) applyServices(ctx context.Context, p Plan, problems map[key.Name]condition.Problem) (errs []error) {
	for _, s := range p.Apply {
		at := key.Name{Namespace: *s.Namespace, Name: *s.Name}
		result, err := e.services.Services(at.Namespace).Apply(ctx, s, metav1.ApplyOptions{FieldManager: infra.FieldManager, Force: true})
		if err != nil {
			err = fmt.Errorf("apply Service %s: %w", at, err)
			errs = append(errs, err)
			if gw, is := gatewayOf(s.Annotations); is && isPermanent(err) {
				problems[gw] = noResources(err)
			}
			continue
		}
		if result, err = e.removeForeignPorts(ctx, result, s); err != nil {
			errs = append(errs, err)
		}
		e.mu.Lock()
		e.seen[at] = result // reserve its ports now, before the watch reports it
		e.mu.Unlock()
		e.c.Log.Info("Service applied", logkey.Object, at.String())
	}
	return errs
}

// removeForeignPorts removes ports that other writers added, which server-side apply leaves in place.
// It returns the updated Service.
func (e *Engine) removeForeignPorts(ctx context.Context, result *corev1.Service, want *coreac.ServiceApplyConfiguration) (*corev1.Service, error) {
	patch := foreignPortsPatch(result, want)
	if patch == nil {
		return result, nil
	}
	text, err := json.Marshal(patch)
	if err != nil {
		return result, err
	}
	now, err := e.services.Services(result.Namespace).Patch(ctx, result.Name, types.JSONPatchType, text, metav1.PatchOptions{FieldManager: infra.FieldManager})
	if err != nil {
		return result, fmt.Errorf("remove unmanaged ports from Service %s/%s: %w", result.Namespace, result.Name, err)
	}
	e.c.Log.Info("removed ports that another writer added to a Gateway's Service", logkey.Object, result.Namespace+"/"+result.Name, logkey.Count, len(patch)-1)
	return now, nil
}

func (e *Engine) deleteServices(ctx context.Context, p Plan) (errs []error) {
	for _, s := range p.Delete {
		at := key.Name{Namespace: s.Namespace, Name: s.Name}
		err := e.services.Services(at.Namespace).Delete(ctx, at.Name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &s.UID}})
		if err != nil && !apierrors.IsNotFound(err) {
			errs = append(errs, fmt.Errorf("delete Service %s: %w", at, err))
			continue
		}
		e.c.Log.Info("Service deleted", logkey.Object, at.String())
	}
	return errs
}

// gatewayOf returns the Gateway that an object's annotations name as its owner.
func gatewayOf(annotations map[string]string) (key.Name, bool) {
	return key.ParseName(annotations[infra.GatewayAnnotation])
}

// isPermanent reports whether retrying alone cannot fix an API error.
func isPermanent(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsNotFound(err)
}

func noResources(err error) condition.Problem {
	return condition.Problemf(gatewayv1.GatewayReasonNoResources, "%v", err)
}
