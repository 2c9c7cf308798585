package controller

import (
	"cmp"
	"crypto/x509"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/controller/status/exporthealth"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/certs"
)

// Instrumentation scope names. They appear in exported spans, so they must not change when a
// package moves.
const (
	pipelineTracer  = "aether.io/aether/internal/pipeline"
	discoveryTracer = "aether.io/aether/internal/discovery"
)

// collector returns the OpenTelemetry collector that proxies export to.
func (c *controller) collector() routing.Collector {
	otlp := c.cfg.OTLP
	host, port := otlp.Target()
	if host == "" {
		return routing.Collector{}
	}
	out := routing.Collector{Host: host, Port: port, TLS: otlp.TLS, ServerName: otlp.ServerName, CAConfigMap: otlp.CASource}
	if out.TLS {
		out.ServerName = cmp.Or(out.ServerName, host)
		out.TrustFile = c.cfg.SystemCAFile
	}
	return out
}

// collectorCAKey names the ConfigMap that holds the collector's CA certificates.
func (c *controller) collectorCAKey() object.Key {
	return object.Key{Kind: object.ConfigMap, Namespace: c.cfg.ReleaseNamespace, Name: c.cfg.OTLP.CASource}
}

// collectorRoots returns the collector's CA certificates from the same ConfigMap that proxies use.
// The source watches it, so a change takes effect at the next handshake.
func (c *controller) collectorRoots() (*x509.CertPool, error) {
	k := c.collectorCAKey()
	configMap, _ := c.pipeline.Object(k).(*corev1.ConfigMap)
	b := certs.BundleFromConfigMap(configMap)
	if b.CACerts == nil {
		return nil, fmt.Errorf("ConfigMap %s/%s %s", k.Namespace, k.Name, b.Problem)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(b.CACerts) {
		return nil, fmt.Errorf("ConfigMap %s/%s contains no valid PEM certificate", k.Namespace, k.Name)
	}
	return pool, nil
}

// setupExportHealth creates the engine that reports, in MeshConfig statuses, whether telemetry
// from proxies reaches the collector.
func (c *controller) setupExportHealth() (err error) {
	otlp := c.cfg.OTLP
	to := exporthealth.Collector{Address: otlp.Endpoint, Metrics: otlp.Enabled && otlp.Endpoint != "" && otlp.CASource == ""}
	if otlp.CASource != "" {
		to.CA = c.collectorCAKey()
	}
	c.exportHealth, err = exporthealth.New(exporthealth.Config{
		Collector: to, ReleaseNamespace: c.cfg.ReleaseNamespace, Proxies: c.cache,
		OnResult: func(t exporthealth.Result) {
			c.statuses.Add(t.Key, status.Addition{UID: t.UID, Generation: t.Generation, Condition: t.Condition, Absent: t.Absent, Minor: true})
		},
		OnDelete:  func(k object.Key) { c.statuses.Withdraw(k, configv1.MeshConfigTelemetryDelivered) },
		OnProblem: func(message string) { c.problems.SetCollector(to.Address, message) },
		Log:       c.cfg.Log, Registerer: c.cfg.Metrics,
	})
	return err
}
