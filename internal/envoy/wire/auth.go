package wire

// The names that connect Envoy and the auth service of aether-proxy.
const (
	// AuthCluster is the bootstrap cluster of the service. The names of other clusters contain a slash.
	AuthCluster = "aether-auth"

	// AuthRuntimeKey is 100 in an Envoy that has AuthCluster, and otherwise unset.
	AuthRuntimeKey = "aether.auth_service"

	// CallClusterHeader names the cluster to which Envoy forwards a request of the service.
	CallClusterHeader = "x-envoy-aether-cluster"
)

// The gRPC metadata with which Envoy asks aether-proxy to count a request in progress.
const (
	ActiveLimitKey = "aether-active-limit"
	// ActiveLimitFormat holds the limit, the status for excess requests, the owner of the limit and the client's address.
	ActiveLimitFormat = "%d %d %s %s"
)
