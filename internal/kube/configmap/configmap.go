// Package configmap persists controller state in a ConfigMap, so that it survives restarts and leader
// changes. The caller defines the content and must ensure that only the leader writes.
package configmap

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	fieldManager   = "aether-controller"
	managedByLabel = "app.kubernetes.io/managed-by"
	callTimeout    = 10 * time.Second
	firstRetry     = 250 * time.Millisecond // initial backoff of Await
	maxRetry       = 10 * time.Second       // maximum backoff of Await
)

// MaxContent is the maximum total size of a Content's keys and values, in bytes. It leaves headroom
// below the API server's 1 MiB limit.
const MaxContent = 1<<20 - 16<<10

// Content is the data of a ConfigMap. The zero value represents a missing ConfigMap.
type Content struct {
	Text   map[string]string
	Binary map[string][]byte
}

// IsZero reports whether c has no entries.
func (c Content) IsZero() bool { return len(c.Text) == 0 && len(c.Binary) == 0 }

func (c Content) size() int {
	n := 0
	for k, v := range c.Text {
		n += len(k) + len(v)
	}
	for k, v := range c.Binary {
		n += len(k) + len(v)
	}
	return n
}

// Config identifies a ConfigMap and how to access it.
type Config struct {
	Client    *rest.Config // required; needs get, create, patch and delete on the ConfigMap
	Namespace string       // required
	Name      string       // required
	Log       *slog.Logger // optional
}

// Map reads and writes one ConfigMap. It is safe for concurrent use; the last write wins.
type Map struct {
	maps        coreclient.ConfigMapInterface
	description string
	name        string
	ns          string
	log         *slog.Logger
}

// New validates c and returns a Map. It does not call the API server.
func New(c Config) (*Map, error) {
	if c.Client == nil || c.Namespace == "" || c.Name == "" {
		return nil, errors.New("ConfigMap store needs a client configuration, a namespace and a name")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	clientConfig := rest.CopyConfig(c.Client)
	clientConfig.Timeout = callTimeout
	client, err := coreclient.NewForConfig(clientConfig)
	if err != nil {
		return nil, err
	}
	return &Map{maps: client.ConfigMaps(c.Namespace), description: "ConfigMap " + c.Namespace + "/" + c.Name, name: c.Name, ns: c.Namespace, log: c.Log}, nil
}

// String returns "ConfigMap namespace/name", for use in messages.
func (m *Map) String() string { return m.description }

// Load returns the ConfigMap's content, which is empty if it does not exist.
func (m *Map) Load(ctx context.Context) (Content, error) {
	now, err := m.maps.Get(ctx, m.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return Content{}, nil
	}
	if err != nil {
		return Content{}, fmt.Errorf("read %s: %w", m.description, err)
	}
	return Content{Text: now.Data, Binary: now.BinaryData}, nil
}

// Await retries Load until it succeeds, because starting without the persisted state would lose it. It
// fails only when ctx is done.
func (m *Map) Await(ctx context.Context) (Content, error) {
	retry := backoff.Jittered(firstRetry, maxRetry)
	for {
		c, err := m.Load(ctx)
		if err == nil {
			return c, nil
		}
		if ctx.Err() != nil {
			return Content{}, ctx.Err()
		}
		wait := retry.Next()
		m.log.Warn("cannot read persisted state; will retry", logkey.Error, err, logkey.Wait, wait)
		if err := run.Sleep(ctx, wait); err != nil {
			return Content{}, err
		}
	}
}

// Save replaces the ConfigMap's content. Saving empty content deletes the ConfigMap.
func (m *Map) Save(ctx context.Context, c Content) error {
	if c.IsZero() {
		err := m.maps.Delete(ctx, m.name, metav1.DeleteOptions{})
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("remove %s: %w", m.description, err)
		}
		return nil
	}
	if n := c.size(); n > MaxContent {
		return fmt.Errorf("write %s: content of %d bytes exceeds the limit of %d bytes", m.description, n, MaxContent)
	}
	apply := coreac.ConfigMap(m.name, m.ns).WithLabels(map[string]string{managedByLabel: fieldManager}).WithData(c.Text).WithBinaryData(c.Binary)
	if _, err := m.maps.Apply(ctx, apply, metav1.ApplyOptions{FieldManager: fieldManager, Force: true}); err != nil {
		return fmt.Errorf("write %s: %w", m.description, err)
	}
	return nil
}
