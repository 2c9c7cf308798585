package controller

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/controller/events"
	"aether.io/aether/internal/controller/ha"
	"aether.io/aether/internal/controller/ownership"
	"aether.io/aether/internal/controller/pipeline"
	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/kube/election"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/run"
)

const (
	// The controller's Deployment and ServiceAccount in the release namespace.
	deploymentName     = "aether-controller"
	serviceAccountName = "aether-controller"
	// stepDownGrace is how long the leader's components may take to stop. Their API calls end with
	// their context, so exceeding it indicates a bug.
	stepDownGrace = 20 * time.Second
)

// setupElection elects a leader among this release's replicas. While another release owns the same
// GatewayClass or namespaces, there is no leader and no replica is Ready, so no proxy connects.
func (k *cluster) setupElection() error {
	cfg := k.cfg.Cluster
	api, err := ownership.NewAPI(k.client, deploymentName)
	if err != nil {
		return err
	}
	owner, err := ownership.New(ownership.Config{
		Store: api, Namespace: k.cfg.ReleaseNamespace, Release: cfg.ReleaseName,
		Watches: ownership.Watches{Class: cfg.GatewayClass, Namespaces: cfg.Namespaces},
		HasPermission: func(ctx context.Context, namespace string, permission ownership.Permission) (bool, error) {
			return api.HasPermission(ctx, namespace, serviceAccountName, permission)
		},
		OnOverlap:    k.reportOverlap,
		OnLeaseError: k.problems.SetOwnershipLeases,
		Log:          k.cfg.Log, Registerer: k.cfg.Metrics,
	})
	if err != nil {
		return err
	}
	lead := func(ctx context.Context) error {
		return run.All(ctx, k.cfg.Log, stepDownGrace, k.platform.leaderParts...)
	}
	if cfg.LeaderElect {
		lead, err = ha.WhileLeader(ha.Config{
			Client: k.client, Namespace: k.cfg.ReleaseNamespace, Hostname: k.cfg.Hostname,
			OnLeaseError: k.problems.SetLeaderLease, Journal: k.journal, Log: k.cfg.Log, Registerer: k.cfg.Metrics,
		}, lead)
		if err != nil {
			return err
		}
	}
	k.platform.add("ownership Lease", owner.Run)
	k.platform.add("leader", func(ctx context.Context) error { return owner.While(ctx, lead) })
	k.platform.addLeader("term", k.runTerm)
	k.platform.readiness = append(k.platform.readiness, healthz.Part{Name: "releases", Check: owner.CheckActive})
	return nil
}

// reportOverlap reports the release that this one is waiting for. Nil means there is none.
func (k *cluster) reportOverlap(err error) {
	k.problems.SetOverlap("Deployment/"+deploymentName, err)
	if err != nil {
		about := corev1.ObjectReference{APIVersion: "apps/v1", Kind: "Deployment", Namespace: k.cfg.ReleaseNamespace, Name: deploymentName}
		k.events.Warn(about, events.ReasonReleasesOverlap, err.Error())
	}
}

// runTerm enables writes for the components that run on every replica. Each rechecks all of its
// output first, because the previous leader may have written something else, or nothing.
func (k *cluster) runTerm(ctx context.Context) error {
	defer k.statuses.SetLeader(false)
	return k.term.Run(ctx, func() {
		k.statuses.SetLeader(true)
		k.ca.TriggerRefresh()
		k.pipeline.Save()
	})
}

// leaderSink drops status writes outside the leader's term. The status engine also tracks
// leadership, but this wrapper enforces it.
type leaderSink struct {
	status.Sink
	term *election.Term
}

// Write implements [status.Sink].
func (s leaderSink) Write(ctx context.Context, d status.Document) (wrote bool, err error) {
	_, err = s.term.Do(ctx, func(ctx context.Context) error {
		wrote, err = s.Sink.Write(ctx, d)
		return err
	})
	return wrote, err
}

// Remove implements [status.Sink].
func (s leaderSink) Remove(ctx context.Context, k object.Key, uid types.UID) error {
	_, err := s.term.Do(ctx, func(ctx context.Context) error { return s.Sink.Remove(ctx, k, uid) })
	return err
}

// leaderPublisher publishes the trust bundle only during the leader's term.
type leaderPublisher struct {
	ca.Publisher
	term *election.Term
}

// Publish implements [ca.Publisher].
func (p leaderPublisher) Publish(ctx context.Context, b svid.Bundle) error {
	_, err := p.term.Do(ctx, func(ctx context.Context) error { return p.Publisher.Publish(ctx, b) })
	return err
}

// leaderStore saves quarantine entries only during the leader's term.
type leaderStore struct {
	pipeline.Store
	term *election.Term
}

// Save implements [pipeline.Store].
func (s leaderStore) Save(ctx context.Context, entries map[object.Key]quarantine.Entry) error {
	_, err := s.term.Do(ctx, func(ctx context.Context) error { return s.Store.Save(ctx, entries) })
	return err
}
