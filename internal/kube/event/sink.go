package event

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

const (
	// maxName limits the object's part of an Event name, which may have 253 bytes in total.
	maxName = 200
	// callTimeout bounds one API request.
	callTimeout = 5 * time.Second
)

// newName returns a unique name for an Event about the named object.
func newName(object string) string {
	return strings.TrimRight(object[:min(len(object), maxName)], ".-") + "." + strings.ToLower(rand.Text())
}

// Written is an Event merged with its earlier occurrences, ready to be stored.
type Written struct {
	Event                   // Count is the total so far
	Name        string      // name of the Event object
	First, Last metav1.Time // first and latest occurrence
}

// Sink stores Events. Its methods must return when ctx is done.
type Sink interface {
	Create(ctx context.Context, w Written) error
	// Repeat updates the count and time of a stored Event, and reports whether it exists.
	Repeat(ctx context.Context, w Written) (found bool, err error)
}

// API is a Sink that writes core/v1 Events. It also sets the fields that readers of
// events.k8s.io/v1 expect.
type API struct {
	client               coreclient.EventsGetter
	controller, instance string
}

// NewAPI returns an API that reports as the given controller and instance. The client needs create
// and patch on Events in the namespaces of the objects involved.
func NewAPI(client *rest.Config, controller, instance string) (*API, error) {
	if client == nil || controller == "" || instance == "" {
		return nil, errors.New("event sink needs a client configuration, a controller and an instance")
	}
	own := rest.CopyConfig(client) // a separate rate limiter keeps Events from delaying other requests
	own.Timeout, own.RateLimiter = callTimeout, nil
	c, err := coreclient.NewForConfig(own)
	if err != nil {
		return nil, fmt.Errorf("create Event client: %w", err)
	}
	return &API{client: c, controller: controller, instance: instance}, nil
}

// namespace returns the Event's namespace, which is "default" for a cluster-scoped object.
func namespace(w Written) string { return cmp.Or(w.Regarding.Namespace, metav1.NamespaceDefault) }

// Create implements Sink.
func (a *API) Create(ctx context.Context, w Written) error {
	e := &corev1.Event{
		ObjectMeta:          metav1.ObjectMeta{Namespace: namespace(w), Name: w.Name},
		EventTime:           metav1.NewMicroTime(w.First.Time),
		ReportingController: a.controller,
		ReportingInstance:   a.instance,
		Action:              w.Reason, // required when EventTime is set
		Reason:              w.Reason,
		InvolvedObject:      w.Regarding,
		Message:             w.Note,
		Type:                w.Type,
		Count:               int32(w.Count),
		FirstTimestamp:      w.First,
		LastTimestamp:       w.Last,
		Series:              series(w),
	}
	if _, err := a.client.Events(e.Namespace).Create(ctx, e, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create Event %s: %w", w.Reason, err)
	}
	return nil
}

// Repeat implements Sink.
func (a *API) Repeat(ctx context.Context, w Written) (bool, error) {
	patch, err := json.Marshal(map[string]any{"count": w.Count, "lastTimestamp": w.Last, "series": series(w)})
	if err != nil {
		return false, err
	}
	_, err = a.client.Events(namespace(w)).Patch(ctx, w.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("update Event %s: %w", w.Reason, err)
	}
	return true, nil
}

// series returns nil for a single occurrence, because a series has at least two.
func series(w Written) *corev1.EventSeries {
	if w.Count < 2 {
		return nil
	}
	return &corev1.EventSeries{Count: int32(w.Count), LastObservedTime: metav1.NewMicroTime(w.Last.Time)}
}

// namespaceDeleted reports whether a write failed because the Event's namespace is terminating or gone.
func namespaceDeleted(err error) bool {
	return apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) || apierrors.IsNotFound(err)
}

// permanent reports whether retrying cannot help, for example because the namespace is being deleted.
func permanent(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsNotFound(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}
