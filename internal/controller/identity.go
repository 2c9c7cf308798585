package controller

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/journal"
)

// trustResource is the name of the trust bundle resource in every scope.
const trustResource = "trust-bundle"

// setupCA creates the certificate authority of the discovery channel.
func (c *controller) setupCA() error {
	domain, err := svid.ParseTrustDomain(c.cfg.TrustDomain)
	if err != nil {
		return fmt.Errorf("parse trust domain: %w", err)
	}
	if c.id, err = svid.ControllerID(domain, c.cfg.ReleaseNamespace); err != nil {
		return fmt.Errorf("build the controller's SPIFFE ID: %w", err)
	}
	c.ca, err = ca.New(ca.Config{
		Store: c.platform.caStore, Updater: c.platform.caUpdater, Records: c.platform.caRecords, Publisher: c.platform.caPublisher,
		TrustDomain: domain, BundleRefresh: c.cfg.CABundleRefresh,
		Lifetime: c.cfg.CALifetime, SVIDTTL: c.cfg.SVIDTTL, Log: c.cfg.Log, Registerer: c.cfg.Metrics,
		OnFault:    c.reportCAFault,
		OnRestored: func(note string) { c.recordCAEvent(corev1.EventTypeWarning, rotation.ReasonRestored, note) },
	})
	return err
}

// awaitCA blocks until the CA can sign or ctx is done.
func (c *controller) awaitCA(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ca.Ready():
		return nil
	}
}

// shareRoots publishes the current root certificates to every scope until ctx is done. It also
// records in the journal when the CA first becomes ready.
func (c *controller) shareRoots(ctx context.Context) error {
	start := time.Now()
	if err := c.awaitCA(ctx); err != nil {
		return err
	}
	ready := time.Now() // taken before publishing, so that the event predates its effects
	for first := true; ; first = false {
		changed := c.ca.Changed()
		roots := c.ca.Roots()
		r, err := resource.New(trustResource, &discoveryv1.TrustBundle{RootsDer: roots.DER()})
		if err != nil {
			return err
		}
		c.cache.Share(r)
		if first {
			c.journal.Add(ready, journal.CAReady, fmt.Sprintf("CA ready, %s after the controller started", ready.Sub(start).Round(time.Millisecond)), roots.Fingerprints())
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}
