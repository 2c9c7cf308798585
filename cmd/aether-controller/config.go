package main

import (
	"cmp"
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/internal/controller"
	"aether.io/aether/internal/controller/provision/workload"
)

// config builds the controller's configuration from validated flags and the files they name.
func (f *flags) config() (cfg controller.Config, err error) {
	cfg = f.common
	if cfg.Hostname, err = os.Hostname(); err != nil {
		return cfg, fmt.Errorf("read hostname: %w", err)
	}
	if f.standalone.Directory != "" {
		cfg.Standalone = &f.standalone
		return cfg, nil
	}
	cfg.Hostname = cmp.Or(os.Getenv("POD_NAME"), cfg.Hostname) // other replicas know this one by its pod name
	cfg.Cluster = &f.cluster
	cfg.Cluster.Namespaces = f.watched()
	cfg.Cluster.ExternalCA = f.caMode == caExternal
	cfg.Cluster.SharedOnly = !f.dedicated
	if !f.metricsEnabled {
		cfg.Cluster.MetricsAddress = ""
	}
	if cfg.Cluster.Client, err = clientConfig(f.kubeconfig); err != nil {
		return cfg, err
	}
	if f.proxyTemplate != "" {
		cfg.Cluster.ProxyTemplate, err = readTemplate(f.proxyTemplate)
	}
	return cfg, err
}

// clientConfig loads a kubeconfig file, or the in-cluster configuration if path is empty.
func clientConfig(path string) (*rest.Config, error) {
	if path == "" {
		config, err := rest.InClusterConfig()
		if err != nil {
			return nil, fmt.Errorf("--kubeconfig is required outside a pod: %w", err)
		}
		return config, nil
	}
	config, err := clientcmd.BuildConfigFromFlags("", path)
	if err != nil {
		return nil, fmt.Errorf("--kubeconfig: %w", err)
	}
	return config, nil
}

func readTemplate(path string) (*workload.Template, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("--proxy-template: %w", err)
	}
	template, err := workload.ParseTemplate(text)
	if err != nil {
		return nil, fmt.Errorf("--proxy-template %s: %w", path, err)
	}
	return template, nil
}
