package plan

import (
	"maps"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/observe"
)

// Beyond these limits, further namespaces share the entry [observe.AnyNamespace].
const (
	maxVacated  = 8192 // pairs of node and namespace
	maxDeparted = 1024 // namespaces
)

// departures remembers the removed nodes that ran enrolled pods, because their audit records are lost (ADR 0092).
type departures struct {
	// vacated holds when a pod last ended, by node and namespace. A node is usually empty long before its removal.
	vacated map[string]map[string]time.Time
	pairs   int                          // in vacated
	latest  map[string]observe.Departure // by namespace
}

func newDepartures() departures {
	return departures{vacated: map[string]map[string]time.Time{}, latest: map[string]observe.Departure{}}
}

// Departures returns the value of [observe.Audit.Departures].
func (p *Planner) Departures() map[string]observe.Departure { return maps.Clone(p.departures.latest) }

// vacate precedes the removal or replacement of a Peer.
func (p *Planner) vacate(ip string) {
	peer := decodeValid[meshv1.Peer](p.received[Registry][peerType][ip])
	node := peer.GetNode()
	if node == "" || node == p.config.Node {
		return
	}
	p.departures.removePod(node, peer.GetNamespace(), time.Now())
	if p.nodes[node] == nil { // the node was deleted before its pods
		p.departures.removeNode(node)
	}
}

func (d *departures) removePod(node, namespace string, now time.Time) {
	if d.vacated[node] == nil {
		d.vacated[node] = map[string]time.Time{}
	}
	ended := d.vacated[node]
	if ended[namespace].IsZero() && d.pairs >= maxVacated {
		namespace = observe.AnyNamespace
	}
	if ended[namespace].IsZero() {
		d.pairs++
	}
	ended[namespace] = now
}

func (d *departures) removeNode(node string) {
	for namespace, ended := range d.vacated[node] {
		if d.latest[namespace].Node == "" && len(d.latest) >= maxDeparted {
			namespace = observe.AnyNamespace
		}
		if ended.After(d.latest[namespace].Until) {
			d.latest[namespace] = observe.Departure{Node: node, Until: ended}
		}
	}
	d.pairs -= len(d.vacated[node])
	delete(d.vacated, node)
}
