package provision

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/provision/inventory"
	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// built caches the objects generated from a Gateway's desired infrastructure.
type built struct {
	from    infra.Spec
	objects []workload.Object
}

// applied holds the last applied object and the metadata that the API server returned.
type applied struct {
	object *unstructured.Unstructured
	now    metav1.ObjectMeta
}

// applyProxies applies the workloads of dedicated Gateways. It returns the reason for each Gateway
// whose proxies cannot be provisioned.
func (e *Engine) applyProxies(ctx context.Context, wanted []infra.Spec) (blocked map[key.Name]condition.Problem, errs []error) {
	blocked = map[key.Name]condition.Problem{}
	missing, complete := e.inventory.Complete()
	for _, f := range wanted {
		switch {
		case f.Keep || !f.Dedicated:
			continue
		case e.c.Template == nil:
			blocked[f.Gateway] = condition.Problemf(gatewayv1.GatewayReasonNoResources, "dedicated proxies are disabled because the controller has no pod template; set --proxy-template")
			continue
		case !e.hasTrustBundle(f.Gateway.Namespace) && !e.hasDeployment(f):
			blocked[f.Gateway] = condition.Problemf(gatewayv1.GatewayReasonPending, "waiting for the trust bundle, ConfigMap %s/%s", f.Gateway.Namespace, workload.TrustConfigMap)
			continue
		case !complete:
			blocked[f.Gateway] = condition.Problemf(gatewayv1.GatewayReasonPending, "waiting to list the existing objects of dedicated proxies: %s", missing)
			continue
		}
		e.reportDropped(f)
		objects, err := e.objectsOf(f)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		for _, o := range objects {
			err := e.ensure(ctx, f, o)
			if err != nil && blocked[f.Gateway].IsZero() && (isPermanent(err) || errors.Is(err, errForeign)) {
				blocked[f.Gateway] = noResources(err)
				if errors.Is(err, errForeign) {
					blocked[f.Gateway] = condition.Problemf(gatewayv1.GatewayReasonInvalid, "%v", err)
				}
			}
			if err != nil {
				errs = append(errs, err)
			}
		}
	}
	return blocked, errs
}

// hasTrustBundle reports whether a namespace has the trust bundle.
func (e *Engine) hasTrustBundle(namespace string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.trust[namespace]
}

// hasDeployment reports whether a Gateway has its Deployment already.
func (e *Engine) hasDeployment(f infra.Spec) bool {
	return e.inventory.Get(inventory.Key{Resource: workload.Deployments, Namespace: f.Gateway.Namespace, Name: infra.DeploymentName(f.Gateway, f.Class)}) != nil
}

// objectsOf returns a Gateway's workload objects, rebuilding them only when f changes.
func (e *Engine) objectsOf(f infra.Spec) ([]workload.Object, error) {
	if b, is := e.built[f.Gateway]; is && equality.Semantic.DeepEqual(b.from, f) {
		return b.objects, nil
	}
	objects, err := workload.Objects(f, e.c.Template)
	if err != nil {
		return nil, err
	}
	e.built[f.Gateway] = built{f, objects}
	return objects, nil
}

// reportDropped emits an Event when the set of disallowed fields in a Gateway's pod template changes.
func (e *Engine) reportDropped(f infra.Spec) {
	text := strings.Join(f.Proxies.Dropped, "; ")
	if e.dropped[f.Gateway] == text {
		return
	}
	if e.dropped[f.Gateway] = text; text == "" {
		delete(e.dropped, f.Gateway)
		return
	}
	e.c.Warn(corev1.ObjectReference{
		APIVersion: gatewayv1.GroupVersion.String(), Kind: string(object.Gateway), Namespace: f.Gateway.Namespace, Name: f.Gateway.Name, UID: f.UID,
	}, ReasonDropped, text)
}

// errForeign means that an unrelated object already has the required name.
var errForeign = errors.New("already exists and does not belong to this Gateway")

// ensure applies an object if it is missing, or if its actual or desired state has changed since it
// was last applied.
func (e *Engine) ensure(ctx context.Context, f infra.Spec, o workload.Object) error {
	k := inventory.Key{Resource: o.Resource, Namespace: o.GetNamespace(), Name: o.GetName()}
	now := e.inventory.Get(k)
	if now == nil { // it may exist without Aether's label, or be too new for the cache
		var err error
		now, err = e.inventory.Fetch(ctx, k)
		switch {
		case apierrors.IsNotFound(err):
			now = nil
		case err != nil:
			return fmt.Errorf("get %s: %w", k, err)
		}
	}
	last := e.applied[k]
	switch {
	case now != nil && !infra.ManagedFor(now, f.Gateway) && !ownedBy(now, f.UID): // the owner reference counts even if the label was removed
		return fmt.Errorf("%s %w", k, errForeign)
	case now != nil && now.DeletionTimestamp != nil: // its deletion will trigger another reconcile
		return nil
	case now != nil && last.object == o.Unstructured && same(last.now, now.ObjectMeta):
		return nil
	}
	result, err := e.apply(ctx, f, k, o.Unstructured, now != nil)
	if err != nil {
		return fmt.Errorf("apply %s: %w", k, err)
	}
	e.applied[k] = applied{object: o.Unstructured, now: metadataOf(result)}
	e.c.Log.Info("dedicated proxy object applied", logkey.Object, k.String())
	return nil
}

func ownedBy(o metav1.Object, uid types.UID) bool {
	return uid != "" && slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == uid })
}

// apply applies an object and returns the result.
func (e *Engine) apply(ctx context.Context, f infra.Spec, k inventory.Key, o *unstructured.Unstructured, exists bool) (*unstructured.Unstructured, error) {
	if k.Resource != workload.Deployments {
		return e.patch(ctx, k, o, infra.FieldManager)
	}
	if f.Proxies.Autoscaling == nil {
		return e.patch(ctx, k, o, infra.FieldManager)
	}
	return e.applyScaled(ctx, k, o, exists, int64(*f.Proxies.Autoscaling.MinReplicas))
}

// patch performs a forced server-side apply. It takes back the fields in o and leaves other writers'
// fields alone.
func (e *Engine) patch(ctx context.Context, k inventory.Key, o *unstructured.Unstructured, manager string) (*unstructured.Unstructured, error) {
	text, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	return e.objects.Resource(k.Resource).Namespace(k.Namespace).
		Patch(ctx, k.Name, types.ApplyPatchType, text, metav1.PatchOptions{FieldManager: manager, Force: new(true)})
}

// sweep deletes the workload objects that no Gateway needs.
func (e *Engine) sweep(ctx context.Context, wanted []infra.Spec, stay map[key.Name]bool) (errs []error) {
	if _, complete := e.inventory.Complete(); !complete {
		return nil
	}
	needed, live := map[inventory.Key]bool{}, map[key.Name]bool{}
	for _, f := range wanted {
		if live[f.Gateway] = true; f.Keep || !f.Dedicated {
			continue
		}
		if b, known := e.built[f.Gateway]; known {
			for _, o := range b.objects {
				needed[inventory.Key{Resource: o.Resource, Namespace: o.GetNamespace(), Name: o.GetName()}] = true
			}
		} else {
			stay[f.Gateway] = true // its desired objects are not known yet
		}
	}
	for k, o := range e.inventory.All() {
		gw, is := gatewayOf(o.Annotations)
		if !is || gw.Namespace != k.Namespace || needed[k] || stay[gw] || o.DeletionTimestamp != nil {
			continue
		}
		err := e.objects.Resource(k.Resource).Namespace(k.Namespace).
			Delete(ctx, k.Name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &o.UID}, PropagationPolicy: new(metav1.DeletePropagationBackground)})
		if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			errs = append(errs, fmt.Errorf("delete %s: %w", k, err))
			continue
		}
		delete(e.applied, k)
		e.c.Log.Info("dedicated proxy object deleted", logkey.Object, k.String())
	}
	for gw := range e.built {
		if !live[gw] {
			delete(e.built, gw)
			delete(e.dropped, gw)
		}
	}
	return errs
}

// same reports whether an object is unchanged since it was last applied, or the cached copy is older
// than that. Objects without a generation are compared by resourceVersion.
func same(then, now metav1.ObjectMeta) bool {
	if then.UID != now.UID {
		return false
	}
	if olderVersion(now.ResourceVersion, then.ResourceVersion) || now.ResourceVersion == then.ResourceVersion {
		return true
	}
	own := func(m metav1.ObjectMeta) map[string]string {
		out := maps.Clone(m.Annotations)
		maps.DeleteFunc(out, func(name, _ string) bool {
			return strings.HasPrefix(name, "deployment.kubernetes.io/") || strings.HasPrefix(name, "autoscaling.")
		})
		return out
	}
	return now.Generation > 0 && then.Generation == now.Generation && maps.Equal(then.Labels, now.Labels) && maps.Equal(own(then), own(now)) &&
		slices.EqualFunc(then.OwnerReferences, now.OwnerReferences, func(a, b metav1.OwnerReference) bool { return equality.Semantic.DeepEqual(a, b) })
}

// olderVersion reports whether resourceVersion a precedes b. They are increasing integers (KEP-5504).
func olderVersion(a, b string) bool {
	x, errA := strconv.ParseUint(a, 10, 64)
	y, errB := strconv.ParseUint(b, 10, 64)
	return errA == nil && errB == nil && x < y
}

func metadataOf(o *unstructured.Unstructured) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		UID: o.GetUID(), ResourceVersion: o.GetResourceVersion(), Generation: o.GetGeneration(),
		Labels: o.GetLabels(), Annotations: o.GetAnnotations(), OwnerReferences: o.GetOwnerReferences(),
	}
}
