// Package proxy wires together the components that run next to one Envoy:
//
//	controller ══ identity (SVID) ══► client ──updates──► xds ──► Envoy
//	                                  client ◄─ACK/NACK── xds ◄── Envoy
//	                                  client ◄──checks─── exporthealth ──► Envoy admin API
//	                                  client ◄──checks─── liveness ──────► Envoy workers
//	                                  client ◄──checks─── limitstore ────► Valkey or Redis
//	                                                      drain ─────────► Envoy admin API
//	                                                      authservice ◄──► Envoy workers
//	                                                      waf ◄──────────► Envoy workers
//	                                                      shed ──────────► Envoy workers
//	                                                      linger ◄───────► Envoy workers
//
// Package core supplies the components that the mesh agent also uses. This package does not start Envoy,
// read flags or environment variables, or use the Kubernetes API.
package proxy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/authservice"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/limitstore"
	"aether.io/aether/internal/proxy/localsecret"
	"aether.io/aether/internal/proxy/shed"
	"aether.io/aether/internal/proxy/waf"
)

// proxy holds the components of a running proxy.
type proxy struct {
	*core.Core
	c       Config
	secrets *localsecret.Applier
	spire   *spireHealth // nil with the built-in CA
	limits  *limitstore.Store
	checks  joinedChecks
	stream  *client.Client
	drain   *drain.Drain
}

// Run writes Envoy's bootstrap file and runs the proxy until ctx is done or a component fails. It
// returns nil after a clean shutdown. Envoy keeps serving its current configuration afterwards.
func Run(ctx context.Context, c Config) error {
	shared, err := core.New(c.Config)
	if err != nil {
		return err
	}
	defer shared.Close()
	p := &proxy{Core: shared, c: c}
	limits, err := p.setupLimits()
	if err != nil {
		return err
	}
	secrets := p.setupSecrets()
	if err := p.WriteBootstrap(); err != nil {
		return err
	}
	firewall, err := waf.New(waf.Config{Log: c.Log, Registerer: c.Metrics})
	if err != nil {
		return err
	}
	err = p.setupStream(firewallLoader{Applier: p.secrets, firewall: firewall})
	if err != nil {
		return err
	}
	if p.drain, err = drain.New(drain.Config{
		Envoy: p.DrainingEnvoy(), Absent: envoyadmin.ErrAbsent, Frozen: p.Liveness.Frozen, Reset: p.ResetConnections,
		Timing: c.Drain, Log: c.Log, Registerer: c.Metrics,
		OnChange: func(s drain.State) {
			p.Journal.Add(time.Now(), journal.State, "drain: "+s.Phase.String(), s)
		},
	}); err != nil {
		return err
	}
	servers, err := p.servers()
	if err != nil {
		return err
	}
	auth, err := authservice.New(authservice.Config{
		Socket: bootstrap.AuthSocket(c.XDSSocket), CallSocket: bootstrap.CallSocket(c.AdminSocket), Secret: p.XDS.Secret, Firewall: firewall,
		ForwardProxy: c.ForwardProxy, SharedLimits: p.limits, Log: c.Log, Registerer: c.Metrics,
	})
	if err != nil {
		return err
	}
	own := []run.Part{{Name: "discovery stream", Run: p.stream.Run}, {Name: "drain", Run: p.drain.Run}, {Name: "auth service", Run: auth.Run}}
	shedding, err := p.setupShedding()
	if err != nil {
		return err
	}
	return run.All(ctx, c.Log, core.Grace, slices.Concat(p.Parts(), limits, secrets, own, shedding, servers)...)
}

// setupShedding returns the component that keeps Envoy within its memory limit, if it has one.
func (p *proxy) setupShedding() ([]run.Part, error) {
	c := p.c
	if c.MemoryLimit == 0 {
		return nil, nil
	}
	shedder, err := shed.New(shed.Config{
		Limits: bootstrap.Config{MemoryLimit: c.MemoryLimit}.Limits(), Socket: bootstrap.ShedSocket(c.AdminSocket),
		Heap: p.Admin.Heap, SetRuntime: p.Admin.SetRuntime, Yield: p.Linger.Yield, Log: c.Log, Registerer: c.Metrics,
	})
	if err != nil {
		return nil, err
	}
	return []run.Part{{Name: "load shedding", Run: shedder.Run}}, nil
}

// setupSecrets creates the components that give Envoy its certificates for the mesh, and returns them.
func (p *proxy) setupSecrets() []run.Part {
	c := p.c
	if c.SPIRETrustDomain.IsZero() {
		p.secrets = localsecret.New(p.XDS, localsecret.BuiltIn{Source: p.Identity}, c.Log)
		return []run.Part{{Name: "local secrets", Run: p.secrets.Run}}
	}
	source := localsecret.NewSPIRE(localsecret.SPIREConfig{Socket: c.SPIRESocket, TrustDomain: c.SPIRETrustDomain, Identity: p.Identity, Log: c.Log})
	p.secrets = localsecret.New(p.XDS, source, c.Log)
	p.spire = &spireHealth{source: source, secrets: p.secrets, others: p.checks, changed: run.NewSignal()}
	return []run.Part{{Name: "local secrets", Run: p.secrets.Run}, {Name: "SPIRE", Run: source.Run}, {Name: "SPIRE health", Run: p.spire.Run}}
}

func (p *proxy) setupStream(applier client.Applier) error {
	started, live := time.Now(), false
	c := p.Stream(p.c.Scope, applier)
	c.Liveness, c.ExtraChecks = p.Liveness, p.checks
	if p.spire != nil {
		c.ExtraChecks = p.spire
	}
	c.OnState = func(s health.State) {
		p.Journal.Add(time.Now(), journal.State, fmt.Sprintf("proxy %s %s", s.State, s.Reason), s)
	}
	c.OnLive = func(v string) { // always called from the same goroutine
		if !live {
			live = true
			p.Journal.Add(time.Now(), journal.EnvoyConnected, "Envoy is up: "+p.XDS.Observed().EnvoyVersion, nil)
			p.Journal.Add(time.Now(), journal.SnapshotLive, fmt.Sprintf("first snapshot is live in Envoy, %s after the proxy's start", time.Since(started).Round(time.Millisecond)), v)
		}
	}
	var err error
	p.stream, err = client.New(c)
	return err
}
