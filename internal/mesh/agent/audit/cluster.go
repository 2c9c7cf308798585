package audit

import (
	"net/netip"
	"time"

	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/model/mesh"
)

// clusterAge is how long a cluster relies on its list for the destinations that it has seen before.
const clusterAge = time.Minute

// maxOutside bounds the outside destinations that a cluster remembers.
const maxOutside = 10000

// cluster tells the destinations inside the cluster from the others. Listing them is costly and an audit lasts for
// days, so it does that only on demand.
type cluster struct {
	list         func() []netip.AddrPort
	listBoundary func() mesh.BoundaryAddresses

	listed      time.Time
	boundary    mesh.BoundaryAddresses
	now, before mesh.ClusterAddresses   // a pod can call an endpoint that has just been removed
	outside     map[netip.AddrPort]bool // the destinations that a list from after their call has lacked
}

func newCluster(c watch.Config) cluster {
	return cluster{list: c.ClusterAddresses, listBoundary: c.BoundaryAddresses, outside: map[netip.AddrPort]bool{}}
}

func (c *cluster) has(to netip.AddrPort) bool { return c.now.Has(to) || c.before.Has(to) }

// isInside reports whether policies do not apply to a destination.
func (c *cluster) isInside(e *mesh.Egress, to netip.AddrPort) bool {
	return e.IsInside(to, c.has(to), c.boundary)
}

// expire makes the next refresh list the addresses, which depend on the policies.
func (c *cluster) expire() { c.listed = time.Time{} }

// refresh prepares isInside for a destination that a pod has called at a time.
func (c *cluster) refresh(to netip.AddrPort, at time.Time) {
	known := c.has(to) || c.outside[to]
	if at.Sub(c.listed) > clusterAge || !known && at.After(c.listed) {
		c.listed = time.Now()
		c.boundary = c.listBoundary()
		c.before = c.now
		c.now = mesh.NewClusterAddresses(c.list())
	}
	if len(c.outside) == maxOutside {
		clear(c.outside)
	}
	if !c.has(to) {
		c.outside[to] = true
	}
}
