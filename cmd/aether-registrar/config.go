package main

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/internal/mesh/registrar"
	"aether.io/aether/internal/mesh/registrar/etcd"
	"aether.io/aether/internal/mesh/registrar/kube"
)

// newBackend builds the backend from validated flags and the files they name.
func (f *flags) newBackend(log *slog.Logger, metrics prometheus.Registerer) (registrar.Backend, error) {
	c := f.kube
	c.Namespaces, c.Join.TrustDomain, c.Log, c.Registerer = f.watched(), cmp.Or(f.spireTrustDomain, f.trustDomain), log, metrics
	var err error
	if f.kubeconfig == "" {
		if c.Client, err = rest.InClusterConfig(); err != nil {
			return nil, fmt.Errorf("--kubeconfig is required outside a pod: %w", err)
		}
	} else if c.Client, err = clientcmd.BuildConfigFromFlags("", f.kubeconfig); err != nil {
		return nil, fmt.Errorf("--kubeconfig: %w", err)
	}
	if f.backend == kubernetesBackend {
		return kube.New(c)
	}
	shared := f.etcd
	shared.Local, shared.Namespace, shared.PodName = c, f.releaseNamespace, f.config.PodName
	if _, err := shared.TLS.Load(); err != nil {
		return nil, err
	}
	return etcd.New(shared)
}

// collectorCAs reads --otlp-ca-file. It is called for each handshake, so the file can change.
func (f *flags) collectorCAs() (*x509.CertPool, error) {
	text, err := os.ReadFile(f.otlp.CASource)
	if err != nil {
		return nil, fmt.Errorf("--otlp-ca-file: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("--otlp-ca-file %s contains no valid PEM certificate", f.otlp.CASource)
	}
	return pool, nil
}
