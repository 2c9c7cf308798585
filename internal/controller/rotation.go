package controller

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/controller/problem"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/kube/event"
)

// setupRotation creates the component that rotates the CA.
func (c *controller) setupRotation() (err error) {
	cfg := rotation.Config{
		CA: c.ca, Replica: c.cfg.Hostname, Location: c.platform.caLocation,
		Timing: rotation.Timing{
			StepDeadline: cmp.Or(c.cfg.CAStepDeadline, c.cfg.SVIDTTL), BundleRefresh: c.cfg.CABundleRefresh, SVIDTTL: c.cfg.SVIDTTL,
		},
		Observe: c.observeFleet, Renew: c.streams.Renew, Event: c.recordCAEvent,
		Lead:    func(ctx context.Context, f func(context.Context) error) (bool, error) { return true, f(ctx) },
		OnError: func(err error) { c.problems.SetCARotation(c.platform.caLocation, err) },
		Journal: c.journal, Log: c.cfg.Log, Registerer: c.cfg.Metrics,
	}
	if c.cfg.Cluster != nil {
		cfg.Secret, cfg.Lead = c.cfg.Cluster.CASecret, c.platform.term.Do
	}
	c.rotator, err = rotation.New(cfg)
	return err
}

// observeFleet collects the inputs of a rotation decision.
func (c *controller) observeFleet() rotation.Fleet {
	p := &c.platform
	synced := c.synced.Load() // read first, because the source also supplies the list of replicas
	f := rotation.Fleet{Replicas: c.roster.Replicas(), Clients: c.cache.Clients(), Known: true}
	if c.cfg.Cluster == nil {
		return f
	}
	f.Pods, f.Known = p.clientPods()
	f.Known = f.Known && synced
	f.StaleBundles = p.staleBundles()
	f.ReencryptionPending = p.term.Active() && !p.reencrypted() // only the leader knows
	f.WebhookPending = p.webhookPending != nil && p.webhookPending()
	return f.WithoutDenied(c.denials.list(), c.id.TrustDomain())
}

// reportCAFault reports that the CA cannot be loaded or published. Nil means that it has recovered.
func (c *controller) reportCAFault(err error) {
	hasLastGood := c.ca.CanServe()
	advice := c.platform.caRepair.Advice(err, hasLastGood)
	c.problems.SetCA(c.platform.caLocation, problem.CAFault{Err: err, HasLastGood: hasLastGood, Advice: advice})
	if err == nil {
		return
	}
	note := err.Error()
	if advice != "" {
		note += "; " + advice
	}
	c.recordCAEvent(corev1.EventTypeWarning, rotation.ReasonUnusable, note)
}

// recordCAEvent emits an Event about the CA Secret. It does nothing in standalone mode.
func (c *controller) recordCAEvent(eventType, reason, note string) {
	if c.cfg.Cluster != nil {
		secret := corev1.ObjectReference{APIVersion: "v1", Kind: "Secret", Namespace: c.cfg.ReleaseNamespace, Name: c.cfg.Cluster.CASecret}
		c.platform.recordEvent(event.Event{Regarding: secret, Type: eventType, Reason: reason, Note: note})
	}
}
