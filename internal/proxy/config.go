package proxy

import (
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/internal/proxy/drain"
)

// Config configures a proxy. Fields are required unless their comment says otherwise.
type Config struct {
	core.Config
	Scope       scope.Scope // the configuration to subscribe to
	Drain       drain.Timing
	SPIRESocket string // SPIRE's Workload API, as unix:///path; required with SPIRETrustDomain
	DrainSocket string // Unix socket for drain requests; optional

	ForwardProxy provider.ForwardProxy // for the calls of AuthPolicies; optional
}
