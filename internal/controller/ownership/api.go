package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

const (
	callTimeout = 5 * time.Second // per request
	pageSize    = 20              // small, because a single Lease can be 1.5 MiB
)

// API is a Store backed by Kubernetes. It needs permission to list Leases in all namespaces, to
// create, update and delete them in the release namespace, to get the controller's Deployment, and to
// create SubjectAccessReviews.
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

// List implements Store. It sets no resourceVersion, so the read is consistent.
func (a *API) List(ctx context.Context, visit func([]coordinationv1.Lease) error) error {
	options := metav1.ListOptions{LabelSelector: Label, Limit: pageSize}
	for {
		page, err := a.client.CoordinationV1().Leases(metav1.NamespaceAll).List(ctx, options)
		if err != nil {
			return err
		}
		if err := visit(page.Items); err != nil {
			return err
		}
		if options.Continue = page.Continue; options.Continue == "" {
			return nil
		}
	}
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
