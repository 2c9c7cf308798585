package cluster

import (
	"cmp"
	"fmt"
	"net/netip"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Mesh holds what clusters need to reach enrolled pods.
type Mesh struct {
	TrustDomain string // the trust domain in the SPIFFE IDs of pods
	SharedProxy string // the SPIFFE ID of the shared proxies
	// Managed reports whether the pods of a namespace belong in the mesh.
	Managed func(c *incremental.Node, namespace string) bool
	// WithoutPods means that an endpoint does not wait for its pod, because none will arrive.
	WithoutPods bool
}

// ForProxy returns the cluster for dedicated proxies. It differs from c.Cluster if it opens TCP streams to
// enrolled pods, because the proxy then announces its identity for their AccessPolicies (ADR 0053). The
// function identity is called only in that case.
func (c Cluster) ForProxy(identity func() string) *resource.Resource {
	if c.meshStream == nil {
		return c.Cluster
	}
	m := *c.meshStream
	m.Caller = identity()
	r, err := m.Resource()
	if err != nil { // not expected: only the caller differs from the valid c.Cluster
		return c.Cluster
	}
	return r
}

// relay moves the PROXY header of a cluster that may use the mesh's TLS to a second cluster, and returns that or nil.
// A managed namespace always has both, so that the first pod to enroll does not replace them.
func (t *Clusters) relay(c *incremental.Node, k key.Service, m *envoy.Cluster) *resource.Resource {
	if m.Protocol != envoy.TCP || m.Tuning.ProxyVersion == 0 || m.TLS != nil || t.mesh == nil {
		return nil
	}
	if len(m.Peers.Identities()) == 0 && !t.mesh.Managed(c, k.Service.Namespace) {
		return nil
	}
	relay, _ := m.Relay() // The name is valid, and without the relay no connection reaches the backend.
	m.Name += envoy.RelayedSuffix
	m.Tuning.ProxyVersion = 0
	return relay
}

// identify returns the function that finds the identities of a Service's endpoints, or nil without the
// mesh. An endpoint whose pod is unknown waits for it only if that pod could be enrolled. certificate means
// that the cluster presents a Gateway's client certificate, which is an identity too.
func (t *Clusters) identify(c *incremental.Node, namespace string, port backend.Port, certificate bool) backend.Identify {
	if t.mesh == nil {
		return nil
	}
	usesMesh := !port.Encrypted()
	return func(ref *corev1.ObjectReference, ip netip.Addr) (string, error) {
		pod, known := t.pods.Match(c, namespace, ref, ip)
		if certificate { // a false targetRef must not hide the pod
			if err := t.checkGrant(c, namespace, t.pods.Owner(c, ip)); err != nil {
				return "", err
			}
		}
		switch {
		case !usesMesh:
		case !known && !t.mesh.WithoutPods && t.mesh.Managed(c, cmp.Or(ref.Namespace, namespace)):
			return "", backend.ErrUnmatched
		case pod.Identity != "":
			return pod.Identity, t.checkGrant(c, namespace, pod)
		}
		return pod.Identity, nil
	}
}

// checkGrant returns an error if the clients of a namespace's EndpointSlices must not present an identity to a pod.
func (t *Clusters) checkGrant(c *incremental.Node, namespace string, pod podindex.Pod) error {
	if t.pods.Granted(c, namespace, pod) {
		return nil
	}
	return fmt.Errorf("a pod of namespace %s, where no ReferenceGrant allows references to it from EndpointSlices in namespace %s", pod.Namespace, namespace)
}

// MissingInMesh explains the endpoints that the registrar's record of a Service port lacks. It ignores those
// that only wait for their pods. The mesh must be enabled.
func (t *Clusters) MissingInMesh(c *incremental.Node, service key.Name, port backend.Port) backend.Missing {
	found := backend.Endpoints{Guard: t.guard, Identify: func(ref *corev1.ObjectReference, ip netip.Addr) (string, error) {
		if pod, _ := t.pods.Match(c, service.Namespace, ref, ip); pod.Identity != "" {
			return pod.Identity, t.checkGrant(c, service.Namespace, pod)
		}
		return "", nil
	}}
	for _, s := range t.slices.Each(c, service) {
		found.Add(s, port.Name)
	}
	return found.Missing(service, port)
}

// bypassMesh clears the identities of the addresses of a port with its own TLS, which are reached
// without the mesh. It returns a problem if such an endpoint is strict.
func (t *Clusters) bypassMesh(c *incremental.Node, k key.Service, port backend.Port, addresses []envoy.Address) condition.Problem {
	if !port.Encrypted() {
		return condition.Problem{}
	}
	cause := "BackendTLSPolicy " + port.Policy.String()
	if port.Unverified {
		cause = "the backendTLS of a TrafficPolicy"
	}
	if port.FromSecret {
		cause = "the TLS that an Ingress asks for"
	}
	var problem condition.Problem
	for i := range addresses {
		a := &addresses[i]
		if a.Identity == "" {
			continue
		}
		a.Identity = ""
		if problem.IsZero() && t.strict(c, k.Service.Namespace) {
			problem = condition.Problemf(backend.ReasonStrictMTLS, "Service %s port %d: its pods accept only the mesh's mutual TLS, but %s bypasses the mesh, so requests to them fail; remove the policy, or label namespace %s %s=%s",
				k.Service, k.Port, cause, k.Service.Namespace, mesh.MTLSLabel, mesh.MTLSPermissive).About(k.Service.Object(object.Service))
		}
	}
	return problem
}

func (t *Clusters) strict(c *incremental.Node, namespace string) bool {
	return t.mesh.Managed(c, namespace) && mesh.IsStrict(t.entries.NamespaceLabels(c, namespace))
}
