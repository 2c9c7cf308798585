package provision

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
		Now: time.Now(), Overlap: e.c.Overlap, Linger: e.c.Overlap / lingerDivisor, HostPortGateway: e.c.HostPortGateway,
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
