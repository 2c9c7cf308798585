package registrar

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/logkey"
)

const denialListType = resource.OwnTypePrefix + "discovery.v1.DenialList"

// trustScope is the client.Applier of the Trust scope. It applies the denial list, and the discovery
// client applies the trust bundle. The last list stays in effect until the controller sends another.
type trustScope struct {
	identity   *identity.Source
	setDenials func(deny.List)
	log        *slog.Logger

	mu      sync.Mutex // guards the fields below
	store   snapshot.Store
	applied bool
	refused []resource.Rejection
}

// Apply implements client.Applier.
func (t *trustScope) Apply(_ context.Context, u resource.Update) (resource.Outcome, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := t.store.Apply(u); err != nil {
		return resource.Outcome{}, err
	}
	t.applied, t.refused = true, nil
	for r := range t.store.All() {
		if r.TypeURL != denialListType {
			continue
		}
		if err := t.applyDenials(r.Payload); err != nil {
			t.log.Error("the denial list is invalid", logkey.Error, err)
			t.refused = append(t.refused, resource.Rejection{Name: r.Name, Hash: r.Hash, Detail: err.Error()})
		}
	}
	return resource.Outcome{Refused: t.refused}, nil
}

// applyDenials applies the valid entries of a list, even if it returns an error for another.
func (t *trustScope) applyDenials(payload []byte) error {
	var m discoveryv1.DenialList
	if err := proto.Unmarshal(payload, &m); err != nil {
		return fmt.Errorf("parse denial list: %w", err)
	}
	list, err := deny.FromProto(&m)
	t.setDenials(list)
	return err
}

// Held implements client.Applier.
func (t *trustScope) Held() resource.Received {
	t.mu.Lock()
	defer t.mu.Unlock()
	return resource.Received{Version: t.store.Version(), Resources: slices.Collect(t.store.All()), Refused: t.refused}
}

// Observe implements client.Applier. The client already observes after each update and each new SVID.
func (t *trustScope) Observe() <-chan struct{} { return nil }

// Observed implements client.Applier. The registrar's own server takes the place of Envoy, and presents
// the current SVID.
func (t *trustScope) Observed() resource.Observed {
	t.mu.Lock()
	defer t.mu.Unlock()
	o := resource.Observed{Version: t.store.Version(), Outcome: resource.Outcome{Refused: t.refused}, EnvoyConnected: true, Configured: t.applied}
	if own := t.identity.Current(); own != nil {
		o.Mesh.Issuers = []string{own.IssuerKeyID()}
	}
	return o
}
