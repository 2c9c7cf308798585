// Package podowner checks whether a pod is a proxy of a dedicated Gateway, by following its owner
// references through a ReplicaSet to the Deployment that Aether created for that Gateway. It does not
// authenticate the pod; package tokenreview does.
package podowner

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

const callTimeout = 5 * time.Second

// Gateway identifies the expected owner of a pod.
type Gateway struct {
	key.Name
	Class string
	UID   types.UID
}

// Checker reads owners from the API server without caching. It is safe for concurrent use.
type Checker struct{ client metadata.Interface }

// New returns a Checker. The client needs get on pods, ReplicaSets and Deployments.
func New(config *rest.Config) (*Checker, error) {
	if config == nil {
		return nil, errors.New("a pod owner checker needs a client configuration")
	}
	one := rest.CopyConfig(config)
	one.Timeout = callTimeout
	client, err := metadata.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create metadata client: %w", err)
	}
	return &Checker{client: client}, nil
}

// Check returns nil if the workload's pod is one of the Gateway's proxies, and [svid.ErrNotAllowed] if
// it is not. Any other error means that the check could not be completed. Every owner must match by
// UID as well as by name.
func (c *Checker) Check(ctx context.Context, w svid.Workload, gw Gateway) error {
	pod, err := c.get(ctx, corev1.SchemeGroupVersion.WithResource("pods"), w.Namespace, w.Pod.Name, types.UID(w.Pod.UID))
	if err != nil {
		return err
	}
	set, err := c.controller(ctx, pod, "ReplicaSet", "replicasets")
	if err != nil {
		return err
	}
	deployment, err := c.controller(ctx, set, "Deployment", "deployments")
	if err != nil {
		return err
	}
	switch of := metav1.GetControllerOf(deployment); {
	case deployment.Name != infra.DeploymentName(gw.Name, gw.Class) || !infra.ManagedFor(deployment, gw.Name):
		return notAllowed("Deployment %s does not belong to Gateway %s", deployment.Name, gw.Name)
	case of == nil || of.Kind != "Gateway" || group(of.APIVersion) != gatewayv1.GroupName || of.UID != gw.UID:
		return notAllowed("Deployment %s is not controlled by the current Gateway %s", deployment.Name, gw.Name)
	}
	return nil
}

// controller returns an object's controlling owner, which must be of the given apps/v1 kind.
func (c *Checker) controller(ctx context.Context, o *metav1.PartialObjectMetadata, kind, resource string) (*metav1.PartialObjectMetadata, error) {
	ref := metav1.GetControllerOf(o)
	if ref == nil || ref.Kind != kind || group(ref.APIVersion) != appsv1.GroupName {
		return nil, notAllowed("%s is not controlled by a %s", o.Name, kind)
	}
	return c.get(ctx, appsv1.SchemeGroupVersion.WithResource(resource), o.Namespace, ref.Name, ref.UID)
}

// get reads an object's metadata and checks its UID.
func (c *Checker) get(ctx context.Context, resource schema.GroupVersionResource, namespace, name string, uid types.UID) (*metav1.PartialObjectMetadata, error) {
	o, err := c.client.Resource(resource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, notAllowed("%s %s/%s does not exist", resource.Resource, namespace, name)
	case err != nil:
		return nil, fmt.Errorf("get %s %s/%s: %w", resource.Resource, namespace, name, err)
	case uid == "" || o.UID != uid:
		return nil, notAllowed("%s %s/%s has a different UID", resource.Resource, namespace, name)
	}
	return o, nil
}

func group(apiVersion string) string {
	gv, err := schema.ParseGroupVersion(apiVersion)
	if err != nil {
		return ""
	}
	return gv.Group
}

func notAllowed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", svid.ErrNotAllowed, fmt.Sprintf(format, args...))
}
