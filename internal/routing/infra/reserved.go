package infra

import (
	"slices"
	"strings"
)

// systemPriority is the prefix of the priority classes that Kubernetes reserves.
const systemPriority = "system-"

// Reasons for dropping a setting.
const (
	whyOurs     = "the name is reserved for Aether"
	whyCluster  = "the prefix is reserved for Kubernetes"
	whyInjected = "it can inject containers, volumes, networks, devices or identities into the pod"
	whyHash     = "Kubernetes uses it to identify the pods of a workload revision"
	whyVariable = "it can change the code that the proxy runs, or the peers that it contacts or trusts"
)

// safe lists the allowed keys under Kubernetes domains. They affect only eviction and scale-down.
var safe = []string{
	"cluster-autoscaler.kubernetes.io/safe-to-evict",
	"controller.kubernetes.io/pod-deletion-cost",
	"descheduler.alpha.kubernetes.io/evict",
}

// injectors lists domains whose labels and annotations make admission webhooks or runtimes modify a
// pod. The list cannot be complete, because each cluster chooses its own webhooks.
var injectors = []string{
	"cncf.io", "cilium.io", "projectcalico.org", "ovn.org", "noderesource.dev", "nri.io", "nvidia.com", "intel.com",
	"istio.io", "linkerd.io", "kuma.io", "dapr.io", "openservicemesh.io", "opentelemetry.io", "datadoghq.com", "dynatrace.com",
	"hashicorp.com", "azure.workload.identity", "amazonaws.com", "google.com", "gke.io", "bank-vaults.io", "akeyless.io",
}

// CheckLabel returns the reason why a pod label is not allowed, or "".
func CheckLabel(name string) string { return reserved(name) }

// CheckAnnotation returns the reason why a pod annotation is not allowed, or "".
func CheckAnnotation(name string) string { return reserved(name) }

func reserved(name string) string {
	prefix, _, has := strings.Cut(name, "/")
	prefix = strings.ToLower(prefix)
	switch {
	case name == "pod-template-hash" || name == "controller-revision-hash":
		return whyHash
	case slices.Contains(safe, name):
		return ""
	case strings.HasPrefix(name, "io.kubernetes.") || strings.HasPrefix(name, "io.containerd.") || strings.HasPrefix(name, "io.katacontainers."): // container runtime keys have no domain prefix
		return whyInjected
	case !has:
		return ""
	case within(prefix, "aether.io"):
		return whyOurs
	case within(prefix, "kubernetes.io") || within(prefix, "k8s.io"):
		return whyCluster
	}
	if slices.ContainsFunc(injectors, func(domain string) bool { return within(prefix, domain) }) {
		return whyInjected
	}
	return ""
}

// within reports whether name is domain or one of its subdomains.
func within(name, domain string) bool { return name == domain || strings.HasSuffix(name, "."+domain) }

// Environment variables that users may not set: those of Aether, Envoy and Kubernetes, and those read
// by loaders, allocators, the Go runtime, resolvers, gRPC and TLS libraries.
var (
	ourVariables      = []string{"AETHER_", "COXSWAIN_", "ENVOY_", "KUBERNETES_", "NODE_", "OTEL_", "POD_"}
	reservedVariables = []string{"LD_", "GLIBC_", "MALLOC_", "TCMALLOC_", "GRPC_", "SSL_", "OPENSSL_", "GODEBUG", "GOTRACEBACK", "GOCOVERDIR", "HEAPPROFILE", "CPUPROFILE", "SSLKEYLOGFILE", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY", "RES_OPTIONS", "LOCALDOMAIN", "HOSTALIASES", "RESOLV_HOST_CONF"}
	exactVariables    = []string{"PATH", "HOME", "SHELL", "IFS", "TMPDIR", "ENV", "BASH_ENV", "HOSTNAME"}
)

// CheckEnvVar returns the reason why an environment variable is not allowed, or "". It ignores case,
// because programs also read some of them in lower case.
func CheckEnvVar(name string) string {
	name = strings.ToUpper(name)
	begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	switch {
	case slices.ContainsFunc(ourVariables, begins):
		return whyOurs
	case slices.ContainsFunc(reservedVariables, begins), slices.Contains(exactVariables, name):
		return whyVariable
	}
	return ""
}
