package mesh

import (
	"errors"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	prioritiesv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/retry/priority/previous_priorities/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	meshv1 "aether.io/aether/api/mesh/v1"
)

const (
	// overprovisioning keeps all calls in a priority while at least 1% of its endpoints are not ejected.
	// With Envoy's default of 140, calls would leave the cluster when 29% are ejected.
	overprovisioning = 10_000 // percent

	// triesPerPriority is the number of attempts after which a request moves to the next priority. A pod
	// stops before its endpoint is removed, and its node's Envoy still answers, so it is not ejected.
	triesPerPriority = 2
)

func checkRemoteEndpoint(e *meshv1.Endpoint) error {
	if e.GetIdentity() == "" {
		return errors.New("has no identity")
	}
	return checkEndpoint(e)
}

// remoteEndpoints returns the endpoints in other clusters, in any state. internalTrafficPolicy Local
// excludes them.
func (s ServicePort) remoteEndpoints() []*meshv1.Endpoint {
	if s.isNodeLocal() {
		return nil
	}
	return s.Port.GetRemoteEndpoints()
}

func (s ServicePort) readyRemoteEndpoints() (ready []*meshv1.Endpoint) {
	for _, e := range s.remoteEndpoints() {
		if s.canDial(e) && e.GetReady() {
			ready = append(ready, e)
		}
	}
	return ready
}

// withRemote adds the endpoints of all other clusters to an assignment, as its last priority.
func (s ServicePort) withRemote(m *endpointv3.ClusterLoadAssignment) *endpointv3.ClusterLoadAssignment {
	ready := s.readyRemoteEndpoints()
	if len(ready) == 0 {
		return m
	}
	remote := &endpointv3.LocalityLbEndpoints{Locality: &corev3.Locality{}, Priority: 1}
	for _, local := range m.GetEndpoints() {
		remote.Priority = max(remote.GetPriority(), local.GetPriority()+1)
	}
	for _, e := range ready {
		remote.LbEndpoints = append(remote.LbEndpoints, s.lbEndpoint(e))
	}
	m.Endpoints = append(m.Endpoints, remote)
	m.Policy = &endpointv3.ClusterLoadAssignment_Policy{OverprovisioningFactor: wrapperspb.UInt32(overprovisioning)}
	return m
}

// retryPriority lets the retries of a request reach other clusters. It returns nil if there are none.
func (s ServicePort) retryPriority(b *builder) *routev3.RetryPolicy_RetryPriority {
	if len(s.remoteEndpoints()) == 0 {
		return nil
	}
	return &routev3.RetryPolicy_RetryPriority{
		Name: "envoy.retry_priorities.previous_priorities",
		ConfigType: &routev3.RetryPolicy_RetryPriority_TypedConfig{
			TypedConfig: b.Pack(&prioritiesv3.PreviousPrioritiesConfig{UpdateFrequency: triesPerPriority}),
		},
	}
}
