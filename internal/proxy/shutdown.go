package proxy

import (
	"context"

	"aether.io/aether/internal/proxy/envoyadmin"
)

// drainingEnvoy is the Envoy of a proxy whose pod terminates. It implements drain.Envoy.
type drainingEnvoy struct {
	*envoyadmin.Client
	p *proxy
}

// Connections also counts the closed connections whose last bytes are still in the kernel, because those
// end with the pod's network. Each call extends the drain that the lingering close expects.
func (e drainingEnvoy) Connections(ctx context.Context) (int, error) {
	e.p.Linger.ExpectDrain()
	open, err := e.Client.Connections(ctx)
	if err != nil || open > 0 {
		return open, err
	}
	return envoyadmin.Undelivered(e.p.XDS.Observed().BoundPorts)
}
