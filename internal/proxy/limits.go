package proxy

import (
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/limitstore"
)

// setupLimits creates the components that share rate limits and report on that, and returns them.
func (p *proxy) setupLimits() (parts []run.Part, err error) {
	p.limits, err = limitstore.New(limitstore.Config{Settings: p.limitSettings, Log: p.c.Log, Registerer: p.c.Metrics})
	if err != nil {
		return nil, err
	}
	p.checks = joinedChecks{first: p.ExportHealth, second: p.limits, changed: run.NewSignal()}
	return []run.Part{{Name: "rate limit store", Run: p.limits.Run}, {Name: "checks", Run: p.checks.Run}}, nil
}

func (p *proxy) limitSettings() *resource.Resource {
	// Secret alone would also return settings that the last update has removed.
	if !p.XDS.Holds(resource.Name{TypeURL: envoy.SecretType, Name: traffic.LimitStoreName}) {
		return nil
	}
	return p.XDS.Secret(traffic.LimitStoreName)
}
