package agent

import (
	"cmp"

	"aether.io/aether/internal/envoy/bootstrap"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/agent/budget"
	"aether.io/aether/internal/proxy/pressure"
)

const (
	// socketPercent is the part of Envoy's file descriptors that the pods may use. The rest absorbs the growth
	// between two checks, because Envoy crashes if it cannot open a socket.
	socketPercent = 85
	// shareFactor gives a namespace alone four fifths of the memory that Envoy has to spare.
	shareFactor = 4
	// grantDivisor gives the part of Envoy's heap that the grants of one namespace may use.
	grantDivisor = 4
	// preloadDivisor gives the part of Envoy's memory limit for clusters that no pod has called yet.
	preloadDivisor = 16
	// defaultMemory replaces the memory limit of an Envoy that has none in that calculation.
	defaultMemory = 1 << 30
)

func (a *agent) envoyLimits() bootstrap.Limits {
	return bootstrap.Config{MemoryLimit: a.c.MemoryLimit, MaxConnections: a.c.MaxConnections}.Limits()
}

func (a *agent) preloadBudget() int64 {
	return int64(cmp.Or(a.c.MemoryLimit, defaultMemory) / preloadDivisor)
}

// maxGrants returns how many grants the pods of one namespace may have on the node, or 0 for any number.
func (a *agent) maxGrants() int {
	return int(a.envoyLimits().Heap / grantDivisor / envoymesh.GrantSize)
}

func (a *agent) setupBudget() error {
	files, err := pressure.OpenFiles()
	if err != nil {
		return err
	}
	l := a.envoyLimits()
	a.budget, err = budget.New(budget.Config{
		Limits: pressure.Limits{
			Memory: l.Memory, Heap: l.Heap, Connections: l.Connections, Sockets: files * socketPercent / 100, ShareFactor: shareFactor,
		},
		Pods: a.reconciler.Served, Heap: a.Admin.Heap, Warn: a.warnings.Warn, Log: a.c.Log, Registerer: a.c.Metrics,
		Socket: bootstrap.ShedSocket(a.c.AdminSocket), Yield: a.Linger.Yield,
	})
	return err
}
