package mesh_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/test/framework/must"
)

const identity = "spiffe://example.org/ns/shop/sa/cart"

// build returns the HTTP cluster of a Service port and its endpoints, as the node "here" sees them.
func build(t *testing.T, local bool, endpoints ...*meshv1.Endpoint) (*clusterv3.Cluster, *endpointv3.ClusterLoadAssignment) {
	t.Helper()
	list, err := mesh.ServicePort{
		Service: &meshv1.Service{Namespace: "shop", Name: "cart", NodeLocal: local}, Port: &meshv1.Port{Port: 80, Endpoints: endpoints}, Node: "here", Zone: "east",
	}.HTTPCluster()
	must.NoError(t, err)
	cluster, assignment := &clusterv3.Cluster{}, &endpointv3.ClusterLoadAssignment{}
	must.NoError(t, proto.Unmarshal(list[0].Payload, assignment))
	must.NoError(t, proto.Unmarshal(list[1].Payload, cluster))
	return cluster, assignment
}

func TestEndpointSelection(t *testing.T) {
	type endpoints = []*meshv1.Endpoint
	var (
		remote   = &meshv1.Endpoint{Ip: "10.0.0.1", Ready: true, Serving: true, Node: "there"}
		local    = &meshv1.Endpoint{Ip: "10.0.0.2", Ready: true, Serving: true, Node: "here"}
		draining = &meshv1.Endpoint{Ip: "10.0.0.3", Serving: true, Terminating: true, Node: "here"}
		stopped  = &meshv1.Endpoint{Ip: "10.0.0.4", Terminating: true, Node: "here"}
		starting = &meshv1.Endpoint{Ip: "10.0.0.5", Node: "here"}
		ipv6     = &meshv1.Endpoint{Ip: "fd00::1", Ready: true}

		east    = &meshv1.Endpoint{Ip: "10.0.1.1", Ready: true, ForZones: []string{"north", "east"}}
		west    = &meshv1.Endpoint{Ip: "10.0.1.2", Ready: true, ForZones: []string{"west"}, Node: "here"}
		forHere = &meshv1.Endpoint{Ip: "10.0.1.3", Ready: true, ForZones: []string{"east"}, ForNodes: []string{"here"}, Node: "here"}
		forNear = &meshv1.Endpoint{Ip: "10.0.1.4", Ready: true, ForZones: []string{"east"}, ForNodes: []string{"near"}}
		forFar  = &meshv1.Endpoint{Ip: "10.0.1.5", Ready: true, ForZones: []string{"west"}, ForNodes: []string{"far"}}
		leaving = &meshv1.Endpoint{Ip: "10.0.1.6", Serving: true, Terminating: true, ForZones: []string{"east"}}
	)
	for name, test := range map[string]struct {
		local     bool
		all, want endpoints
	}{
		"ready endpoints come first":        {all: endpoints{remote, local, draining, starting}, want: endpoints{remote, local}},
		"terminating ones are a fallback":   {all: endpoints{draining, stopped, starting}, want: endpoints{draining}},
		"none serves":                       {all: endpoints{stopped, starting}},
		"local policy":                      {local: true, all: endpoints{remote, local}, want: endpoints{local}},
		"local policy has its own fallback": {local: true, all: endpoints{remote, draining}, want: endpoints{draining}},
		"local policy never leaves a node":  {local: true, all: endpoints{remote}},
		"local addresses":                   {all: endpoints{{Ip: "127.0.0.1", Ready: true}, {Ip: "::1", Ready: true}, {Ip: "fe80::1", Ready: true}}},
		"each family has its own fallback":  {all: endpoints{draining, ipv6}, want: endpoints{draining, ipv6}},

		"zone hints":                         {all: endpoints{east, west, starting}, want: endpoints{east}},
		"no hint for the zone":               {all: endpoints{west, forFar, leaving}, want: endpoints{west, forFar}},
		"a ready endpoint without hints":     {all: endpoints{east, west, remote}, want: endpoints{east, west, remote}},
		"node hints":                         {all: endpoints{forHere, forNear, forFar}, want: endpoints{forHere}},
		"no hint for the node":               {all: endpoints{forNear, forFar}, want: endpoints{forNear}},
		"incomplete node hints":              {all: endpoints{forHere, east, west}, want: endpoints{forHere, east}},
		"terminating endpoints ignore hints": {all: endpoints{draining, leaving}, want: endpoints{draining, leaving}},
		"local policy ignores hints":         {local: true, all: endpoints{east, west, forHere}, want: endpoints{west, forHere}},
	} {
		_, assignment := build(t, test.local, test.all...)
		var got, want []string
		for _, group := range assignment.GetEndpoints() {
			for _, e := range group.GetLbEndpoints() {
				got = append(got, e.GetEndpoint().GetAddress().GetSocketAddress().GetAddress())
			}
		}
		for _, e := range test.want {
			want = append(want, e.GetIp())
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestAClusterAcceptsExactlyItsEndpointsIdentities(t *testing.T) {
	accepted := func(identities ...string) (names []string) {
		var endpoints []*meshv1.Endpoint
		for _, id := range identities {
			endpoints = append(endpoints, &meshv1.Endpoint{Ip: "10.0.0.1", Identity: id})
		}
		cluster, _ := build(t, false, endpoints...)
		var context tlsv3.UpstreamTlsContext
		must.NoError(t, cluster.GetTransportSocket().GetTypedConfig().UnmarshalTo(&context))
		for _, m := range context.GetCommonTlsContext().GetCombinedValidationContext().GetDefaultValidationContext().GetMatchTypedSubjectAltNames() {
			names = append(names, m.GetMatcher().GetExact())
		}
		return names
	}
	if got := accepted(identity+"2", "", identity, identity); !slices.Equal(got, []string{identity, identity + "2"}) {
		t.Errorf("accepts %q", got)
	}
	// Envoy accepts every certificate of the CA if the list is empty.
	if got := accepted(""); len(got) != 1 || got[0] == "" || strings.HasPrefix(got[0], "spiffe:") {
		t.Errorf("without enrolled endpoints, the cluster accepts %q", got)
	}
}

// Envoy applies a default to each timeout that is not explicitly zero.
func TestListenersHaveNoIdleTimeouts(t *testing.T) {
	list, err := mesh.Pod{
		Sandbox: "s", Netns: "/run/netns/a", Namespace: "shop", Name: "cart", Identity: identity, IP: netip.MustParseAddr("10.0.0.1"),
	}.Resources()
	must.NoError(t, err)
	var timeouts []*durationpb.Duration
	for _, r := range list {
		if r.TypeURL != envoy.ListenerType {
			continue
		}
		var l listenerv3.Listener
		must.NoError(t, proto.Unmarshal(r.Payload, &l))
		for _, chain := range l.GetFilterChains() {
			proxy, err := chain.GetFilters()[len(chain.GetFilters())-1].GetTypedConfig().UnmarshalNew()
			must.NoError(t, err)
			switch m := proxy.(type) {
			case *tcpv3.TcpProxy:
				timeouts = append(timeouts, m.GetIdleTimeout())
			case *hcmv3.HttpConnectionManager:
				timeouts = append(timeouts, m.GetStreamIdleTimeout(), m.GetCommonHttpProtocolOptions().GetIdleTimeout())
			}
		}
	}
	if len(timeouts) != 13 || slices.ContainsFunc(timeouts, func(d *durationpb.Duration) bool { return d == nil || d.AsDuration() != 0 }) {
		t.Errorf("timeouts: %v", timeouts)
	}
}
