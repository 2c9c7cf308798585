package agent

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/agent/feed"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/logkey"
)

// stream is the subscription to one scope.
type stream struct {
	scope  scope.Scope
	feed   *feed.Feed
	client *client.Client
}

func (a *agent) streams() []*stream { return []*stream{&a.mesh, &a.node, &a.registry} }

func (a *agent) setupStreams() error {
	node, err := scope.Node(a.c.NodeName)
	if err != nil {
		return fmt.Errorf("node name: %w", err)
	}
	registrar, err := svid.ForServiceAccount(a.c.TrustDomain, a.c.ReleaseNamespace(), svid.RegistrarAccount)
	if err != nil {
		return fmt.Errorf("derive the registrar's SPIFFE ID from %s: %w", a.c.ServerID, err)
	}
	return errors.Join(
		// The controller learns the agent's health and the state of Envoy from the Mesh stream.
		a.subscribe(&a.mesh, scope.Mesh(), func(c *client.Config) { c.Liveness, c.ExtraChecks = a.Liveness, a.monitor }),
		a.subscribe(&a.node, node, func(*client.Config) {}),
		a.subscribe(&a.registry, scope.Registry(), func(c *client.Config) { c.Endpoint, c.ServerID = a.c.RegistrarEndpoint, registrar }),
	)
}

// afterRestore delays a stream until its feed knows which certificates Envoy has. An earlier report would
// list none, which could end a step of a CA rotation.
func (a *agent) afterRestore(run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return nil
		case <-a.reconciler.Restored():
			return run(ctx)
		}
	}
}

func (a *agent) subscribe(s *stream, to scope.Scope, adjust func(*client.Config)) (err error) {
	isMesh := to == scope.Mesh()
	s.scope = to
	wake := a.wake
	if to == scope.Registry() {
		wake = a.registryWake
	}
	_, isNode := to.NodeName() // its ACK lists the pods whose AccessPolicies are pending
	if s.feed, err = feed.Open(feed.Config{Dir: a.statePath(strings.ToLower(to.Kind())), AwaitEnvoy: isMesh || isNode, Wake: wake.Send, Log: a.c.Log}); err != nil {
		return err
	}
	c := a.Stream(to, s.feed)
	c.IgnoreTrust, c.QuietState = !isMesh, true
	c.Log = c.Log.With(logkey.Stream, to.Kind())
	c.Registerer = prometheus.WrapRegistererWith(prometheus.Labels{"scope": to.Kind()}, c.Registerer)
	c.OnState = func(health.State) { a.monitor.wake.Send() }
	adjust(&c)
	s.client, err = client.New(c)
	return err
}
