package cluster

import (
	"cmp"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// SharesAll reports whether a Gateway uses only shared clusters, whatever its backends are.
func (t *Clusters) SharesAll(c *incremental.Node, gw key.Name) bool {
	return t.settings.Get(c, gw) == t.defaults && !t.credentials.Identity(c, gw).Configured()
}

// ResponseHeadersKiB returns a Gateway's limit for the headers of a response.
func (t *Clusters) ResponseHeadersKiB(c *incremental.Node, gw key.Name) uint32 {
	return uint32(t.settings.Get(c, gw).HTTP1.ResponseHeaders)
}

// RequestBuffer returns the size of the largest request body that a Gateway buffers, in bytes.
func (t *Clusters) RequestBuffer(c *incremental.Node, gw key.Name) uint64 {
	return t.settings.Get(c, gw).RequestBuffer
}

// Select returns the cluster through which a Gateway reaches a Service port. The Gateway gets its
// own cluster only if the shared one would connect differently.
func (t *Clusters) Select(c *incremental.Node, k key.Service, gw key.Name, use backend.Use) (key.Service, condition.Problem) {
	port := t.backend.Get(c, k.Base())
	if why := cmp.Or(port.Invalid, port.CheckExternal(k, gw, t.settings.Get(c, gw).ExternalNames, use)); !why.IsZero() {
		return k, why
	}
	switch {
	case k.Traffic == key.Datagrams: // no settings apply
		return k, condition.Problem{}
	case k.Traffic == key.Decrypted && port.Policy == key.Name{}:
		k.Traffic = key.Stream
	}
	k.HTTP2, k.RouteRetry = use.Protocol == envoy.HTTP2 && port.Protocol != envoy.HTTP2, use.RouteRetry
	k.Lookup = use.Fetch && !port.External.IsZero()
	if p := protocol(k, port); t.settings.Get(c, gw).Pool(p) != t.defaults.Pool(p) {
		k.Gateway = gw
	}
	if id := t.credentials.Identity(c, gw); port.Policy != (key.Name{}) && id.Configured() {
		k.Gateway = gw
		if !id.Usable() {
			return k, condition.Problemf(id.Problem.Reason, "Gateway %s: %s", gw, id.Problem.Message)
		}
	}
	return t.AllowPause(c, k, gw, use.Pause), condition.Problem{}
}

// ordinaryPause is the default idle timeout of an Ingress. Routes with that timeout obey even a shorter keepalive time.
const ordinaryPause = time.Minute

// AllowPause returns a cluster whose backends may stop reading for the given time. HTTP/2 keeps its limit: flow
// control can pause a single stream, and a connection to a lost node would keep taking requests.
func (t *Clusters) AllowPause(c *incremental.Node, k key.Service, gw key.Name, pause time.Duration) key.Service {
	if pause <= ordinaryPause && k.Suffix == "" || protocol(k, t.backend.Get(c, k.Base())) != envoy.HTTP1 {
		return k
	}
	keepalive := t.settings.Get(c, gw).HTTP1.Keepalive
	options := k.Suffix.Options()
	limited := k.Policy != object.Key{} && t.tuning(c, k.Policies()).Breaker != envoy.CircuitBreaker{} // a second cluster would double the limits
	options.LongPauses = !limited && keepalive.IdleSeconds != 0 && pause > max(ordinaryPause, keepalive.Total())
	k.Suffix = options.Suffix()
	return k
}

// protocol returns the protocol of a cluster.
func protocol(k key.Service, port backend.Port) envoy.Protocol {
	if k.HTTP2 {
		return envoy.HTTP2
	}
	if k.Suffix.Options().HTTP1 {
		return envoy.HTTP1
	}
	return port.Protocol
}
