package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

const (
	callTimeout = 5 * time.Second // per request
	// bindingSelector matches the ClusterRoleBinding of each release's controller.
	bindingSelector = "app.kubernetes.io/name=aether,app.kubernetes.io/component=controller"
)

// API is a Store backed by Kubernetes. It needs permission to list ClusterRoleBindings, to list Leases
// in all namespaces, to create, update and delete them in the release namespace, to get the
// controller's Deployment, and to create SubjectAccessReviews.
type API struct {
	client     kubernetes.Interface
	deployment string
	owned      atomic.Bool // the Deployment is known to have existed
}

var _ Store = (*API)(nil)

// NewAPI returns an API without contacting the server. The named Deployment, if it exists, becomes the
// owner of new Leases.
func NewAPI(config *rest.Config, deployment string) (*API, error) {
	if config == nil || deployment == "" {
		return nil, errors.New("the ownership Lease store requires a client configuration and a Deployment name")
	}
	own := rest.CopyConfig(config) // use a separate rate limiter, so that other requests cannot delay a renewal
	own.Timeout, own.RateLimiter = callTimeout, nil
	client, err := kubernetes.NewForConfig(own)
	if err != nil {
		return nil, fmt.Errorf("create Lease client: %w", err)
	}
	return &API{client: client, deployment: deployment}, nil
}

// Namespaces implements Store. It finds releases by their ClusterRoleBindings, which only a cluster
// administrator can create. Other users therefore cannot add to the Leases that a release reads.
func (a *API) Namespaces(ctx context.Context) ([]string, error) {
	bindings, err := a.client.RbacV1().ClusterRoleBindings().List(ctx, metav1.ListOptions{LabelSelector: bindingSelector})
	if err != nil {
		return nil, err
	}
	var out []string
	for _, b := range bindings.Items {
		for _, s := range b.Subjects {
			if s.Kind == rbacv1.ServiceAccountKind {
				out = append(out, s.Namespace)
			}
		}
	}
	return out, nil
}

// Get implements Store. It uses a list, because the controller may get only the leader Lease.
func (a *API) Get(ctx context.Context, namespace, name string) (*coordinationv1.Lease, error) {
	list, err := a.client.CoordinationV1().Leases(namespace).List(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, name).String(),
	})
	if err != nil {
		return nil, err
	}
	if len(list.Items) == 0 {
		return nil, apierrors.NewNotFound(coordinationv1.Resource("leases"), name)
	}
	return &list.Items[0], nil
}

// List implements Store. It sets no resourceVersion, so the read is consistent.
func (a *API) List(ctx context.Context, namespace string) ([]coordinationv1.Lease, error) {
	list, err := a.client.CoordinationV1().Leases(namespace).List(ctx, metav1.ListOptions{LabelSelector: Label, Limit: maxPerNamespace})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// Create implements Store. It fails once the Deployment has been deleted. Otherwise the last pods of
// an uninstalled release would leave behind a Lease without an owner.
func (a *API) Create(ctx context.Context, l *coordinationv1.Lease) error {
	owner, err := a.client.AppsV1().Deployments(l.Namespace).Get(ctx, a.deployment, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err) && a.owned.Load():
		return fmt.Errorf("the owning Deployment %s/%s is gone", l.Namespace, a.deployment)
	case apierrors.IsNotFound(err): // the controller runs outside a Deployment, so the Lease simply expires
	case err != nil:
		return err
	default:
		a.owned.Store(true)
		l.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: owner.Name, UID: owner.UID}}
	}
	_, err = a.client.CoordinationV1().Leases(l.Namespace).Create(ctx, l, metav1.CreateOptions{})
	return err
}

// Update implements Store.
func (a *API) Update(ctx context.Context, l *coordinationv1.Lease) error {
	if len(l.OwnerReferences) > 0 {
		a.owned.Store(true)
	}
	_, err := a.client.CoordinationV1().Leases(l.Namespace).Update(ctx, l, metav1.UpdateOptions{})
	return err
}

// Delete implements Store.
func (a *API) Delete(ctx context.Context, l *coordinationv1.Lease) error {
	return a.client.CoordinationV1().Leases(l.Namespace).Delete(ctx, l.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &l.UID, ResourceVersion: &l.ResourceVersion},
	})
}

// HasPermission reports whether a ServiceAccount has a permission, using a SubjectAccessReview.
func (a *API) HasPermission(ctx context.Context, namespace, account string, right Permission) (bool, error) {
	attributes := authorizationv1.ResourceAttributes{Verb: "create", Group: "authentication.k8s.io", Resource: "tokenreviews"}
	switch {
	case right.Class != "":
		attributes = authorizationv1.ResourceAttributes{
			Verb: "update", Group: gatewayv1.GroupName, Resource: "gatewayclasses", Subresource: "status", Name: right.Class,
		}
	case right.Namespace == everywhere:
		attributes = authorizationv1.ResourceAttributes{Verb: "list", Group: gatewayv1.GroupName, Resource: "gateways"}
	case right.Namespace != "":
		attributes = authorizationv1.ResourceAttributes{Verb: "list", Group: gatewayv1.GroupName, Resource: "gateways", Namespace: right.Namespace}
	}
	review, err := a.client.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User:               "system:serviceaccount:" + namespace + ":" + account,
			Groups:             []string{"system:serviceaccounts", "system:serviceaccounts:" + namespace, "system:authenticated"},
			ResourceAttributes: &attributes,
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return false, fmt.Errorf("check the permissions of ServiceAccount %s/%s: %w", namespace, account, err)
	}
	return review.Status.Allowed, nil
}
