package translate

import (
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// shipSecret publishes a certificate in a scope where a listener or cluster uses it.
func (u *Units) shipSecret(c *incremental.Cell, k key.Placed[key.Name]) none {
	u.put(c, k.Scope, u.credentials.Secret(c, k.Of).Resource)
	return none{}
}

// shipCluster publishes a cluster in a scope where a route uses it, and requests its TLS secrets.
func (u *Units) shipCluster(c *incremental.Cell, k key.Placed[key.Service]) none {
	of := u.clusters.Get(c, k.Of)
	u.put(c, k.Scope, of.Cluster, of.Endpoints)
	if of.Policy != (key.Name{}) {
		u.trusts.Put(c, key.Placed[key.Name]{Scope: k.Scope, Of: of.Policy}, k.Of.Cluster(), none{})
	}
	if of.Certificate != (key.Name{}) {
		u.secrets.Put(c, key.Placed[key.Name]{Scope: k.Scope, Of: of.Certificate}, "cluster "+k.Of.Cluster(), none{})
	}
	return none{}
}

// shipTrust publishes a policy's CA bundle in a scope where a cluster uses it.
func (u *Units) shipTrust(c *incremental.Cell, k key.Placed[key.Name]) none {
	u.put(c, k.Scope, u.backendTLS.Get(c, k.Of).Trust)
	return none{}
}
