package mesh

import (
	"net/netip"
	"strings"
	"time"

	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/wire"
)

// podClusterWait is how long a connection waits for the cluster of a pod. It outlasts a restart of the agent.
const podClusterWait = 30 * time.Second

// IsOnDemand reports whether Envoy gets a cluster only after requesting it by name (ADR 0058). That
// applies to the clusters of pods, but not to those of Services in a namespace named "pod".
func IsOnDemand(cluster string) bool {
	ip, ok := strings.CutPrefix(cluster, podPrefix)
	if !ok {
		return false
	}
	_, err := netip.ParseAddr(ip)
	return err == nil
}

// onDemand makes a TCP proxy request a cluster that Envoy does not have.
func onDemand() *tcpv3.TcpProxy_OnDemand {
	return &tcpv3.TcpProxy_OnDemand{OdcdsConfig: wire.ADS(podClusterWait), Timeout: durationpb.New(podClusterWait)}
}
