package proxy

import (
	"bytes"
	"context"
	"slices"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/waf"
	"aether.io/aether/internal/proxy/xds/kind"
)

// firewallLoader is a client.Applier that loads the firewall's rules before a configuration that needs them is
// applied or makes the proxy ready. On a busy node, that takes longer than a client waits.
type firewallLoader struct {
	client.Applier
	firewall *waf.Server
}

// Apply implements client.Applier.
func (l firewallLoader) Apply(ctx context.Context, u resource.Update) (resource.Outcome, error) {
	l.loadFor(u.Changed)
	return l.Applier.Apply(ctx, u)
}

// Held implements client.Applier. The client starts with this call, which covers a restored configuration.
func (l firewallLoader) Held() resource.Received {
	held := l.Applier.Held()
	l.loadFor(held.Resources)
	return held
}

func (l firewallLoader) loadFor(resources []*resource.Resource) {
	key := kind.Field(firewall.SettingsKey)
	needed := slices.ContainsFunc(resources, func(r *resource.Resource) bool { return bytes.Contains(r.Payload, key) })
	if needed {
		l.firewall.Load()
	}
}
