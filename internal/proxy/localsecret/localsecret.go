// Package localsecret gives Envoy the proxy's own SVID and trust bundle, with which gateway clusters
// connect to the mesh. The controller never has the SVID's key, so it only refers to these secrets by name.
//
// An Applier sits between the discovery client and the local xDS server. It adds the secrets to updates
// and removes them from everything that the client reads, so they are not part of any version. The xDS
// server persists them with the last known good configuration, so they outlast a restart during a
// controller outage. Until a cluster first refers to them, the key stays in this process's memory.
package localsecret

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/xds/kind"
)

// Applier is a client.Applier that adds the local secrets. Its methods are safe for concurrent use.
type Applier struct {
	next     client.Applier
	identity *identity.Source
	log      *slog.Logger

	mu       sync.Mutex // guards the fields below, and is held during every call to next.Apply
	restored bool
	last     resource.Update      // version and watermark of the latest update, which a renewal repeats
	needed   bool                 // a cluster has referred to the secrets; never reset
	secrets  []*resource.Resource // as next has them, sorted
}

// New returns an Applier that passes updates on to next. The caller must run source.
func New(next client.Applier, source *identity.Source, log *slog.Logger) *Applier {
	return &Applier{next: next, identity: source, log: log}
}

// Run passes each new SVID and trust bundle to Envoy until ctx is done.
func (a *Applier) Run(ctx context.Context) error {
	for {
		changed := a.identity.Changed() // before renew reads the identity, so that no change is missed
		if err := a.renew(ctx); err != nil && ctx.Err() == nil {
			return fmt.Errorf("pass the SVID to Envoy: %w", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
	}
}

func (a *Applier) renew(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.restore()
	secrets := a.wanted()
	if sameContent(secrets, a.secrets) {
		return nil
	}
	_, err := a.apply(ctx, a.last, secrets)
	return err
}

// Apply implements client.Applier.
func (a *Applier) Apply(ctx context.Context, u resource.Update) (resource.Outcome, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.restore()
	a.needed = a.needed || slices.ContainsFunc(u.Changed, refersToSecrets)
	secrets := a.secrets
	if len(secrets) == 0 { // Run handles renewals
		secrets = a.wanted()
	}
	return a.apply(ctx, u, secrets)
}

// apply passes on u with the secrets added. The xDS server ignores those that have not changed.
func (a *Applier) apply(ctx context.Context, u resource.Update, secrets []*resource.Resource) (resource.Outcome, error) {
	if len(secrets) > 0 {
		u.Changed = slices.Concat(u.Changed, secrets)
		slices.SortFunc(u.Changed, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	}
	outcome, err := a.next.Apply(ctx, u)
	if err != nil {
		a.restored = false // the update may or may not have been stored
		return outcome, err
	}
	a.last, a.secrets = resource.Update{Version: u.Version, Mark: u.Mark}, secrets
	return withoutSecrets(outcome), nil
}

// restore reads the xDS server's state, unless it is already known.
func (a *Applier) restore() {
	if a.restored {
		return
	}
	held := a.next.Held()
	a.restored, a.last = true, resource.Update{Version: held.Version, Mark: held.Mark}
	a.secrets = slices.DeleteFunc(slices.Clone(held.Resources), func(r *resource.Resource) bool { return !isLocal(r.Name) })
	a.needed = len(a.secrets) > 0 || slices.ContainsFunc(held.Resources, refersToSecrets)
}

// wanted returns the secrets that Envoy should have. Without a usable SVID, it keeps its current ones.
func (a *Applier) wanted() []*resource.Resource {
	own := a.identity.Current()
	if !a.needed || own == nil {
		return a.secrets
	}
	roots, rootsErr := envoy.Trust{Name: envoy.ProxyRootsName, CACerts: a.identity.PeerRoots().PEM()}.Resource()
	secret, err := encode(own)
	if err := errors.Join(rootsErr, err); err != nil {
		a.log.Error("cannot pass the SVID to Envoy; connections to meshed backends may fail", logkey.Serial, own.Serial(), logkey.Error, err)
		return a.secrets
	}
	return []*resource.Resource{roots, secret}
}

func encode(own *identity.SVID) (*resource.Resource, error) {
	pair := own.Certificate()
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	s := envoy.Secret{Name: envoy.ProxySVIDName, Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})}
	for _, der := range pair.Certificate {
		s.Chain = append(s.Chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return s.Resource()
}

// Held implements client.Applier.
func (a *Applier) Held() resource.Received {
	held := a.next.Held()
	held.Resources = slices.DeleteFunc(slices.Clone(held.Resources), func(r *resource.Resource) bool { return isLocal(r.Name) })
	held.Refused = withoutSecrets(resource.Outcome{Refused: held.Refused}).Refused
	return held
}

// Observe implements client.Applier.
func (a *Applier) Observe() <-chan struct{} { return a.next.Observe() }

// Observed implements client.Applier.
func (a *Applier) Observed() resource.Observed {
	o := a.next.Observed()
	o.Outcome = withoutSecrets(o.Outcome)
	return o
}

// isLocal reports whether a resource is one of the local secrets.
func isLocal(n resource.Name) bool {
	return n.TypeURL == envoy.SecretType && (n.Name == envoy.ProxySVIDName || n.Name == envoy.ProxyRootsName)
}

func refersToSecrets(r *resource.Resource) bool {
	return r.TypeURL == envoy.ClusterType && bytes.Contains(r.Payload, kind.Field(envoy.ProxySVIDName))
}

func withoutSecrets(o resource.Outcome) resource.Outcome {
	return resource.Outcome{
		Pending: slices.DeleteFunc(slices.Clone(o.Pending), isLocal),
		Refused: slices.DeleteFunc(slices.Clone(o.Refused), func(r resource.Rejection) bool { return isLocal(r.Name) }),
	}
}

func sameContent(a, b []*resource.Resource) bool {
	return slices.EqualFunc(a, b, func(a, b *resource.Resource) bool { return a.Hash == b.Hash })
}
