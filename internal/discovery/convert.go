package discovery

import (
	"fmt"
	"maps"
	"slices"
	"time"
	"unique"

	"google.golang.org/protobuf/types/known/timestamppb"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

// ScopeToProto converts s to its wire form. It returns nil for the zero Scope.
func ScopeToProto(s scope.Scope) *discoveryv1.Scope {
	switch s {
	case scope.SharedPool():
		return &discoveryv1.Scope{Scope: &discoveryv1.Scope_SharedPool_{SharedPool: &discoveryv1.Scope_SharedPool{}}}
	case scope.Mesh():
		return &discoveryv1.Scope{Scope: &discoveryv1.Scope_Mesh_{Mesh: &discoveryv1.Scope_Mesh{}}}
	case scope.Registry():
		return &discoveryv1.Scope{Scope: &discoveryv1.Scope_Registry_{Registry: &discoveryv1.Scope_Registry{}}}
	case scope.Trust():
		return &discoveryv1.Scope{Scope: &discoveryv1.Scope_Trust_{Trust: &discoveryv1.Scope_Trust{}}}
	}
	if name, ok := s.NodeName(); ok {
		return &discoveryv1.Scope{Scope: &discoveryv1.Scope_Node_{Node: &discoveryv1.Scope_Node{Name: name}}}
	}
	if ns, name, ok := s.GatewayName(); ok {
		return &discoveryv1.Scope{Scope: &discoveryv1.Scope_Gateway_{Gateway: &discoveryv1.Scope_Gateway{Namespace: ns, Name: name}}}
	}
	return nil
}

// ScopeFromProto converts a scope from its wire form. It returns scope.ErrInvalid if m is nil, empty
// or of an unknown kind.
func ScopeFromProto(m *discoveryv1.Scope) (scope.Scope, error) {
	switch m.GetScope().(type) {
	case *discoveryv1.Scope_SharedPool_:
		return scope.SharedPool(), nil
	case *discoveryv1.Scope_Gateway_:
		return scope.Gateway(m.GetGateway().GetNamespace(), m.GetGateway().GetName())
	case *discoveryv1.Scope_Node_:
		return scope.Node(m.GetNode().GetName())
	case *discoveryv1.Scope_Mesh_:
		return scope.Mesh(), nil
	case *discoveryv1.Scope_Registry_:
		return scope.Registry(), nil
	case *discoveryv1.Scope_Trust_:
		return scope.Trust(), nil
	}
	return scope.Scope{}, scope.ErrInvalid
}

// MarkToProto converts a watermark to its wire form, copying the map.
func MarkToProto(m resource.Watermark) *discoveryv1.Watermark {
	return &discoveryv1.Watermark{Epoch: m.Epoch, Positions: maps.Clone(m.Positions)}
}

// MarkFromProto converts a watermark from its wire form. It returns the zero watermark for nil.
func MarkFromProto(m *discoveryv1.Watermark) resource.Watermark {
	return resource.Watermark{Epoch: m.GetEpoch(), Positions: maps.Clone(m.GetPositions())}
}

// NameToProto converts n to its wire form.
func NameToProto(n resource.Name) *discoveryv1.ResourceName {
	return &discoveryv1.ResourceName{TypeUrl: n.TypeURL, Name: n.Name}
}

// SubscribeHave extracts the client's version, watermark and rejected resources from a Subscribe
// message.
func SubscribeHave(m *discoveryv1.Subscribe) (snapshot.ClientState, error) {
	h := snapshot.ClientState{Version: m.GetHaveVersion(), Mark: MarkFromProto(m.GetWatermark())}
	for _, p := range m.GetRefused() {
		r, err := refFrom(p)
		if err != nil {
			return snapshot.ClientState{}, fmt.Errorf("rejected resource in Subscribe: %w", err)
		}
		h.Refused = append(h.Refused, resource.Rejection{Name: r.Name, Hash: r.Hash})
	}
	return h, nil
}

// RefusedToProto converts rejected resources to the form used in Subscribe.
func RefusedToProto(refused []resource.Rejection) []*discoveryv1.ResourceRef {
	out := make([]*discoveryv1.ResourceRef, 0, len(refused))
	for _, r := range refused {
		out = append(out, &discoveryv1.ResourceRef{TypeUrl: r.TypeURL, Name: r.Name.Name, Hash: r.Hash[:]})
	}
	return out
}

// AnswerToProto returns a Nack message if any resource was rejected, and an Ack otherwise.
func AnswerToProto(a snapshot.Response) *discoveryv1.ClientMessage {
	pending := make([]*discoveryv1.ResourceName, 0, len(a.Pending))
	for _, n := range a.Pending {
		pending = append(pending, NameToProto(n))
	}
	if len(a.Refused) == 0 {
		return &discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Ack{Ack: &discoveryv1.Ack{
			Version: a.Version, Nonce: a.Nonce, Pending: pending,
		}}}
	}
	errs := make([]*discoveryv1.ResourceError, 0, len(a.Refused))
	for _, r := range a.Refused {
		errs = append(errs, &discoveryv1.ResourceError{TypeUrl: r.TypeURL, Name: r.Name.Name, Detail: r.Detail})
	}
	return &discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Nack{Nack: &discoveryv1.Nack{
		Version: a.Version, Nonce: a.Nonce, Errors: errs, Pending: pending,
	}}}
}

// AckFromProto validates and converts an Ack.
func AckFromProto(m *discoveryv1.Ack) (snapshot.Response, error) {
	pending, err := namesFrom(m.GetPending())
	if err != nil {
		return snapshot.Response{}, fmt.Errorf("ack: %w", err)
	}
	return snapshot.Response{Nonce: m.GetNonce(), Version: m.GetVersion(), Outcome: resource.Outcome{Pending: pending}}, nil
}

// NackFromProto validates and converts a Nack, which must list at least one rejected resource.
func NackFromProto(m *discoveryv1.Nack) (snapshot.Response, error) {
	pending, err := namesFrom(m.GetPending())
	if err != nil {
		return snapshot.Response{}, fmt.Errorf("nack: %w", err)
	}
	if len(m.GetErrors()) == 0 {
		return snapshot.Response{}, fmt.Errorf("nack: %w: no rejected resources are listed", ErrProtocol)
	}
	a := snapshot.Response{Nonce: m.GetNonce(), Version: m.GetVersion(), Outcome: resource.Outcome{Pending: pending}}
	for _, e := range m.GetErrors() {
		n, err := nameFrom(e.GetTypeUrl(), e.GetName())
		if err != nil {
			return snapshot.Response{}, fmt.Errorf("nack: %w", err)
		}
		a.Refused = append(a.Refused, resource.Rejection{Name: n, Detail: e.GetDetail()})
	}
	return a, nil
}

// StatusToProto converts a proxy's bound ports and status to their wire form.
func StatusToProto(ports []uint32, s fleet.Status) *discoveryv1.NodeStatus {
	m := &discoveryv1.NodeStatus{
		BoundPorts: ports, SvidSerial: s.SVIDSerial, IssuerKeyId: s.IssuerKeyID, SvidNotAfter: timeTo(s.SVIDNotAfter),
		MountedRoots: s.MountedRoots, PushedRoots: s.PushedRoots, WorkloadIssuerKeyIds: s.WorkloadIssuers, EnvoyVersion: s.EnvoyVersion,
		KnowsRules: s.KnowsRules, KnowsExtensions: s.KnowsExtensions,
	}
	for _, c := range s.Checks {
		m.Checks = append(m.Checks, &discoveryv1.Check{Name: c.Name, State: c.State, Reason: c.Reason, Since: timeTo(c.Since)})
	}
	return m
}

// StatusFromProto returns the sorted bound ports and the status in m. It fails if a port is outside
// 1-65535.
func StatusFromProto(m *discoveryv1.NodeStatus) ([]uint32, fleet.Status, error) {
	ports := slices.Clone(m.GetBoundPorts())
	slices.Sort(ports)
	ports = slices.Compact(ports)
	if n := len(ports); n > 0 && (ports[0] == 0 || ports[n-1] > 65535) {
		return nil, fleet.Status{}, fmt.Errorf("node status: %w: bound port out of range", ErrProtocol)
	}
	s := fleet.Status{
		SVIDSerial: m.GetSvidSerial(), IssuerKeyID: m.GetIssuerKeyId(), SVIDNotAfter: timeFrom(m.GetSvidNotAfter()),
		MountedRoots: slices.Clone(m.GetMountedRoots()), PushedRoots: slices.Clone(m.GetPushedRoots()),
		WorkloadIssuers: slices.Clone(m.GetWorkloadIssuerKeyIds()), EnvoyVersion: m.GetEnvoyVersion(), KnowsRules: m.GetKnowsRules(),
		KnowsExtensions: m.GetKnowsExtensions(),
	}
	for _, c := range m.GetChecks() {
		s.Checks = append(s.Checks, fleet.Check{Name: c.GetName(), State: c.GetState(), Reason: c.GetReason(), Since: timeFrom(c.GetSince())})
	}
	return ports, s, nil
}

func timeTo(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

func timeFrom(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}

func nameFrom(typeURL, name string) (resource.Name, error) {
	if typeURL == "" || name == "" {
		return resource.Name{}, fmt.Errorf("%w: resource without type or name", ErrProtocol)
	}
	return resource.Name{TypeURL: unique.Make(typeURL).Value(), Name: name}, nil // resources share the string
}

func namesFrom(ms []*discoveryv1.ResourceName) ([]resource.Name, error) {
	out := make([]resource.Name, 0, len(ms))
	for _, m := range ms {
		n, err := nameFrom(m.GetTypeUrl(), m.GetName())
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	return out, nil
}

func refFrom(m *discoveryv1.ResourceRef) (snapshot.Ref, error) {
	n, err := nameFrom(m.GetTypeUrl(), m.GetName())
	if err != nil {
		return snapshot.Ref{}, err
	}
	h, err := hashFrom(m.GetHash())
	if err != nil {
		return snapshot.Ref{}, fmt.Errorf("%s: %w", n, err)
	}
	return snapshot.Ref{Name: n, Hash: h}, nil
}

func hashFrom(b []byte) (resource.Hash, error) {
	var h resource.Hash
	if len(b) != len(h) {
		return h, fmt.Errorf("%w: invalid hash length of %d bytes", ErrProtocol, len(b))
	}
	copy(h[:], b)
	return h, nil
}
