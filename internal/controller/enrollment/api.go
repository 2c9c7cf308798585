package enrollment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/mesh"
)

const (
	callTimeout  = 10 * time.Second // per API request
	fieldManager = "aether-mesh"
)

// ErrGone means that a pod was deleted, or replaced by another of the same name.
var ErrGone = errors.New("the pod no longer exists")

// API stores conditions in the API server. It is safe for concurrent use.
type API struct{ client coreclient.PodsGetter }

// NewAPI returns an API. The client needs get on pods and patch on pods/status.
func NewAPI(config *rest.Config) (*API, error) {
	own := rest.CopyConfig(config)
	own.Timeout = callTimeout
	client, err := coreclient.NewForConfig(own)
	if err != nil {
		return nil, fmt.Errorf("create pod client: %w", err)
	}
	return &API{client: client}, nil
}

// Set implements [Conditions]. It reads the pod first, because the watch may not have delivered an
// earlier write yet.
func (a *API) Set(ctx context.Context, pod *corev1.Pod, want Condition) (changed bool, err error) {
	return a.write(ctx, pod, want, false)
}

// Replace implements [Conditions].
func (a *API) Replace(ctx context.Context, pod *corev1.Pod, want Condition) (changed bool, err error) {
	return a.write(ctx, pod, want, true)
}

func (a *API) write(ctx context.Context, pod *corev1.Pod, want Condition, ifUnchanged bool) (changed bool, err error) {
	pods := a.client.Pods(pod.Namespace)
	stored, err := pods.Get(ctx, pod.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), err == nil && stored.UID != pod.UID:
		return false, ErrGone
	case err != nil:
		return false, fmt.Errorf("get pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	now := time.Now()
	var changes []map[string]string
	if change := conditionPatch(mesh.ConditionOf(stored), want, now); change != nil {
		changes, changed = append(changes, change), true
	}
	if mesh.SandboxIPsOf(stored) != want.SandboxIPs {
		changes = append(changes, sandboxIPsPatch(want.SandboxIPs, now))
	}
	if len(changes) == 0 || ifUnchanged && conditionOf(stored) != conditionOf(pod) {
		return false, nil
	}
	var patch statusPatch
	patch.Metadata.UID, patch.Status.Conditions = pod.UID, changes
	if ifUnchanged {
		patch.Metadata.ResourceVersion = stored.ResourceVersion
	}
	body, err := json.Marshal(patch)
	if err != nil {
		return false, fmt.Errorf("encode the condition of pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	_, err = pods.Patch(ctx, pod.Name, types.StrategicMergePatchType, body, metav1.PatchOptions{FieldManager: fieldManager}, "status")
	switch {
	case apierrors.IsNotFound(err), isUIDMismatch(err):
		return false, ErrGone
	case ifUnchanged && apierrors.IsConflict(err):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("patch the status of pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	return changed, nil
}

// statusPatch is a strategic merge patch. Conditions merge by type, so those of other writers stay. The
// UID is immutable, which makes it a precondition.
type statusPatch struct {
	Metadata struct {
		UID             types.UID `json:"uid"`
		ResourceVersion string    `json:"resourceVersion,omitempty"`
	} `json:"metadata"`
	Status struct {
		Conditions []map[string]string `json:"conditions"`
	} `json:"status"`
}

// conditionPatch returns the list element that changes the stored condition, which may be nil, into the
// wanted one. It returns nil if they are equal.
func conditionPatch(stored *corev1.PodCondition, want Condition, now time.Time) map[string]string {
	transition := stored == nil || stored.Status != want.state()
	switch {
	case want.Reason == "" && stored == nil:
		return nil
	case want.Reason == "":
		return map[string]string{"type": mesh.Condition, "$patch": "delete"}
	case !transition && stored.Reason == want.Reason && stored.Message == want.Message:
		return nil
	}
	patch := map[string]string{"type": mesh.Condition, "status": string(want.state()), "reason": want.Reason, "message": want.Message}
	if transition {
		patch["lastTransitionTime"] = now.UTC().Format(time.RFC3339)
	}
	return patch
}

// sandboxIPsPatch returns the list element that stores the addresses, or removes their condition if there are none.
func sandboxIPsPatch(ips mesh.SandboxIPs, now time.Time) map[string]string {
	if ips == (mesh.SandboxIPs{}) {
		return map[string]string{"type": mesh.SandboxIPsCondition, "$patch": "delete"}
	}
	c := ips.Condition()
	return map[string]string{
		"type": string(c.Type), "status": string(c.Status), "reason": c.Reason, "message": c.Message, "lastTransitionTime": now.UTC().Format(time.RFC3339),
	}
}

// isUIDMismatch reports whether a patch failed because the pod was replaced after it was read.
func isUIDMismatch(err error) bool {
	var failure *apierrors.StatusError
	if !errors.As(err, &failure) || failure.ErrStatus.Details == nil {
		return false
	}
	return slices.ContainsFunc(failure.ErrStatus.Details.Causes, func(c metav1.StatusCause) bool { return c.Field == "metadata.uid" })
}
