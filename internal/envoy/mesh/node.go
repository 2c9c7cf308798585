package mesh

import (
	"slices"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/resource"
)

const (
	// prefetchCluster carries no traffic. It keeps Envoy subscribed to the node's client secrets, so
	// that a pod's first call to a cluster succeeds while the agent is down.
	prefetchCluster = "aether-identities"

	applicationTries = 3 // attempts per request; further attempts are left to the caller's Envoy
)

// Node holds what the pods of a node share.
type Node struct {
	Pods       []Pod
	Identities []string                     // those that have an SVID, sorted
	Telemetry  map[string]*meshv1.Telemetry // by namespace; all telemetry is off in a namespace without an entry
	Watched    []string                     // namespaces whose calls Envoy streams to the agent

	Buffers Buffers
}

// Resources returns the shared clusters, the sampling scopes and the runtime layer.
func (n Node) Resources() ([]*resource.Resource, error) {
	var b builder
	application := newCluster(&b, hcm.ApplicationCluster, clusterv3.Cluster_ORIGINAL_DST, n.Buffers.local())
	application.UpstreamConnectionOptions.TcpKeepalive = slowKeepalive().Encode()
	application.LbPolicy = clusterv3.Cluster_CLUSTER_PROVIDED
	// An application may tie a login to a connection. Each inbound connection belongs to one calling pod.
	application.ConnectionPoolPerDownstreamConnection = true
	application.CleanupInterval = durationpb.New(time.Minute)
	application.ConnectTimeout = durationpb.New(10 * time.Second) // outlasts a burst that fills the listen queue
	if slices.ContainsFunc(n.Pods, Pod.hasIPv6) {
		allowIPv6(application)
	}
	options := httpOptions(&b, hcm.LocalWindow)
	options.RetryPolicy.NumRetries = wrapperspb.UInt32(applicationTries - 1)
	options.RetryPolicy.RetryHostPredicate = nil // there is only one endpoint
	setHTTPOptions(&b, application, options)
	b.add(application.GetName(), application)

	n.addEgressClusters(&b)

	if len(n.Identities) > 0 {
		prefetch := newCluster(&b, prefetchCluster, clusterv3.Cluster_STATIC, 0)
		prefetch.TransportSocket = clientTLS{prefetch: n.Identities}.transportSocket(&b)
		b.add(prefetch.GetName(), prefetch)
	}

	traced := map[string]bool{}
	for _, p := range n.Pods {
		if p.Collector && !traced[p.Namespace] {
			traced[p.Namespace] = true
			routes, err := hcm.SamplingRoutes(p.Namespace)
			b.Check(err)
			b.addScope(routes)
		}
	}
	b.keep(n.runtime().Resource())
	return b.result()
}

// runtime returns the telemetry settings of the pods' namespaces, and the listeners' gates.
func (n Node) runtime() envoy.Runtime {
	r := envoy.Runtime{
		AccessLogs: map[string]envoy.AccessLog{}, Traces: map[string]float64{}, JoinTraces: map[string]bool{},
		PodStats: map[string]bool{}, Gates: map[string]bool{},
	}
	for _, namespace := range n.Watched {
		r.Gates[hcm.CallLog+namespace] = true
	}
	for _, p := range n.Pods {
		if p.Access != nil && p.Access.Audit != nil {
			r.Gates[hcm.AuditLog+p.Namespace] = true
		}
		p.setGates(r.Gates)
		p.setEgressGates(r.Gates)
		t := n.Telemetry[p.Namespace]
		r.AccessLogs[p.Namespace] = envoy.AccessLog{Enabled: t.GetAccessLogsEnabled(), SuccessSample: t.GetAccessLogSuccessSampleRate()}
		r.PodStats[p.Namespace] = t.GetEmitStatsPod()
		if t.GetTracingEnabled() {
			r.Traces[p.Namespace], r.JoinTraces[p.Namespace] = t.GetTraceSampleRate(), true
		}
	}
	return r
}
