package routepolicy

import (
	"fmt"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// Env gives [Kind.Compile] access to the objects that a policy references. The policy is compiled
// again when one of them changes. An Env is valid only during the call.
type Env struct {
	config Config
	node   *incremental.Node
	group  string
	at     usage
	out    *compiled
	inline *Inline // nil for a policy that is an object
}

// Options returns the settings of an inline policy that its kind has no fields for.
func (e Env) Options() Options {
	if e.inline == nil {
		return Options{}
	}
	return e.inline.Options
}

// Inline reports whether a route carries the policy itself.
func (e Env) Inline() bool { return e.inline != nil }

// Gateway returns the Gateway for which the policy is compiled.
func (e Env) Gateway() key.Name { return e.at.Gateway }

// Name returns a resource name that no other object generates: <kind>/<namespace>/<name>/<suffix>.
func (e Env) Name(suffix string) string {
	k := e.at.Policy
	return strings.Join([]string{strings.ToLower(string(k.Kind)), k.Namespace, k.Name, suffix}, "/")
}

// Rejection returns the reason why the newest version of the policy failed validation, or "". If it is
// set, an earlier version is being compiled.
func (e Env) Rejection() string { return e.config.Entries.Rejection(e.node, e.at.Policy) }

// Secret returns a Secret in the policy's namespace. The kind's Descriptor.Credentials must list it.
func (e Env) Secret(name string) (*corev1.Secret, bool) {
	return store.Get[*corev1.Secret](e.config.Entries, e.node, e.local(object.Secret, name))
}

// ConfigMap returns a ConfigMap in the policy's namespace. The kind's Descriptor.Credentials must list it.
func (e Env) ConfigMap(name string) (*corev1.ConfigMap, bool) {
	return store.Get[*corev1.ConfigMap](e.config.Entries, e.node, e.local(object.ConfigMap, name))
}

// RejectionOf returns the reason why the newest version of a Secret or ConfigMap was rejected, or "". If it is
// set, Secret and ConfigMap return the last good version, if there is one.
func (e Env) RejectionOf(kind object.Kind, name string) string {
	return e.config.Entries.Rejection(e.node, e.local(kind, name))
}

func (e Env) local(kind object.Kind, name string) object.Key {
	if namespace := e.Options().SecretNamespace; namespace != "" && kind == object.Secret {
		return object.Key{Kind: kind, Namespace: namespace, Name: name}
	}
	return object.Key{Kind: kind, Namespace: e.at.Policy.Namespace, Name: name}
}

// Backend resolves a reference to a Service port like the backendRef of a route, and returns the name of
// a cluster that uses at least the given HTTP version. The proxies that run the policy receive the cluster.
func (e Env) Backend(ref gatewayv1.BackendObjectReference, least envoy.Protocol) (string, condition.Problem) {
	service, problem := e.resolve(ref, backend.Use{Protocol: least})
	return service.Cluster(), problem
}

// Authority returns the host and port for the calls to an [Env.Backend].
func (e Env) Authority(ref gatewayv1.BackendObjectReference) string {
	service := key.Resolve(e.at.Policy.Namespace, ref.Namespace, ref.Name)
	return fmt.Sprintf("%s.%s:%d", service.Name, service.Namespace, ptr.Deref(ref.Port, 0))
}

// Endpoint is like [Env.Backend] for a Service from which proxies request only the given URL. That Service
// may be of type ExternalName.
func (e Env) Endpoint(ref gatewayv1.BackendObjectReference, u *url.URL) (string, condition.Problem) {
	service, problem := e.resolve(ref, backend.Use{Fetch: true})
	if problem.IsZero() {
		problem = e.config.Clusters.CheckURL(e.node, service, u)
	}
	return service.Cluster(), problem
}

// ExternalHost returns a problem unless the Gateway's proxies may connect to a host without a Service.
func (e Env) ExternalHost(host string) condition.Problem {
	fix := cluster.SetBackendRef
	if e.Inline() {
		fix = cluster.UseDNSName
	}
	return e.config.Clusters.CheckHost(e.node, e.at.Gateway, host, fix)
}

// ExternalNames reports whether the Gateway allows hosts outside the cluster.
func (e Env) ExternalNames() bool { return e.config.Clusters.ExternalNames(e.node, e.at.Gateway) }

// RequestBuffer returns the size of the largest request body that the Gateway buffers, in bytes.
func (e Env) RequestBuffer() uint64 { return e.config.Clusters.RequestBuffer(e.node, e.at.Gateway) }

func (e Env) resolve(ref gatewayv1.BackendObjectReference, use backend.Use) (key.Service, condition.Problem) {
	from := cluster.Referrer{Group: e.group, Key: e.at.Policy}
	open := from.Namespace
	if e.inline != nil { // the adapter has decided which Services the route may use
		open = key.Resolve(open, ref.Namespace, ref.Name).Namespace
	}
	service, problem := e.config.Clusters.Reference(e.node, from, &ref, open)
	if problem.IsZero() {
		e.out.Referenced = append(e.out.Referenced, service)
		service, problem = e.config.Clusters.Select(e.node, service, e.at.Gateway, use)
	}
	if problem.IsZero() {
		e.out.Backends = append(e.out.Backends, service)
	}
	return service, problem
}
