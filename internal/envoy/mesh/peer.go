package mesh

import (
	"cmp"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

const podPrefix = "pod/" // followed by the pod's IP

// CheckPeer returns an error that names the first invalid field of a Peer record.
func CheckPeer(p *meshv1.Peer) error {
	_, err := trustDomain(p.GetIdentity())
	return cmp.Or(field("IP", p.GetIp(), check.IP(p.GetIp())), field("identity", p.GetIdentity(), err))
}

// PodCluster returns the cluster for connections to the IP of an enrolled pod. It accepts only that
// pod's identity. Without preload, Envoy gets it on demand. The record must have passed CheckPeer.
func PodCluster(p *meshv1.Peer, preload bool, receive wire.ReceiveBuffer) (*resource.Resource, error) {
	var b builder
	c := newCluster(&b, PodClusterName(p.GetIp()), clusterv3.Cluster_STATIC, receive)
	c.ConnectTimeout = durationpb.New(10 * time.Second) // no other endpoint could answer sooner after lost packets
	if mesh.IsIPv6(p.GetIp()) {
		allowIPv6(c)
	}
	if preload {
		markPreloaded(c)
	}
	c.AltStatName = "pods" // all share one set of metrics
	c.TransportSocket = clientTLS{peers: []string{p.GetIdentity()}, alpn: []string{mesh.ALPNTCP}}.transportSocket(&b)
	c.LoadAssignment = assignment(c.GetName(), lbEndpoint(&meshv1.Endpoint{
		Ip: p.GetIp(), PodNamespace: p.GetNamespace(), PodName: p.GetName(), Identity: p.GetIdentity(),
	}))
	b.add(c.GetName(), c)
	return b.only()
}
