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
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/xds/kind"
)

// Applier is a client.Applier that adds the local secrets. Its methods are safe for concurrent use.
type Applier struct {
	next   client.Applier
	source Source
	log    *slog.Logger

	needed    atomic.Bool // a cluster has referred to the secrets; never reset
	lacksSVID atomic.Bool // the secrets are placeholders

	mu       sync.Mutex // guards the fields below, and is held during every call to next.Apply
	restored bool
	last     resource.Update      // version and watermark of the latest update, which a renewal repeats
	secrets  []*resource.Resource // as next has them, sorted
}

// New returns an Applier that passes updates on to next. The caller must run source.
func New(next client.Applier, source Source, log *slog.Logger) *Applier {
	return &Applier{next: next, source: source, log: log}
}

// Needed reports whether the proxy has had a backend in the mesh.
func (a *Applier) Needed() bool { return a.needed.Load() }

// LacksSVID reports whether Envoy needs an SVID and has none.
func (a *Applier) LacksSVID() bool { return a.lacksSVID.Load() }

// Run passes each new SVID and trust bundle to Envoy until ctx is done.
func (a *Applier) Run(ctx context.Context) error {
	for {
		changed := a.source.Changed() // before renew reads the source, so that no change is missed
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
	a.needed.Store(a.Needed() || slices.ContainsFunc(u.Changed, refersToSecrets))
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
	a.lacksSVID.Store(a.LacksSVID() || arePlaceholders(secrets)) // before the update makes the proxy ready
	outcome, err := a.next.Apply(ctx, u)
	if err != nil {
		a.restored = false // the update may or may not have been stored
		return outcome, err
	}
	a.last, a.secrets = resource.Update{Version: u.Version, Mark: u.Mark}, secrets
	a.lacksSVID.Store(arePlaceholders(secrets))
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
	a.needed.Store(len(a.secrets) > 0 || slices.ContainsFunc(held.Resources, refersToSecrets))
	a.lacksSVID.Store(arePlaceholders(a.secrets))
}

// wanted returns the secrets that Envoy should have. Without a new SVID it keeps its current ones, unless
// they are revoked.
func (a *Applier) wanted() []*resource.Resource {
	if !a.Needed() {
		return a.secrets
	}
	secrets, err := a.resources(a.source.Current())
	if err != nil {
		a.log.Error("cannot pass the SVID to Envoy; connections to meshed backends may fail", logkey.Error, err)
		return a.secrets
	}
	return secrets
}

func (a *Applier) resources(c Credentials) (secrets []*resource.Resource, err error) {
	if c.Certificate == nil {
		if len(a.secrets) > 0 && (!c.Revoked || arePlaceholders(a.secrets)) {
			return a.secrets, nil
		}
		if c, err = placeholder(); err != nil {
			return nil, err
		}
	}
	roots, rootsErr := envoy.Trust{Name: envoy.ProxyRootsName, CACerts: c.Roots.PEM()}.Resource()
	secret, err := encode(c.Certificate)
	return []*resource.Resource{roots, secret}, errors.Join(rootsErr, err)
}

// arePlaceholders reports whether the secrets have a certificate without a SPIFFE ID.
func arePlaceholders(secrets []*resource.Resource) bool {
	return slices.ContainsFunc(secrets, func(r *resource.Resource) bool {
		if r.Name.Name != envoy.ProxySVIDName {
			return false
		}
		_, leaf := mesh.Certificates(r)
		return leaf != nil && len(leaf.URIs) == 0
	})
}

func encode(pair *tls.Certificate) (*resource.Resource, error) {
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
