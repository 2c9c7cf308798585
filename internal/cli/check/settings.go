package check

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/controller/ownership"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
)

// Names that the chart fixes.
const (
	controllerDeployment = "aether-controller"
	discoveryService     = "coxswain-controller-discovery"
	registrarService     = "aether-registrar"

	// DefaultGatewayClass is the default of the Helm value gatewayClass.name.
	DefaultGatewayClass = "coxswain"
	// ControllerName is the spec.controllerName of the GatewayClasses that Aether manages.
	ControllerName = "config.aether.io/gateway-controller"
)

// settings holds the Helm values of a release.
type settings struct {
	excludedRuntimeClasses []string // their pods stay outside the mesh

	namespace, release string
	account            string // the controller's ServiceAccount
	class              string
	watched            []string // sorted, with the release namespace; nil means all namespaces
	trustDomain        string
	spireTrustDomain   string // empty unless the mesh uses SPIRE
	caSecretName       string
	externalCA         bool
	svidTTL            time.Duration

	mesh, dedicated bool
	seeds           bool // the controller creates the default MeshConfig
	legacy          bool // the chart predates CA rotation, and needs fewer permissions
	detachesAgents  bool // the controller detaches draining agent pods
	firstMesh       bool // the mesh is that of 0.2.0, which needs fewer permissions
	withoutIngress  bool // the chart is known or assumed to be older than 0.3.0, and reads neither Ingresses nor EgressPolicies

	webhook        bool
	patchesWebhook bool   // the controller maintains the webhook's caBundle
	webhookSecret  string // empty unless Helm creates the certificate
}

// settingsOf reads the settings from a controller's pod spec, which has at least one container.
func settingsOf(namespace string, pod *corev1.PodSpec) settings {
	c := &pod.Containers[max(0, slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == controllerDeployment }))]
	flag := func(name string) string { return remote.FlagValue(c, name) }
	env := func(name string) string {
		if n := slices.IndexFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == "COXSWAIN_DISCOVERY_"+name }); n >= 0 {
			return c.Env[n].Value
		}
		return ""
	}
	s := settings{
		namespace: namespace, release: cmp.Or(flag("--release-name"), "aether"), account: cmp.Or(pod.ServiceAccountName, "default"),
		class:                  cmp.Or(flag("--gateway-class"), DefaultGatewayClass),
		watched:                withRelease(namespace, strings.FieldsFunc(flag("--watch-namespaces"), func(r rune) bool { return r == ',' })),
		trustDomain:            cmp.Or(flag("--discovery-trust-domain"), env("TRUST_DOMAIN"), "cluster.local"),
		caSecretName:           cmp.Or(flag("--discovery-ca-secret"), env("CA_SECRET"), cakube.DefaultSecret),
		externalCA:             cmp.Or(flag("--discovery-ca-mode"), env("CA_MODE")) == "external",
		excludedRuntimeClasses: strings.FieldsFunc(flag("--mesh-excluded-runtime-classes"), func(r rune) bool { return r == ',' }),
		mesh:                   flag("--mesh-enabled") == "true", dedicated: flag("--dedicated-gateways") != "false",
		seeds: flag("--seed-mesh-config") == "true", legacy: env("CA_BUNDLE_REFRESH") == "",
		spireTrustDomain: flag("--spire-trust-domain"),
		webhook:          flag("--webhook-bind-address") != "", patchesWebhook: flag("--webhook-configuration") != "",
	}
	s.detachesAgents = flag("--detach-draining-agents") == "true"
	s.firstMesh = s.mesh && flag("--mesh-memory") == "" // later charts always pass it
	// The controller does not start with an invalid duration, which controller-pods reports.
	s.svidTTL, _ = time.ParseDuration(cmp.Or(flag("--discovery-svid-ttl"), env("SVID_TTL"), "24h"))
	for _, v := range pod.Volumes {
		if v.Name == "webhook-certificate" && v.Secret != nil {
			s.webhookSecret = v.Secret.SecretName
		}
	}
	return s
}

// plannedSettings returns the chart's defaults with the values of a plan.
func plannedSettings(namespace string, p Plan) settings {
	return settings{
		namespace: namespace, release: "aether", account: svid.ControllerAccount, class: cmp.Or(p.GatewayClass, DefaultGatewayClass),
		watched: withRelease(namespace, p.WatchNamespaces), caSecretName: cakube.DefaultSecret,
		mesh: p.Mesh, detachesAgents: p.Mesh, dedicated: true, webhook: true,
	}
}

func withRelease(namespace string, watched []string) []string {
	if len(watched) == 0 {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(append([]string{namespace}, watched...))))
}

func (s settings) claim() ownership.Watches {
	return ownership.Watches{Class: s.class, Namespaces: s.watched}
}

func (s settings) webhookService() string       { return s.release + "-controller-webhook" }
func (s settings) webhookConfiguration() string { return s.webhookService() + "." + s.namespace }

// qualified names an object of the release namespace.
func (s settings) qualified(kind, name string) string { return kind + " " + s.namespace + "/" + name }

// reapply is the fix for an object of the chart that was edited or deleted.
func (s settings) reapply() string {
	return "apply the chart again (helm upgrade " + s.release + " CHART --namespace " + s.namespace + " --reuse-values)"
}
