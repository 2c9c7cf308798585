package cache

import (
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
)

// The controller does not watch Nodes, so the scope of a node exists only while it has resources of its
// own or a listed agent.

func (a *scopeState) isNode() bool {
	_, node := a.scope.NodeName()
	return node
}

// pruneNode removes a scope if it is an unused Node scope. The caller must hold mu.
func (c *Cache) pruneNode(a *scopeState) {
	own := a.Len()
	if c.shared != nil {
		own--
	}
	if a.isNode() && own == 0 && len(a.proxies) == 0 {
		delete(c.scopes, a.scope)
	}
}

// withNodeStream adds the lag and rejections of an agent's Node stream to its entry in the Mesh scope.
// The two streams may be connected to different replicas. The caller must hold mu.
func (c *Cache) withNodeStream(agent fleet.Proxy) fleet.Proxy {
	node, err := scope.Node(agent.Node)
	if err != nil || agent.Scope != scope.Mesh() || c.scopes[node] == nil {
		return agent
	}
	p := c.scopes[node].proxies[agent.ID]
	if p == nil || !p.connected() {
		return agent
	}
	stream := p.observed()
	agent.Refused = append(agent.Refused, stream.Refused...)
	if agent.Laggard == "" && stream.Laggard != "" {
		agent.Laggard, agent.LaggardFrom, agent.Current = stream.Laggard, stream.LaggardFrom, false
	}
	return agent
}
