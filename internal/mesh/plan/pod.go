package plan

import (
	"fmt"
	"net/netip"

	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/mesh"
)

// Pod is a pod sandbox on this node that Envoy serves.
type Pod struct {
	Sandbox   string // the sandbox ID, which names the pod's listeners
	Netns     string // path of the network namespace, as Envoy sees it
	Namespace string
	Name      string
	Identity  string     // SPIFFE ID
	IP        netip.Addr // the IPv4 address, or the IPv6 address of a pod that has no other
	SecondIP  netip.Addr // the IPv6 address of a dual-stack pod; otherwise invalid
	// Leaving removes the outbound HTTP listener, so that Envoy closes its connections between requests.
	// The other listeners stay.
	Leaving bool
	Recheck bool              // Envoy reports the pod's open requests
	Strict  bool              // the pod refuses plaintext
	Access  *mesh.Access      // the calls that the pod accepts; nil accepts all
	Egress  *envoymesh.Egress // the outside destinations of the pod; nil omits the listeners for them
}

// podKey identifies a local pod in the endpoints of a Service.
type podKey struct{ namespace, name string }

// SetPod adds or replaces a sandbox. Set the pod's SVID and the roots first: without them, Envoy
// delays the inbound listener.
func (p *Planner) SetPod(pod Pod) error {
	if old, ok := p.pods[pod.Sandbox]; ok && old == pod {
		return nil
	}
	if err := p.model(pod).Validate(); err != nil {
		return fmt.Errorf("pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	p.pods[pod.Sandbox] = pod
	p.dirty[unitOf(podUnit, pod.Sandbox)], p.dirty[unit{kind: nodeUnit}] = true, true
	return nil
}

// RemovePod removes a sandbox and its listeners, if it is known.
func (p *Planner) RemovePod(sandbox string) {
	if _, ok := p.pods[sandbox]; ok {
		delete(p.pods, sandbox)
		p.dirty[unitOf(podUnit, sandbox)], p.dirty[unit{kind: nodeUnit}] = true, true
	}
}

// SetSVID adds or replaces the PEM certificate chain and private key of an identity. If they are
// invalid, the previous ones stay.
func (p *Planner) SetSVID(identity string, chain, key []byte) error {
	secrets, err := envoymesh.SVID{Identity: identity, Chain: chain, Key: key}.Resources()
	if err != nil {
		return err
	}
	p.svids[identity], p.dirty[unit{kind: nodeUnit}] = secrets, true
	return nil
}

// RemoveSVID removes the secrets of an identity, if it has any.
func (p *Planner) RemoveSVID(identity string) {
	delete(p.svids, identity)
	p.dirty[unit{kind: nodeUnit}] = true
}

// SetRoots replaces the PEM CA certificates that verify peers. If they are invalid, the previous ones stay.
func (p *Planner) SetRoots(pem []byte) error {
	roots, err := envoymesh.Roots(pem)
	if err != nil {
		return err
	}
	p.roots, p.dirty[unit{kind: nodeUnit}] = roots, true
	return nil
}

func (p *Planner) model(pod Pod) envoymesh.Pod {
	return envoymesh.Pod{
		Sandbox: pod.Sandbox, Netns: pod.Netns, Namespace: pod.Namespace, Name: pod.Name,
		Identity: pod.Identity, IP: pod.IP, SecondIP: pod.SecondIP, Leaving: pod.Leaving, Strict: pod.Strict, Access: pod.Access, Egress: pod.Egress,
		HTTPPorts: p.declared.httpPorts(podKey{pod.Namespace, pod.Name}),
		AccessLog: p.config.AccessLog, Collector: p.config.Collector, ClientAge: p.config.ClientAge, Slot: p.config.Slot,
		Buffers: p.config.Buffers, Recheck: pod.Recheck,
	}
}

// count adds n to a reference count, and reports whether the key appeared or disappeared.
func count[K comparable](counts map[K]int, k K, n int) bool {
	old := counts[k]
	if counts[k] += n; old+n == 0 {
		delete(counts, k)
	}
	return old == 0 || old+n == 0
}
