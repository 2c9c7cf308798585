// Package seed creates the release namespace's default MeshConfig once. It is for tools that only
// render Helm templates, and so cannot check whether the object already exists. A ConfigMap records
// the seeding, so a MeshConfig that a user deletes stays deleted. An existing MeshConfig is never
// modified.
package seed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	fieldManager   = "aether-controller"
	managedByLabel = "app.kubernetes.io/managed-by"
	callTimeout    = 10 * time.Second
	minRetry       = time.Second // backoff after a failed attempt
	maxRetry       = 10 * time.Second
)

// Key is set in the ConfigMap once seeding is done.
const Key = configv1.KindMeshConfig + "." + configv1.MeshConfigName

// Values of Key, for information only.
const (
	Created = "made"  // the controller created the MeshConfig
	Found   = "found" // the MeshConfig already existed
)

// Name returns the name of a release's ConfigMap.
func Name(release string) string { return release + "-seeded" }

// Config configures a Seeder.
type Config struct {
	// Client is required. It needs create on MeshConfigs in the namespace, and get, create and patch
	// on the ConfigMap.
	Client    *rest.Config
	Namespace string       // required: release namespace
	Name      string       // required: ConfigMap name
	Log       *slog.Logger // optional
}

// Seeder creates the default MeshConfig.
type Seeder struct {
	c       Config
	record  *configmap.Map
	objects dynamic.ResourceInterface
}

// New validates c. It does not call the API server.
func New(c Config) (*Seeder, error) {
	if c.Client == nil || c.Namespace == "" || c.Name == "" {
		return nil, errors.New("seeding needs a client configuration, a namespace and a ConfigMap")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	record, err := configmap.New(configmap.Config{Client: c.Client, Namespace: c.Namespace, Name: c.Name, Log: c.Log})
	if err != nil {
		return nil, err
	}
	one := rest.CopyConfig(c.Client)
	one.Timeout = callTimeout
	client, err := dynamic.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create MeshConfig client: %w", err)
	}
	return &Seeder{c: c, record: record, objects: client.Resource(configv1.GroupVersion().WithResource("meshconfigs")).Namespace(c.Namespace)}, nil
}

// Run retries Seed until it succeeds, then waits for ctx to be done. Only the leader calls it.
func (s *Seeder) Run(ctx context.Context) error {
	var fault run.LastError
	retry := backoff.Jittered(minRetry, maxRetry)
	for {
		err := s.Seed(ctx)
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		wait := retry.Next()
		if fault.Changed(err) {
			s.c.Log.Warn("cannot create the default MeshConfig; will retry", logkey.Error, err, logkey.Wait, wait)
		}
		if err := run.Sleep(ctx, wait); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

// Seed makes one attempt and returns nil if seeding is done, now or earlier. It writes the ConfigMap
// last. After a crash in between, the next attempt finds the MeshConfig, or recreates it if it was
// deleted in the meantime.
func (s *Seeder) Seed(ctx context.Context) error {
	before, err := s.record.Load(ctx)
	if err != nil {
		return err
	}
	if before.Text[Key] != "" {
		return nil
	}
	how := Created
	_, err = s.objects.Create(ctx, s.object(), metav1.CreateOptions{FieldManager: fieldManager})
	switch {
	case apierrors.IsAlreadyExists(err):
		how = Found
	case apierrors.IsNotFound(err):
		return fmt.Errorf("create MeshConfig %s/%s: the CRD or the namespace does not exist: %w", s.c.Namespace, configv1.MeshConfigName, err)
	case err != nil:
		return fmt.Errorf("create MeshConfig %s/%s: %w", s.c.Namespace, configv1.MeshConfigName, err)
	default:
		s.c.Log.Info("created the default MeshConfig", logkey.Namespace, s.c.Namespace)
	}
	return s.record.Save(ctx, configmap.Content{Text: map[string]string{Key: how}})
}

// object returns an empty MeshConfig, which inherits every setting. It omits release labels, because a
// GitOps tool would prune a labeled object that it did not render.
func (s *Seeder) object() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": configv1.GroupVersion().String(), "kind": configv1.KindMeshConfig,
		"metadata": map[string]any{
			"name": configv1.MeshConfigName, "namespace": s.c.Namespace, "labels": map[string]any{managedByLabel: fieldManager},
		},
		"spec": map[string]any{},
	}}
}
