package wire

// The names with which Envoy asks the process next to it for a lingering close (ADR 0100).
const (
	// LingerCluster is the bootstrap cluster of that process.
	LingerCluster = "aether-linger"
	// LingerPath is the path of the request.
	LingerPath = "/upload"
	// LingerClientHeader holds the address and port of the connection's client.
	LingerClientHeader = "aether-client"
)
