package roster

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/controller/quarantine/store"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

func encodeTrust(t fleet.Trust) *discoveryv1.RosterTrust {
	return &discoveryv1.RosterTrust{Roots: t.Roots, SignerKeyId: t.SignerKeyID, ServerKeyId: t.ServerKeyID}
}

func decodeTrust(m *discoveryv1.RosterTrust) fleet.Trust {
	return fleet.Trust{Roots: m.GetRoots(), SignerKeyID: m.GetSignerKeyId(), ServerKeyID: m.GetServerKeyId()}
}

// encodeReport lists each snapshot once, because most clients of a scope have acknowledged the same one.
func encodeReport(r fleet.Report) *discoveryv1.RosterUpdate {
	type key struct {
		scope   scope.Scope
		version string
	}
	m, snapshots := &discoveryv1.RosterUpdate{}, map[key]uint32{}
	for i := range r.Clients {
		c := &r.Clients[i]
		k := key{c.Scope, c.Version}
		if c.Version != "" && snapshots[k] == 0 {
			m.Snapshots = append(m.Snapshots, &discoveryv1.RosterSnapshot{Version: c.Version, Watermark: discovery.MarkToProto(c.Mark.Reached())})
			snapshots[k] = uint32(len(m.GetSnapshots()))
		}
		m.Clients = append(m.Clients, encodeClient(c, snapshots[k]))
	}
	return m
}

func encodeClient(c *fleet.Client, snapshot uint32) *discoveryv1.RosterClient {
	m := &discoveryv1.RosterClient{
		Scope: discovery.ScopeToProto(c.Scope), NodeId: c.ID, Removed: c.Removed, Connected: c.Connected, Since: encodeTime(c.Since),
		Snapshot: snapshot, Answered: encodeTime(c.Answered), InitialDiff: uint32(c.InitialDiff), Lag: c.Lag, LagSince: encodeTime(c.LagSince),
	}
	for n, since := range c.Pending {
		m.Pending = append(m.Pending, &discoveryv1.RosterResource{TypeUrl: n.TypeURL, Name: n.Name, Since: encodeTime(since)})
	}
	for n, r := range c.Rejected {
		m.Rejected = append(m.Rejected, &discoveryv1.RosterResource{
			TypeUrl: n.TypeURL, Name: n.Name, Since: encodeTime(c.RejectedAt[n]), Hash: r.Hash[:], Detail: r.Detail,
		})
	}
	if d := c.Details; d != nil {
		m.Details = &discoveryv1.RosterDetails{
			PodUid: d.Peer.PodUID, Node: d.Peer.Node, SpiffeId: d.Peer.Identity, Address: d.Peer.Addr,
			SvidSerial: d.Peer.Serial, SvidNotAfter: encodeTime(d.Peer.NotAfter),
			EnvoyVersion: d.Peer.EnvoyVersion, BuildVersion: d.Peer.BuildVersion, Status: discovery.StatusToProto(d.BoundPorts, d.Status),
		}
	}
	return m
}

// decodeReport skips the clients of unknown scopes, which a newer replica may serve.
func decodeReport(m *discoveryv1.RosterUpdate) (fleet.Report, error) {
	marks := make([]resource.Watermark, 0, len(m.GetSnapshots()))
	for _, s := range m.GetSnapshots() {
		marks = append(marks, discovery.MarkFromProto(s.GetWatermark()))
	}
	r := fleet.Report{Clients: make([]fleet.Client, 0, len(m.GetClients()))}
	for _, in := range m.GetClients() {
		s, err := discovery.ScopeFromProto(in.GetScope())
		if err != nil {
			continue
		}
		c, err := decodeClient(s, in)
		if err != nil {
			return fleet.Report{}, fmt.Errorf("client %s: %w", in.GetNodeId(), err)
		}
		switch n := int(in.GetSnapshot()); {
		case n > len(marks):
			return fleet.Report{}, fmt.Errorf("client %s: snapshot %d does not exist", c.ID, n)
		case n > 0:
			c.Version, c.Mark = m.GetSnapshots()[n-1].GetVersion(), marks[n-1]
		}
		r.Clients = append(r.Clients, c)
	}
	return r, nil
}

func decodeClient(s scope.Scope, m *discoveryv1.RosterClient) (fleet.Client, error) {
	c := fleet.Client{
		Scope: s, ID: m.GetNodeId(), Removed: m.GetRemoved(), Connected: m.GetConnected(), Since: decodeTime(m.GetSince()),
		Answered: decodeTime(m.GetAnswered()), InitialDiff: int(m.GetInitialDiff()), Lag: m.GetLag(), LagSince: decodeTime(m.GetLagSince()),
		Pending: map[resource.Name]time.Time{}, Rejected: map[resource.Name]resource.Rejection{}, RejectedAt: map[resource.Name]time.Time{},
	}
	for _, r := range m.GetPending() {
		c.Pending[resource.Name{TypeURL: r.GetTypeUrl(), Name: r.GetName()}] = decodeTime(r.GetSince())
	}
	for _, r := range m.GetRejected() {
		n := resource.Name{TypeURL: r.GetTypeUrl(), Name: r.GetName()}
		if len(r.GetHash()) != len(resource.Hash{}) {
			return c, fmt.Errorf("%s has a hash of %d bytes", n, len(r.GetHash()))
		}
		c.Rejected[n] = resource.Rejection{Name: n, Hash: resource.Hash(r.GetHash()), Detail: r.GetDetail()}
		if r.GetSince() != nil {
			c.RejectedAt[n] = decodeTime(r.GetSince())
		}
	}
	d := m.GetDetails()
	if d == nil {
		return c, nil
	}
	ports, status, err := discovery.StatusFromProto(d.GetStatus())
	c.Details = &fleet.Details{BoundPorts: ports, Status: status, Peer: fleet.Peer{
		ID: c.ID, PodUID: d.GetPodUid(), Node: d.GetNode(), Identity: d.GetSpiffeId(), Addr: d.GetAddress(),
		Serial: d.GetSvidSerial(), NotAfter: decodeTime(d.GetSvidNotAfter()), EnvoyVersion: d.GetEnvoyVersion(), BuildVersion: d.GetBuildVersion(),
	}}
	return c, err
}

func encodeFindings(f quarantine.Findings) (*discoveryv1.RosterQuarantine, error) {
	entries, err := store.Marshal(f.Entries)
	if err != nil {
		return nil, err
	}
	m := &discoveryv1.RosterQuarantine{Entries: entries}
	for n, hash := range f.Rejected {
		m.Rejected = append(m.Rejected, &discoveryv1.ResourceRef{TypeUrl: n.TypeURL, Name: n.Name, Hash: hash[:]})
	}
	return m, nil
}

// decodeFindings returns the readable findings even on error.
func decodeFindings(m *discoveryv1.RosterQuarantine, replica string) (quarantine.Findings, error) {
	entries, err := store.Unmarshal(m.GetEntries(), "the report of "+replica)
	f := quarantine.Findings{Entries: entries, Rejected: map[resource.Name]resource.Hash{}}
	for _, r := range m.GetRejected() {
		if len(r.GetHash()) == len(resource.Hash{}) {
			f.Rejected[resource.Name{TypeURL: r.GetTypeUrl(), Name: r.GetName()}] = resource.Hash(r.GetHash())
		}
	}
	return f, err
}

func encodeTime(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

func decodeTime(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}
