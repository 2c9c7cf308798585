package check

import (
	"crypto/x509"
	"slices"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	endpointsv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
)

// fact is the result of a query. A list that has both a value and an error is incomplete. A nil
// pointer without an error means that the object does not exist.
type fact[T any] struct {
	value T
	err   error
}

func factOf[T any](value T, err error) fact[T] { return fact[T]{value, err} }

// facts holds the inputs of all checks.
type facts struct {
	settings
	now       time.Time
	pre       bool // the settings are those of a planned release
	installed bool // the release namespace has a controller

	version    string
	crds       fact[map[string]*apiextensionsv1.CustomResourceDefinition] // by name
	releases   fact[[]settings]                                           // all releases in the cluster; gathered unless installed
	namespaces fact[[]corev1.Namespace]
	classes    fact[[]gatewayv1.GatewayClass]
	missing    fact[[]permission] // permissions that the release, or before installation the user, lacks

	controllers []*pod
	clients     fact[[]*pod] // proxies, agents and registrars
	draining    []*pod       // terminating agents that still run; clients omits them
	deployments fact[[]appsv1.Deployment]
	proxySets   fact[[]appsv1.DaemonSet] // read only if the shared proxies have no Deployment
	agentSets   fact[[]appsv1.DaemonSet]
	events      []corev1.Event // warnings, newest first; they only add detail to findings

	ca      fact[*authority]
	bundles map[string]fact[*corev1.ConfigMap] // by namespace
	denials fact[*corev1.ConfigMap]

	services     map[string]fact[*service] // the chart's Services, by name
	balancers    fact[[]corev1.Service]
	certificates fact[map[string]*x509.Certificate] // the Gateways' certificates, by Secret namespace/name
	admission    admission
	managedPods  fact[[]managedPod]
	registries   []fact[registry] // the answers of the running registrars with the etcd backend

	networkPolicies fact[[]networkingv1.NetworkPolicy] // listed only in managed namespaces

	nodes     fact[[]corev1.Node]
	loads     fact[map[string]nodeLoad] // by node; gathered only if the agents' DaemonSet surges
	network   network
	leftovers fact[[]leftover]
}

// authority is the public part of the CA Secret.
type authority struct {
	chain   []*x509.Certificate // the issuer first, the root last
	invalid error
}

// service is a Service and its endpoints.
type service struct {
	corev1.Service
	slices fact[[]endpointsv1.EndpointSlice]
}

// admission holds the facts about the webhook.
type admission struct {
	configuration fact[*admissionv1.ValidatingWebhookConfiguration]
	certificate   fact[*x509.Certificate] // nil unless Helm created it
	answered      fact[bool]              // the webhook answered a dry-run request
}

// managedPod is a scheduled pod that belongs in the mesh.
type managedPod struct {
	name, node string
	namespace  string
	labels     map[string]string
	start      podStart
	failure    string // the reason of a Meshed condition that is not true
}

// leftover is an object whose name the chart needs.
type leftover struct {
	kind string
	metav1.ObjectMeta
}

// Values of the label app.kubernetes.io/component.
const (
	componentLabel     = "app.kubernetes.io/component"
	controllerRole     = "controller"
	sharedProxyRole    = "shared-proxy"
	dedicatedProxyRole = "dedicated-proxy"
	agentRole          = "agent"
	registrarRole      = "registrar"
)

// pod is a pod of the release that is neither terminating nor finished.
type pod struct {
	corev1.Pod
	ready, running bool

	health fact[*readiness] // nil without an error if the pod was not queried
	seen   *fleet.Proxy     // the controllers' view of a client; nil if they have none
	view   *controllerView  // the answers of a controller replica; nil if it gave none
}

// readiness is the response of /readyz. Controllers and registrars report only checks.
type readiness struct {
	State  string        `json:"state"`
	Reason string        `json:"reason"`
	Checks []fleet.Check `json:"checks"`

	MeshCertificates *health.MeshCertificates `json:"meshCertificates"`
}

// controllerView holds the inspection pages of one controller replica.
type controllerView struct {
	proxies  []fleet.Proxy
	identity inspect.Identity
	replicas []fleet.Replica  // empty for older versions
	rotation *rotation.Status // nil for older versions
}

func (p *pod) role() string { return p.Labels[componentLabel] }

func (p *pod) String() string { return "Pod " + p.Namespace + "/" + p.Name }

func (p *pod) connected() bool { return p.seen != nil && p.seen.Connected }

// checks returns the pod's own checks: as it answered, or else as it reported them to the controller.
func (p *pod) checks() []fleet.Check {
	switch {
	case p.health.value != nil:
		return p.health.value.Checks
	case p.connected():
		return p.seen.Status.Checks
	}
	return nil
}

// failedChecks returns the failed checks that affect the pod's state. Telemetry and rate limits are left to "aetherctl status".
func (p *pod) failedChecks() []fleet.Check {
	return slice.Filter(p.checks(), func(c fleet.Check) bool {
		return c.State == fleet.CheckFailed && c.Name != fleet.CheckTelemetry && c.Name != fleet.CheckCaptureSets && c.Name != fleet.CheckRateLimitStore
	})
}

// reports returns the first error of the pod that contains one of the texts, or "".
func (p *pod) reports(texts ...string) string {
	for _, c := range p.failedChecks() {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(c.Reason, text) }) {
			return c.Reason
		}
	}
	return ""
}

// clientsOf returns the client pods that have one of the roles.
func (f *facts) clientsOf(roles ...string) []*pod {
	return slice.Filter(f.clients.value, func(p *pod) bool { return slices.Contains(roles, p.role()) })
}

// event returns the newest warning about an object that has one of the reasons, or "".
func (f *facts) event(object metav1.Object, reasons ...string) string {
	for _, e := range f.events {
		if e.InvolvedObject.UID == object.GetUID() && slices.Contains(reasons, e.Reason) {
			return e.Reason + ": " + e.Message
		}
	}
	return ""
}
