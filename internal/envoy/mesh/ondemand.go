package mesh

import (
	"bytes"
	"net/netip"
	"strings"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

// clusterWait is how long a connection waits for its cluster. It outlasts a restart of the agent.
const clusterWait = 30 * time.Second

// The metadata namespaces that mark the exceptions. No name or address contains a space.
const (
	preloadKey  = "aether preload"   // on the cluster of a pod
	onDemandKey = "aether on demand" // on the TCP cluster of a Service
)

// IsRequestable reports whether Envoy may request a cluster by name (ADR 0058). It parses the address after
// the prefix, because a Service in a namespace named "pod" or "tcp" has an HTTP cluster with the same prefix.
func IsRequestable(cluster string) bool {
	if address, ok := strings.CutPrefix(cluster, tcpPrefix); ok {
		_, err := netip.ParseAddrPort(address)
		return err == nil
	}
	ip, ok := strings.CutPrefix(cluster, podPrefix)
	if !ok {
		return false
	}
	_, err := netip.ParseAddr(ip)
	return err == nil
}

// IsPreloaded reports whether Envoy gets a requestable cluster without requesting it. It does not decode the
// cluster, because the xDS server asks for every pod of the mesh.
func IsPreloaded(cluster *resource.Resource) bool {
	if strings.HasPrefix(cluster.Name.Name, tcpPrefix) {
		return !bytes.Contains(cluster.Payload, []byte(onDemandKey))
	}
	return bytes.Contains(cluster.Payload, []byte(preloadKey))
}

func markPreloaded(c *clusterv3.Cluster) {
	c.Metadata = &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{preloadKey: {}}}
}

// onDemand makes a TCP proxy request a cluster that Envoy does not have.
func onDemand() *tcpv3.TcpProxy_OnDemand {
	return &tcpv3.TcpProxy_OnDemand{OdcdsConfig: wire.ADS(clusterWait), Timeout: durationpb.New(clusterWait)}
}
