package provision

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// writtenService is the outcome of applying a Service. The result differs from the desired Service if
// a field is immutable or an admission webhook overrides it. Applying it again would not help.
type writtenService struct {
	hash    string // hash of the desired Service
	result  *corev1.Service
	problem condition.Problem
}

// current reports whether the desired and the observed Service are both unchanged since the write.
func (w writtenService) current(want *coreac.ServiceApplyConfiguration, now *corev1.Service) bool {
	then := w.result
	return then != nil && now != nil && w.hash == hash(want) && then.UID == now.UID &&
		maps.Equal(then.Labels, now.Labels) && maps.Equal(then.Annotations, now.Annotations) &&
		equality.Semantic.DeepEqual(then.OwnerReferences, now.OwnerReferences) && equality.Semantic.DeepEqual(then.Spec, now.Spec)
}

// applyServices applies the planned Services and adds permanent failures to problems.
func (e *Engine) applyServices(ctx context.Context, p Plan, problems map[key.Name]condition.Problem) (errs []error) {
	written := map[key.Name]writtenService{}
	for _, s := range p.Apply {
		at := key.Name{Namespace: *s.Namespace, Name: *s.Name}
		w, err := e.applyService(ctx, at, s)
		if err != nil {
			err = fmt.Errorf("apply Service %s: %w", at, err)
			errs = append(errs, err)
			if isPermanent(err) {
				w.problem = noResources(err)
			}
		}
		written[at] = w
		if gw, is := gatewayOf(s.Annotations); is && !w.problem.IsZero() {
			problems[gw] = w.problem
		}
	}
	e.written = written
	return errs
}

// applyService creates or updates one Service, unless that would repeat the last write. It may modify
// want.
func (e *Engine) applyService(ctx context.Context, at key.Name, want *coreac.ServiceApplyConfiguration) (writtenService, error) {
	e.mu.Lock()
	seen := e.seen[at]
	e.mu.Unlock()
	if last := e.written[at]; last.current(want, seen) {
		return last, nil
	}
	w, client := writtenService{hash: hash(want)}, e.services.Services(at.Namespace)
	if seen != nil {
		switch live, err := client.Get(ctx, at.Name, metav1.GetOptions{}); { // the watch omits managed fields
		case err == nil:
			w.problem = prepareUpdate(want, live)
		case !apierrors.IsNotFound(err):
			return w, err
		}
	}
	result, err := client.Apply(ctx, want, metav1.ApplyOptions{FieldManager: infra.FieldManager, Force: true})
	if err != nil {
		return w, err
	}
	e.c.Log.Info("Service applied", logkey.Object, at.String())
	result, err = e.removeSurplusPorts(ctx, result, want)
	delete(result.Annotations, corev1.LastAppliedConfigAnnotation) // as the watch does
	if err == nil {
		w.result = result
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if now := e.seen[at]; now == seen || now != nil && olderVersion(now.ResourceVersion, result.ResourceVersion) {
		e.seen[at] = result // reserve its ports now, before the watch reports it
	}
	return w, err
}

// removeSurplusPorts removes the ports and node ports that server-side apply leaves in place. It
// returns the latest known version of the Service, even on failure.
func (e *Engine) removeSurplusPorts(ctx context.Context, result *corev1.Service, want *coreac.ServiceApplyConfiguration) (*corev1.Service, error) {
	patch := surplusPortsPatch(result, want)
	if patch == nil {
		return result, nil
	}
	text, err := json.Marshal(patch)
	if err != nil {
		return result, err
	}
	now, err := e.services.Services(result.Namespace).Patch(ctx, result.Name, types.JSONPatchType, text, metav1.PatchOptions{FieldManager: infra.FieldManager})
	if err != nil {
		return result, fmt.Errorf("remove surplus ports: %w", err)
	}
	e.c.Log.Info("removed surplus ports from a Gateway's Service", logkey.Object, result.Namespace+"/"+result.Name, logkey.Count, len(patch)-1)
	return now, nil
}
