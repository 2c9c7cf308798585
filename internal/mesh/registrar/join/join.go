// Package join computes the records of the Registry scope from Services, EndpointSlices, Pods, Nodes and
// ReferenceGrants: one Service record per Service, one Peer record per address of an enrolled pod, and one
// Topology record per node that has a zone or an address. It does no I/O. A change recomputes only the
// records that it affects, and the same objects produce the same bytes in any order.
package join

import (
	"net/netip"
	"slices"

	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshquota"
	"aether.io/aether/internal/routing/store"
)

// Config holds the installation settings that appear in records.
type Config struct {
	TrustDomain string // the trust domain in the SPIFFE IDs of pods
	ClusterName string
	MeshDomain  string // suffix of Service hostnames
	Quota       int64  // bytes that the Services of one namespace may use on each node; 0 means no limit
}

// Join holds the objects and their records. It is not safe for concurrent use.
type Join struct {
	config  Config
	graph   incremental.Graph
	entries *store.Entries
	pods    *podindex.Index
	quota   *meshquota.Quota

	remote  incremental.Input[string, []Export]        // by namespace/name
	slices  incremental.Group[key.Name, string, slice] // by Service
	records incremental.Output[resource.Name, *resource.Resource]
}

type none = struct{}

// New returns a Join without objects.
func New(c Config) *Join {
	j := &Join{config: c}
	j.entries = store.New(&j.graph)
	j.pods = podindex.New(&j.graph, j.entries, c.TrustDomain)
	j.pods.RootAddresses(incremental.NewCollection(&j.graph, j.publishPeer))
	j.entries.Root(object.EndpointSlice, incremental.NewCollection(&j.graph, j.indexSlice))
	j.quota = meshquota.New(&j.graph, j.entries, c.Quota)
	j.entries.Root(object.Service, incremental.NewCollection(&j.graph, j.publishService))
	j.entries.Root(object.Node, incremental.NewCollection(&j.graph, j.publishTopology))
	return j
}

// Apply applies changes of objects, and returns the records that changed. The
// last change to a key wins.
func (j *Join) Apply(changes []object.Change) resource.Delta {
	for _, c := range changes {
		if c.Object == nil {
			j.entries.Delete(c.Key)
		} else {
			j.entries.Set(c.Key, store.Entry{Object: c.Object})
		}
	}
	j.graph.Recompute()
	var d resource.Delta
	for _, c := range j.records.Drain() {
		if c.Deleted {
			d.Removed = append(d.Removed, c.Key)
		} else {
			d.Changed = append(d.Changed, c.Value)
		}
	}
	slices.SortFunc(d.Changed, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	slices.SortFunc(d.Removed, resource.Name.Compare)
	return d
}

func (j *Join) publishPeer(c *incremental.Node, ip netip.Addr) none {
	if pod := j.pods.ExpectedOwner(c, ip); pod.Identity != "" && backend.GuardKubernetes.Check(ip) == nil { // a pod's status can claim any address
		j.publish(c, ip.String(), &meshv1.Peer{
			Ip: ip.String(), Uid: string(pod.UID), Namespace: pod.Namespace, Name: pod.Name.Name,
			Identity: pod.Identity, Node: pod.Node, Cluster: j.config.ClusterName,
		})
	}
	return none{}
}

// publish outputs a record. Encoding fails only for invalid UTF-8, in which case the record is omitted.
func (j *Join) publish(c *incremental.Node, name string, record proto.Message) {
	if r, err := resource.New(name, record); err == nil {
		j.records.Put(c, r.Name, r)
	}
}
