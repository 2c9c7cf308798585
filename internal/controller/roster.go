package controller

import (
	"context"
	"crypto/tls"

	"aether.io/aether/internal/controller/roster"
)

// setupRoster creates the roster. In standalone mode it lists only this controller.
func (c *controller) setupRoster() (err error) {
	serving := c.ca.ServerTLS(c.id)
	c.roster, err = roster.New(roster.Config{
		Name: c.cfg.Hostname, ID: c.id, CA: c.ca, Clients: c.cache, Quarantine: c.pipeline,
		Certificate: func() (*tls.Certificate, error) { return serving.GetCertificate(&tls.ClientHelloInfo{}) },
		OnChange:    c.statuses.ProxiesChanged, Log: c.cfg.Log, Registerer: c.cfg.Metrics,
	})
	return err
}

func (c *controller) runRoster(ctx context.Context) error {
	if err := c.awaitCA(ctx); err != nil {
		return err
	}
	return c.roster.Run(ctx)
}
