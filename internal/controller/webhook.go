package controller

import (
	"fmt"

	"aether.io/aether/internal/controller/webhook"
	"aether.io/aether/internal/controller/webhook/spire"
	"aether.io/aether/internal/process/healthz"
)

// setupWebhook creates the MeshConfig admission webhook, if enabled. Unless its certificate comes
// from files, the leader also maintains the caBundle that API servers verify it with.
func (c *controller) setupWebhook() error {
	if c.cfg.Cluster == nil || c.cfg.Cluster.Webhook.Address == "" {
		return nil
	}
	cfg := c.cfg.Cluster.Webhook
	certificates, roots, err := c.webhookCertificates(cfg)
	if err != nil {
		return err
	}
	config := webhook.Config{
		Address: cfg.Address, Certificates: certificates, System: c.cfg.system(),
		ReleaseNamespace: c.cfg.ReleaseNamespace, Release: c.release.Get,
		Wrap: c.cfg.Telemetry.HTTP("admission review"), Log: c.cfg.Log, Registerer: c.cfg.Metrics,
	}
	if roots != nil {
		bundle, err := webhook.NewBundle(webhook.BundleConfig{
			Client: c.cfg.Cluster.Client, Configuration: cfg.Configuration, Roots: roots, Restored: c.platform.restored,
			Log: c.cfg.Log, Registerer: c.cfg.Metrics,
		})
		if err != nil {
			return err
		}
		config.Trusts, config.TrustsSince = bundle.Trusts, bundle.Since
		if cfg.SPIRESocket == "" {
			c.platform.webhookPending = bundle.Pending
		}
		c.platform.add("webhook configuration", bundle.Run)
		c.platform.addLeader("webhook caBundle", bundle.Lead)
	}
	s, err := webhook.New(config)
	if err != nil {
		return err
	}
	c.platform.add("webhook", s.Run)
	c.platform.readiness = append(c.platform.readiness, healthz.Part{Name: "webhook listener", Check: s.CheckListening})
	return nil
}

// webhookCertificates selects the certificate source: SPIRE, files or the discovery CA. The roots
// are nil for files, because whoever provides the files also sets the caBundle.
func (c *controller) webhookCertificates(cfg WebhookConfig) (webhook.Certificates, webhook.Roots, error) {
	switch {
	case cfg.SPIRESocket != "":
		svids, err := spire.New(spire.Config{Socket: cfg.SPIRESocket, ServerName: cfg.ServerName, Log: c.cfg.Log})
		if err != nil {
			return nil, nil, fmt.Errorf("--spire-workload-socket: %w", err)
		}
		c.platform.add("webhook certificate", svids.Run)
		return svids, svids, nil
	case cfg.CertificateDir != "":
		files, err := webhook.NewFiles(cfg.CertificateDir)
		if err != nil {
			return nil, nil, err
		}
		c.platform.add("webhook certificate", files.Run)
		return files, nil, nil
	}
	issued := c.ca.DNSCertificate(cfg.ServerName)
	return issued, issued, nil
}
