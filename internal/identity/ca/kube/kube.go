// Package kube stores the CA in a Secret and publishes the trust bundle in ConfigMaps. Parsing,
// validation and signing are left to package ca.
package kube

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/identity/ca"
)

// Names that are part of the discovery channel's contract.
const (
	DefaultSecret  = "coxswain-discovery-ca"
	BundleName     = "coxswain-discovery-trust"
	BundleKey      = "ca.crt"
	fieldManager   = "aether-controller"
	callTimeout    = 10 * time.Second
	managedByLabel = "app.kubernetes.io/managed-by"
)

// RequestAnnotation holds a JSON-encoded ca.Request on the CA Secret. It is on the Secret so that only
// those who can replace the CA can shorten a rotation.
const RequestAnnotation = "config.aether.io/ca-rotation-request"

// ErrExternal is returned instead of creating a CA when the Secret is managed externally.
var ErrExternal = errors.New("CA Secret absent and mode=external")

// Secret is a ca.Store backed by a Secret of type kubernetes.io/tls or Opaque.
type Secret struct {
	secrets  coreclient.SecretInterface
	name     string
	external bool
}

// SecretConfig configures a Secret.
type SecretConfig struct {
	Client    *rest.Config // required; needs RBAC permissions to get the Secret and, unless External, to create and update it
	Namespace string       // required; the controller's namespace
	Name      string       // required
	External  bool         // the Secret is managed externally and is never written
}

// NewSecret validates c and returns a Secret. It does not contact the API server.
func NewSecret(c SecretConfig) (*Secret, error) {
	if c.Namespace == "" || c.Name == "" {
		return nil, errors.New("CA Secret: a namespace and a name are required")
	}
	client, err := newClient(c.Client)
	if err != nil {
		return nil, err
	}
	return &Secret{secrets: client.Secrets(c.Namespace), name: c.Name, external: c.External}, nil
}

// Repair returns the commands for a CA Secret that the controller manages. A rolling restart would not do, because the
// old replicas would keep their CA while the new ones start.
func Repair(namespace, name string) ca.Repair {
	kubectl := "kubectl --namespace " + namespace
	return ca.Repair{
		Discard: kubectl + " delete secret " + name,
		Restart: kubectl + " delete pods --selector app.kubernetes.io/name=aether,app.kubernetes.io/component=controller",
	}
}

// Load implements ca.Store.
func (s *Secret) Load(ctx context.Context) (ca.Material, error) {
	secret, err := s.secrets.Get(ctx, s.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return ca.Material{}, fmt.Errorf("Secret %s: %w", s.name, ca.ErrAbsent)
	}
	if err != nil {
		return ca.Material{}, fmt.Errorf("read CA: %w", err)
	}
	m := ca.Material{Request: []byte(secret.Annotations[RequestAnnotation]), Version: secret.ResourceVersion}
	for name, value := range m.Entries() {
		*value = secret.Data[name]
	}
	if len(m.Cert) == 0 || len(m.Key) == 0 { // not ErrAbsent, because an incomplete CA must not be replaced
		return ca.Material{}, fmt.Errorf("%w: Secret %s must contain both %s and %s", ca.ErrMalformed, s.name, corev1.TLSCertKey, corev1.TLSPrivateKeyKey)
	}
	return m, nil
}

// Update implements ca.Updater. It preserves the Secret's metadata and unrelated keys.
func (s *Secret) Update(ctx context.Context, m ca.Material) error {
	if s.external {
		return ca.ErrReadOnly
	}
	secret, err := s.secrets.Get(ctx, s.name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if secret.ResourceVersion != m.Version {
		return ca.ErrConflict
	}
	for name, value := range m.Entries() {
		delete(secret.Data, name)
		if len(*value) > 0 {
			secret.Data[name] = *value
		}
	}
	_, err = s.secrets.Update(ctx, secret, metav1.UpdateOptions{FieldManager: fieldManager})
	if apierrors.IsConflict(err) {
		return ca.ErrConflict
	}
	return err
}

// SetRequest stores an operator's request. It needs the RBAC permission to patch the Secret, which the
// controller does not have.
func (s *Secret) SetRequest(ctx context.Context, request []byte) error {
	patch, err := annotationPatch(RequestAnnotation, request, "")
	if err != nil {
		return err
	}
	_, err = s.secrets.Patch(ctx, s.name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: "aetherctl"})
	return err
}

// Create implements ca.Store. The API server ensures that only one concurrent call succeeds. It
// returns ErrExternal in external mode.
func (s *Secret) Create(ctx context.Context, m ca.Material) error {
	if s.external {
		return ErrExternal
	}
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: s.name, Labels: map[string]string{managedByLabel: fieldManager}},
		Type:       corev1.SecretTypeTLS,
		Data:       map[string][]byte{},
	}
	for name, value := range m.Entries() {
		if len(*value) > 0 {
			secret.Data[name] = *value
		}
	}
	if len(m.Request) > 0 {
		secret.Annotations = map[string]string{RequestAnnotation: string(m.Request)}
	}
	_, err := s.secrets.Create(ctx, secret, metav1.CreateOptions{FieldManager: fieldManager})
	switch {
	case apierrors.IsAlreadyExists(err):
		return fmt.Errorf("Secret %s: %w", s.name, ca.ErrExists)
	case err != nil:
		return fmt.Errorf("create CA: %w", err)
	}
	return nil
}

func newClient(c *rest.Config) (coreclient.CoreV1Interface, error) {
	if c == nil {
		return nil, errors.New("CA: a Kubernetes client configuration is required")
	}
	one := rest.CopyConfig(c)
	one.Timeout = callTimeout
	return coreclient.NewForConfig(one)
}
