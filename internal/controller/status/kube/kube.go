// Package kube writes statuses to the Kubernetes API. It changes only the parts that Aether owns:
// parent and ancestor entries with its controller name, and the condition types it sets. When a
// Gateway moves to another controller, it removes the fields that only Aether wrote. A status that is
// already up to date is not written.
package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/report"
)

const (
	callTimeout   = 10 * time.Second // per request
	changeTimeout = 30 * time.Second // per status write, including conflict retries and server-side throttling
	maxConflicts  = 10               // attempts per status write

	// schemaWait is the pause before another attempt to write a field that the API server does not know yet.
	schemaWait = 500 * time.Millisecond
)

// Config configures a Sink. Only the former field manager is optional.
type Config struct {
	Client             *rest.Config // needs get on each kind that has a status, and update on its status subresource
	ControllerName     string       // identifies Aether's parent and ancestor entries
	FieldManager       string       // unique to this release, at most 128 characters
	FormerFieldManager string       // field manager of earlier versions, whose fields this release also owns
}

// Sink writes statuses to the API. It is safe for concurrent use.
type Sink struct {
	controller gatewayv1.GatewayController
	managers   []string // the current field manager, then the former one
	kinds      map[reflect.Type]object.Descriptor
	clients    map[object.Kind][]rest.Interface // one per readable API version, best first
	addresses  storedAddresses
}

// describe finds a descriptor by Go type, because decoded objects have an empty TypeMeta.
func (s *Sink) describe(o object.Object) object.Descriptor { return s.kinds[reflect.TypeOf(o)] }

// Has reports whether Aether writes the status of a kind.
func (s *Sink) Has(k object.Kind) bool {
	_, ok := s.clients[k]
	return ok
}

// New returns a Sink. It does not call the API, so the CRD of a kind need not be installed.
func New(c Config) (*Sink, error) {
	if c.Client == nil || c.ControllerName == "" || c.FieldManager == "" {
		return nil, errors.New("the status sink requires a client configuration, a controller name and a field manager")
	}
	s := &Sink{controller: gatewayv1.GatewayController(c.ControllerName), managers: []string{c.FieldManager}, kinds: map[reflect.Type]object.Descriptor{}, clients: map[object.Kind][]rest.Interface{}}
	s.addresses.byKey = map[object.Key]storedAddress{}
	if c.FormerFieldManager != "" {
		s.managers = append(s.managers, c.FormerFieldManager)
	}
	for _, kind := range routing.Kinds() {
		if !kind.HasStatus() {
			continue
		}
		s.kinds[reflect.TypeOf(kind.New())] = kind
		for _, version := range kind.Versions() {
			client, err := newClient(c.Client, kind, version)
			if err != nil {
				return nil, fmt.Errorf("create client for %s: %w", kind.Resource.GroupResource(), err)
			}
			s.clients[kind.Kind] = append(s.clients[kind.Kind], client)
		}
	}
	return s, nil
}

// newClient returns a client that uses the kind's Go type for one of its API versions.
func newClient(config *rest.Config, kind object.Descriptor, version string) (rest.Interface, error) {
	gv := schema.GroupVersion{Group: kind.Resource.Group, Version: version}
	scheme := runtime.NewScheme()
	scheme.AddKnownTypes(gv, kind.New())
	metav1.AddToGroupVersion(scheme, gv)
	c := rest.CopyConfig(config)
	c.APIPath, c.GroupVersion = "/apis", &gv
	c.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	c.Timeout = callTimeout
	if kind.Kind == object.Ingress {
		c.QPS, c.Burst, c.RateLimiter = ingressQPS, ingressBurst, nil
	}
	return rest.RESTClientFor(c)
}

// Write merges d into the object's status and reports whether an update was needed. It does nothing if
// the object was deleted or recreated, or if its status already describes a newer generation.
func (s *Sink) Write(ctx context.Context, d status.Document) (wrote bool, err error) {
	if v, is := d.Status.(*report.IngressStatus); is {
		return s.writeIngress(ctx, d, v)
	}
	return s.write(ctx, d)
}

func (s *Sink) write(ctx context.Context, d status.Document) (wrote bool, err error) {
	return s.change(ctx, d.Key, d.UID, cached, func(o object.Object) error {
		if d.UID != "" && o.GetUID() != d.UID || s.observedGeneration(o) > d.Generation && o.GetGeneration() > d.Generation {
			return nil
		}
		return s.merge(o, d)
	})
}

// Remove removes Aether's part of the object's status. An empty UID means that the object was deleted,
// so there is nothing to do. It reads the latest object, because a cached one may lack the last write.
func (s *Sink) Remove(ctx context.Context, k object.Key, uid types.UID) error {
	if uid == "" || k.Kind == object.Ingress { // an Ingress keeps its addresses
		return nil
	}
	_, err := s.change(ctx, k, uid, latest, func(o object.Object) error {
		if o.GetUID() == uid {
			s.clear(o)
		}
		return nil
	})
	return err
}

// The resource versions for a read. The API server's cache is cheaper. A stale read from it either
// causes a conflict or is corrected when the watch delivers the newer object.
const (
	cached = "0"
	latest = ""
)

// change reads the object with the expected UID, applies edit, and updates the status if the edit
// changed it. It uses the first API version at which the object exists.
func (s *Sink) change(ctx context.Context, k object.Key, uid types.UID, version string, edit func(object.Object) error) (wrote bool, err error) {
	clients, known := s.clients[k.Kind]
	if !known {
		return false, fmt.Errorf("write status of %s: Aether writes no status for this kind", k)
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for _, client := range clients {
		if wrote, err := s.changeWith(ctx, client, k, uid, version, edit); !apierrors.IsNotFound(err) {
			return wrote, err
		}
	}
	return false, nil
}

// changeWith implements change for one API version. It starts over after a conflict.
func (s *Sink) changeWith(ctx context.Context, client rest.Interface, k object.Key, uid types.UID, version string, edit func(object.Object) error) (wrote bool, err error) {
	kind, _ := routing.Describe(k.Kind)
	request := func(r *rest.Request) *rest.Request {
		return r.NamespaceIfScoped(k.Namespace, k.Kind.Namespaced()).Resource(kind.Resource.Resource).Name(k.Name)
	}
	for try := 1; ; try++ {
		now := kind.New()
		err := read(request(client.Get()).VersionedParams(&metav1.GetOptions{ResourceVersion: version}, metav1.ParameterCodec).Do(ctx), kind, now)
		missing := apierrors.IsNotFound(err)
		if version == cached && (missing || err == nil && uid != "" && now.GetUID() != uid) {
			version = latest // the cache may be stale
			continue
		}
		if err != nil {
			return false, fmt.Errorf("read %s: %w", k, err)
		}
		before := now.DeepCopyObject()
		if err := edit(now); err != nil {
			return false, fmt.Errorf("write status of %s: %w", k, err)
		}
		if object.SemanticEqual(before, now) {
			return false, nil
		}
		options := &metav1.UpdateOptions{FieldManager: s.managers[0]}
		// A class's status follows its CRD. An API server can announce a changed CRD before it uses the new schema, and
		// would drop the new fields. The last attempt accepts that, so that the conditions are written.
		strict := k.Kind == object.GatewayClass && try < maxConflicts
		if strict {
			options.FieldValidation = metav1.FieldValidationStrict
		}
		err = request(client.Put()).SubResource("status").VersionedParams(options, metav1.ParameterCodec).Body(now).Do(ctx).Error()
		switch {
		case err == nil:
			return true, nil
		case strict && apierrors.IsBadRequest(err):
			_ = run.Sleep(ctx, schemaWait) // the next read reports the end of ctx
		case !apierrors.IsConflict(err) || try == maxConflicts:
			return false, fmt.Errorf("write status of %s: %w", k, err)
		}
		version = latest
	}
}

// readWithoutSpec decodes all but the spec.
func readWithoutSpec(from rest.Result, into object.Object) error {
	if err := from.Error(); err != nil {
		return err
	}
	text, err := from.Raw()
	if err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	delete(fields, "spec")
	if text, err = json.Marshal(fields); err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// read decodes a response. It drops the spec of a MeshConfig and of a policy that restricts access, which
// may be undecodable and which a status update ignores.
func read(from rest.Result, kind object.Descriptor, into object.Object) error {
	if kind.FailClosed {
		return readWithoutSpec(from, into)
	}
	c, is := into.(*configv1.MeshConfig)
	if !is {
		return from.Into(into)
	}
	if err := from.Error(); err != nil {
		return err
	}
	text, err := from.Raw()
	if err != nil {
		return err
	}
	read, err := configv1.DecodeMeshConfig(text)
	if read == nil {
		return err
	}
	read.Spec = nil
	*c = *read
	return nil
}
