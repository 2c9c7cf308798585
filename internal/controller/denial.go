package controller

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/controller/events"
	"aether.io/aether/internal/identity/deny"
	denykube "aether.io/aether/internal/identity/deny/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/source"
)

// maxDenialProblems limits the problems and Events of the denial list. "aetherctl identity list" shows all.
const maxDenialProblems = 20

// denials holds the denial list in effect. In standalone mode it is always empty.
type denials struct {
	watch   *denykube.Watch // nil in standalone mode
	current atomic.Pointer[loadedDenials]
}

type loadedDenials struct {
	document deny.Document
	list     deny.List
}

func (d *denials) list() deny.List {
	if loaded := d.current.Load(); loaded != nil {
		return loaded.list
	}
	return deny.List{}
}

// await blocks until the list is in effect or ctx is done.
func (d *denials) await(ctx context.Context) error {
	if d.watch == nil {
		return nil
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-d.watch.Loaded():
		return nil
	}
}

// setupDenials watches the denial list on every replica.
func (k *cluster) setupDenials() (err error) {
	k.denials.watch, err = denykube.NewWatch(denykube.WatchConfig{
		Client: k.client, Namespace: k.cfg.ReleaseNamespace, Restored: k.platform.restored, Apply: k.applyDenials, Log: k.cfg.Log,
	})
	if err != nil {
		return err
	}
	k.platform.add("denial list watch", k.denials.watch.Run)
	k.platform.readiness = append(k.platform.readiness, healthz.Part{Name: "denial list", Check: k.denials.watch.Check})
	return k.cfg.Metrics.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "coxswain_discovery_denied_identities", Help: "SPIFFE IDs, pod UIDs and SVID serial numbers on the denial list.",
	}, func() float64 { return float64(k.denials.list().Len()) }))
}

func (c *controller) denialRelease() deny.Release {
	return deny.Release{Namespace: c.cfg.ReleaseNamespace, TrustDomain: c.id.TrustDomain().Name()}
}

// applyDenials puts a version of the ConfigMap into effect, on this replica and on its registrars.
func (c *controller) applyDenials(m *corev1.ConfigMap) error {
	next := &loadedDenials{document: c.denialRelease().Parse(m)}
	next.list = next.document.List()
	previous := c.denials.current.Swap(next)
	c.streams.SetDenials(next.list)
	if c.cfg.mesh() {
		r, err := resource.New(deny.ResourceName, next.list.Proto())
		if err != nil {
			return err
		}
		c.cache.SetResource(scope.Trust(), r)
	}
	if previous == nil {
		previous = &loadedDenials{}
	}
	c.logDenials(previous, next)
	c.reportDenials(m, next.document)
	return nil
}

// logDenials logs the differences between two versions of the list.
func (c *controller) logDenials(previous, next *loadedDenials) {
	for _, e := range next.document.Entries {
		if !previous.list.Has(e.Target) {
			c.cfg.Log.Info("denial added", logkey.Type, e.Kind, logkey.Identity, e.Value, logkey.Reason, e.Reason)
		}
	}
	for _, e := range previous.document.Entries {
		if !next.list.Has(e.Target) {
			c.cfg.Log.Info("denial removed", logkey.Type, e.Kind, logkey.Identity, e.Value)
		}
	}
}

// reportDenials reports invalid entries and warnings as problems, and the new ones also as Events.
func (c *controller) reportDenials(m *corev1.ConfigMap, d deny.Document) {
	var problems []source.Problem
	add := func(severity source.Severity, name, message string) {
		problems = append(problems, source.Problem{Severity: severity, Object: "ConfigMap/" + m.Namespace + "/" + m.Name, Path: fmt.Sprintf("data[%s]", name), Message: message})
	}
	for _, e := range d.Invalid {
		add(source.Refused, e.Name, e.Message+"; the other entries stay in effect")
	}
	for _, e := range d.Entries {
		for _, warning := range e.Warnings {
			add(source.Warning, e.Name, warning)
		}
	}
	for _, p := range c.problems.SetDenials(problems[:min(len(problems), maxDenialProblems)]) {
		reason := events.ReasonDenialWarning
		if p.Severity == source.Refused {
			reason = events.ReasonInvalidDenial
		}
		c.events.Warn(corev1.ObjectReference{APIVersion: "v1", Kind: "ConfigMap", Namespace: m.Namespace, Name: m.Name, UID: m.UID}, reason, p.Path+": "+p.Message)
	}
}

// reviewDenials returns the list in effect, with the clients and meshed pods that each entry selects.
func (c *controller) reviewDenials() (deny.Document, error) {
	release, loaded := c.denialRelease(), c.denials.current.Load()
	switch {
	case c.denials.watch == nil:
		return release.Parse(nil), nil
	case loaded == nil:
		return deny.Document{}, fmt.Errorf("ConfigMap %s is not loaded yet", deny.ConfigMapName)
	}
	var known []deny.Known
	for _, p := range c.cache.Clients() {
		known = append(known, deny.Known{Name: p.ID, Client: deny.Client{Identity: p.Identity, PodUID: p.PodUID, Serial: p.Serial}})
	}
	for _, o := range c.pipeline.Objects(object.Pod) {
		pod, ok := o.(*corev1.Pod)
		if !ok || mesh.ConditionOf(pod) == nil || c.cfg.spireMesh() { // the list does not apply to SPIRE's SVIDs
			continue
		}
		if id, err := svid.ForServiceAccount(c.id.TrustDomain(), pod.Namespace, mesh.ServiceAccount(pod)); err == nil {
			known = append(known, deny.Known{Name: pod.Name, Workload: true, Client: deny.Client{Identity: id.String(), PodUID: string(pod.UID)}})
		}
	}
	return release.Review(loaded.document, known), nil
}
