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

// podClusterWait is how long a connection waits for the cluster of a pod. It outlasts a restart of the agent.
const podClusterWait = 30 * time.Second

// preloadKey is the metadata namespace that marks a preloaded cluster. No name or address contains a space.
const preloadKey = "aether preload"

// IsPodCluster reports whether a cluster is that of a pod IP, and not that of a Service in a namespace
// named "pod". Unless it is preloaded, Envoy gets it only after requesting it by name (ADR 0058).
func IsPodCluster(cluster string) bool {
	ip, ok := strings.CutPrefix(cluster, podPrefix)
	if !ok {
		return false
	}
	_, err := netip.ParseAddr(ip)
	return err == nil
}

// IsPreloaded reports whether Envoy gets the cluster of a pod without requesting it. It does not decode the
// cluster, because the xDS server asks for every pod of the mesh.
func IsPreloaded(cluster *resource.Resource) bool {
	return bytes.Contains(cluster.Payload, []byte(preloadKey))
}

func markPreloaded(c *clusterv3.Cluster) {
	c.Metadata = &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{preloadKey: {}}}
}

// onDemand makes a TCP proxy request a cluster that Envoy does not have.
func onDemand() *tcpv3.TcpProxy_OnDemand {
	return &tcpv3.TcpProxy_OnDemand{OdcdsConfig: wire.ADS(podClusterWait), Timeout: durationpb.New(podClusterWait)}
}
