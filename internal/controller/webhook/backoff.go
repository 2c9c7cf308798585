package webhook

import (
	"bytes"
	"crypto/x509"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
)

// follower takes the one configuration that is followed. It implements cache.ReflectorStore.
type follower struct{ b *Bundle }

// Add implements cache.ReflectorStore.
func (f follower) Add(o any) error { return f.Update(o) }

// Update implements cache.ReflectorStore.
func (f follower) Update(o any) error {
	c, _ := o.(*admissionregistrationv1.ValidatingWebhookConfiguration)
	f.b.observe(c)
	return nil
}

// Delete implements cache.ReflectorStore.
func (f follower) Delete(any) error {
	f.b.observe(nil)
	return nil
}

// Replace implements cache.ReflectorStore.
func (f follower) Replace(list []any, _ string) error {
	if len(list) == 0 {
		return f.Delete(nil)
	}
	return f.Update(list[0])
}

// Resync implements cache.ReflectorStore.
func (f follower) Resync() error { return nil }

// observe records the current webhook configuration. Nil means that it does not exist.
func (b *Bundle) observe(c *admissionregistrationv1.ValidatingWebhookConfiguration) {
	now := observedConfig{}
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
	close(b.changed)
	b.changed = make(chan struct{})
}

// writeBackoff schedules caBundle writes. A new bundle is written immediately. Rewriting the same
// bundle, after a failure or after another writer removed it, backs off exponentially.
type writeBackoff struct {
	bundle []byte    // bundle of the last attempt
	at     time.Time // time of the last attempt
	failed bool
	pause  time.Duration // delay before writing the same bundle again
}

// wait returns the time left before bundle may be written.
func (p *writeBackoff) wait(bundle []byte, now time.Time) time.Duration {
	if !bytes.Equal(bundle, p.bundle) {
		return 0
	}
	return p.at.Add(p.pause).Sub(now)
}

// wrote records the outcome of an attempt to write bundle.
func (p *writeBackoff) wrote(bundle []byte, now time.Time, err error) {
	first, last := minRestore, maxRestore
	if err != nil {
		first, last = minRetry, maxRetry
	}
	again := bytes.Equal(bundle, p.bundle) && p.failed == (err != nil) && now.Sub(p.at) <= 2*last
	switch {
	case !again && err == nil:
		p.pause = 0 // the first removal is undone immediately
	case !again || p.pause == 0:
		p.pause = first
	default:
		p.pause = min(2*p.pause, last)
	}
	p.bundle, p.at, p.failed = bundle, now, err != nil
}
