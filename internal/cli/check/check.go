// Package check implements "aetherctl check". It gathers facts about an installation from the API server
// and from its pods, and evaluates a fixed list of named checks against them.
//
// The files gather*.go do all I/O, and change nothing in the cluster. The checks are pure functions of
// the facts. docs/reference/installation-checks.md describes each check.
package check

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/client-go/rest"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/process/inspect"
)

// The names of the checks. They are part of the JSON output and never change.
const (
	kubernetesVersion  = "kubernetes-version"
	gatewayAPICRDs     = "gateway-api-crds"
	aetherCRDs         = "aether-crds"
	installation       = "installation"
	rbac               = "rbac"
	controllerPods     = "controller-pods"
	caSecret           = "ca-secret"
	controllerReplicas = "controller-replicas"
	trustBundle        = "trust-bundle"
	tokenAudience      = "token-audience"
	trustDomain        = "trust-domain"
	discoveryEndpoint  = "discovery-endpoint"
	wireVersion        = "wire-version"
	deniedIdentities   = "denied-identities"
	caRotation         = "ca-rotation"
	expiry             = "expiry"
	webhook            = "webhook"
	gatewayClass       = "gateway-class"
	loadBalancer       = "load-balancer"
	registrar          = "registrar"
	multiCluster       = "multi-cluster"
	cniPlugin          = "cni-plugin"
	spire              = "spire"
	agents             = "agents"
	upgradeCapacity    = "upgrade-capacity"
	networkPolicies    = "network-policies"
	proxies            = "proxies"

	installPermissions = "install-permissions"
	conflicts          = "conflicts"
	meshNodes          = "mesh-nodes"
	meshPlatform       = "mesh-platform"
	meshNetwork        = "mesh-network"
	podSecurity        = "pod-security"
)

// definition is a named check.
type definition struct {
	name     string
	evaluate func(*facts, *verdict)
}

// clusterChecks apply before and after installation.
func clusterChecks() []definition {
	return []definition{{kubernetesVersion, checkKubernetes}, {gatewayAPICRDs, checkGatewayAPI}, {aetherCRDs, checkAetherCRDs}}
}

// installedChecks lists causes before their effects, so that the first failure is the root cause.
func installedChecks() []definition {
	return append(clusterChecks(), []definition{
		{installation, checkInstallation},
		{rbac, installed(checkRBAC)},
		{controllerPods, installed(checkControllerPods)},
		{caSecret, installed(checkCASecret)},
		{controllerReplicas, installed(checkReplicas)},
		{trustBundle, installed(checkTrustBundle)},
		{tokenAudience, installed(checkAudience)},
		{trustDomain, installed(checkTrustDomain)},
		{discoveryEndpoint, installed(checkEndpoint)},
		{wireVersion, installed(checkWireVersion)},
		{deniedIdentities, installed(checkDenials)},
		{caRotation, installed(checkRotation)},
		{expiry, installed(checkExpiry)},
		{webhook, installed(checkWebhook)},
		{gatewayClass, installed(checkGatewayClass)},
		{loadBalancer, installed(checkLoadBalancers)},
		{registrar, installed(withMesh(checkRegistrar))},
		{multiCluster, installed(withMesh(checkClusters))},
		{cniPlugin, installed(withMesh(checkPlugin))},
		{spire, installed(withMesh(checkSPIRE))},
		{agents, installed(withMesh(checkAgents))},
		{upgradeCapacity, installed(withMesh(checkCapacity))},
		{networkPolicies, installed(withMesh(checkNetworkPolicies))},
		{proxies, installed(checkProxies)},
	}...)
}

func preChecks() []definition {
	return append(clusterChecks(), []definition{
		{installPermissions, checkInstaller},
		{conflicts, checkConflicts},
		{meshNodes, withMesh(checkNodes)},
		{meshPlatform, withMesh(checkPlatform)},
		{meshNetwork, withMesh(checkNetwork)},
		{podSecurity, withMesh(checkPodSecurity)},
	}...)
}

// installed skips a check if the release was not found.
func installed(evaluate func(*facts, *verdict)) func(*facts, *verdict) {
	return func(f *facts, v *verdict) {
		if !f.installed {
			v.fail("Aether is not installed").causedBy(installation)
			return
		}
		evaluate(f, v)
	}
}

// withMesh skips a check if the mesh is disabled.
func withMesh(evaluate func(*facts, *verdict)) func(*facts, *verdict) {
	return func(f *facts, v *verdict) {
		switch {
		case f.mesh:
			evaluate(f, v)
		case f.pre:
			v.notApplicable("pass --mesh to check the requirements of the mesh")
		default:
			v.notApplicable("the mesh is not enabled")
		}
	}
}

// DefaultTimeout is the default limit for gathering facts.
const DefaultTimeout = time.Minute

// Config configures a run.
type Config struct {
	Remote  remote.Config // required
	Plan    *Plan         // if set, the checks before installation run instead
	Timeout time.Duration // defaults to DefaultTimeout; checks whose facts arrive later are skipped

	// Cache is an optional client of the same cluster. The certificates that it has cached are not read again.
	Cache *remote.Installation

	Connect func(p remote.Pod, port uint16) *inspect.Client // defaults to port forwarding
	Now     func() time.Time                                // defaults to time.Now
}

// Plan holds the Helm values of a release that is not installed yet.
type Plan struct {
	GatewayClass    string
	WatchNamespaces []string
	Mesh            bool
}

// Run gathers the facts and evaluates the checks. It returns an error only if it cannot reach the API
// server or cannot read the release's settings.
func Run(ctx context.Context, c Config) (Report, error) {
	c.Remote.Client = rest.CopyConfig(c.Remote.Client)
	c.Remote.Client.QPS = -1 // parallelRequests limits the load
	c.Remote.Client.WarningHandler = rest.NoWarnings{}
	cluster, err := remote.New(c.Remote)
	if err != nil {
		return Report{}, err
	}
	if c.Connect == nil {
		c.Connect = cluster.PortClient
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	timeout := cmp.Or(c.Timeout, DefaultTimeout)
	limited, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %s; raise --timeout", timeout))
	defer cancel()
	g := &gatherer{
		cluster: cluster, cache: cmp.Or(c.Cache, cluster), connect: c.Connect,
		facts: &facts{settings: settings{namespace: cluster.Namespace()}},
	}
	gather, checks := g.gatherInstalled, installedChecks()
	if c.Plan != nil {
		g.settings, g.pre = plannedSettings(g.namespace, *c.Plan), true
		gather, checks = g.gatherPre, preChecks()
	}
	if g.version, err = cluster.ServerVersion(limited); err != nil {
		return Report{}, orTimeout(limited, err)
	}
	if err := cmp.Or(gather(limited), ctx.Err()); err != nil {
		return Report{}, err
	}
	g.now = c.Now()
	return evaluate(g.facts, checks), nil
}
