package wire

// The names with which Envoy asks the process next to it for a lingering close (ADR 0100).
const (
	// LingerCluster is the bootstrap cluster of that process.
	LingerCluster = "aether-linger"
	// LingerPath is the path of the request.
	LingerPath = "/upload"
	// LingerAwaitQuery delays the response to that request until the client has stopped sending.
	LingerAwaitQuery = "await"
	// LingerClientHeader holds the address and port of the connection's client.
	LingerClientHeader = "aether-client"
)
