package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	admissionac "k8s.io/client-go/applyconfigurations/admissionregistration/v1"
	admissionclient "k8s.io/client-go/kubernetes/typed/admissionregistration/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// Annotation allows the controller to write the caBundle of a ValidatingWebhookConfiguration
	// on which it is set to AnnotationValue.
	Annotation = "config.aether.io/ca-bundle"
	// AnnotationValue is the only recognized value of Annotation.
	AnnotationValue = "controller"
	// HookName is the webhook's name in the configuration.
	HookName = "meshconfig.config.aether.io"

	fieldManager = "aether-controller"
	callTimeout  = 10 * time.Second
	// Backoff after a failed write.
	minRetry = 250 * time.Millisecond
	maxRetry = 30 * time.Second
	// Backoff when another writer keeps removing the caBundle. It resets once the caBundle has been
	// left alone for twice the maximum.
	minRestore = time.Second
	maxRestore = 5 * time.Minute
)

// Roots supplies the CA certificates that API servers must trust: the current ones, the next ones as
// soon as they are known, and earlier ones while any replica may still use them.
type Roots interface {
	// Roots returns the current set, which is empty until it is known.
	Roots() svid.Bundle
	// Changed signals a change to the set. Call it before Roots to avoid missing one. There is only
	// one receiver.
	Changed() <-chan struct{}
}

// BundleConfig configures a Bundle.
type BundleConfig struct {
	// Client is required. It needs get, list, watch and patch permissions on the configuration.
	Client        *rest.Config
	Configuration string                // required: name of the ValidatingWebhookConfiguration
	Roots         Roots                 // required
	Restored      relist.Trigger        // optional
	Log           *slog.Logger          // optional
	Registerer    prometheus.Registerer // optional
}

// Bundle maintains the caBundle field of a ValidatingWebhookConfiguration and changes nothing else. It
// waits until the configuration exists, contains [HookName] and has [Annotation].
type Bundle struct {
	c       BundleConfig
	log     *slog.Logger
	client  admissionclient.ValidatingWebhookConfigurationInterface
	writes  *prometheus.CounterVec
	changed run.Broadcast // sent when current changes

	mu      sync.Mutex // guards the fields below
	current observedConfig
}

// observedConfig is the webhook configuration as last seen on the API server.
type observedConfig struct {
	uid     types.UID // empty if it does not exist or was not seen yet
	managed bool      // the controller may write the caBundle
	bundle  []byte
	pool    *x509.CertPool // parsed form of bundle
	since   time.Time      // when this version was first seen
}

// NewBundle validates c. It does not call the API server.
func NewBundle(c BundleConfig) (*Bundle, error) {
	if c.Client == nil || c.Configuration == "" || c.Roots == nil {
		return nil, errors.New("publishing a caBundle requires a client configuration, a webhook configuration name and CA certificates")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	client, err := admissionclient.NewForConfig(rest.CopyConfig(c.Client)) // no client timeout, which would cut off the watch
	if err != nil {
		return nil, err
	}
	b := &Bundle{
		c: c, log: c.Log, client: client.ValidatingWebhookConfigurations(),
		writes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_webhook_ca_bundle_writes_total",
			Help: "Writes of the webhook configuration's caBundle, by result: written, failed.",
		}, []string{"result"}),
	}
	for _, r := range []string{"written", "failed"} {
		b.writes.WithLabelValues(r)
	}
	if c.Registerer != nil {
		return b, c.Registerer.Register(b.writes)
	}
	return b, nil
}

// Trusts reports whether the published caBundle verifies cert. It returns true if the webhook is not
// configured, because no API server calls it then.
func (b *Bundle) Trusts(cert *tls.Certificate) bool {
	b.mu.Lock()
	pool := b.current.pool
	b.mu.Unlock()
	if pool == nil {
		return true
	}
	intermediates := x509.NewCertPool()
	for _, der := range cert.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(c)
		}
	}
	_, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: pool, Intermediates: intermediates})
	return err == nil
}

// Since returns when this replica first saw the published caBundle.
func (b *Bundle) Since() time.Time { return b.observed().since }

// Pending reports whether API servers may still use a caBundle that differs from the current roots.
func (b *Bundle) Pending() bool {
	now := b.observed()
	return now.managed && (!bytes.Equal(now.bundle, b.c.Roots.Roots().PEM()) || time.Since(now.since) < bundlePropagation)
}

// Run watches the configuration until ctx is done. Every replica calls it.
func (b *Bundle) Run(ctx context.Context) error {
	selector := fields.OneTermEqualSelector(metav1.ObjectNameField, b.c.Configuration).String()
	update := func(o any) {
		c, _ := o.(*admissionregistrationv1.ValidatingWebhookConfiguration)
		b.observe(c)
	}
	informer := relist.Of(b.client, "", selector, b.c.Restored).Informer(&admissionregistrationv1.ValidatingWebhookConfiguration{}, relist.Handlers{
		Events: cache.ResourceEventHandlerFuncs{
			AddFunc: update, UpdateFunc: func(_, o any) { update(o) }, DeleteFunc: func(any) { b.observe(nil) },
		},
		OnError: func(err error) {
			b.log.Warn("cannot watch the ValidatingWebhookConfiguration; will retry", logkey.Object, b.c.Configuration, logkey.Error, err)
		},
	})
	informer.RunWithContext(ctx)
	return ctx.Err()
}

// observe records the current webhook configuration. Nil means that it does not exist.
func (b *Bundle) observe(c *admissionregistrationv1.ValidatingWebhookConfiguration) {
	now := observedConfig{since: time.Now()}
	if c != nil {
		now.uid = c.UID
		for i := range c.Webhooks {
			if c.Webhooks[i].Name == HookName {
				now.managed = c.Annotations[Annotation] == AnnotationValue
				now.bundle = c.Webhooks[i].ClientConfig.CABundle
				now.pool = x509.NewCertPool()
				now.pool.AppendCertsFromPEM(now.bundle)
			}
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if now.uid == b.current.uid && now.managed == b.current.managed && bytes.Equal(now.bundle, b.current.bundle) {
		return
	}
	b.current = now
	b.changed.Send()
}

// Lead keeps the caBundle up to date until ctx is done. Only the leader calls it.
func (b *Bundle) Lead(ctx context.Context) error {
	p := writeBackoff{}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		rootsChanged, changed := b.c.Roots.Changed(), b.changed.Next()
		want, now := b.c.Roots.Roots().PEM(), b.observed()
		var due <-chan time.Time
		if now.uid != "" && now.managed && len(want) > 0 && !bytes.Equal(want, now.bundle) {
			wait := p.wait(want, time.Now())
			if wait <= 0 {
				p.wrote(want, time.Now(), b.write(ctx, now.uid, want))
				wait = p.wait(want, time.Now())
			}
			timer.Reset(max(wait, minRetry)) // after a successful write the watch usually fires first
			due = timer.C
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-rootsChanged:
		case <-changed:
		case <-due:
		}
	}
}

// write applies only the caBundle. The UID prevents it from recreating a deleted configuration.
func (b *Bundle) write(ctx context.Context, uid types.UID, bundle []byte) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	apply := admissionac.ValidatingWebhookConfiguration(b.c.Configuration).WithUID(uid).WithWebhooks(
		admissionac.ValidatingWebhook().WithName(HookName).WithClientConfig(admissionac.WebhookClientConfig().WithCABundle(bundle...)))
	_, err := b.client.Apply(ctx, apply, metav1.ApplyOptions{FieldManager: fieldManager, Force: true})
	if err != nil {
		b.writes.WithLabelValues("failed").Inc()
		if ctx.Err() == nil {
			b.log.Warn("cannot update the webhook caBundle; will retry", logkey.Object, b.c.Configuration, logkey.Error, err)
		}
		return fmt.Errorf("write caBundle of %s: %w", b.c.Configuration, err)
	}
	b.writes.WithLabelValues("written").Inc()
	b.log.Info("updated the webhook caBundle", logkey.Object, b.c.Configuration)
	return nil
}

func (b *Bundle) observed() observedConfig {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.current
}
