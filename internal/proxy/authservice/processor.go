package authservice

import (
	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	"google.golang.org/grpc/metadata"

	"aether.io/aether/internal/envoy/firewall"
)

// maxMessage limits the part of a body that arrives during authentication, which reaches the firewall in one message.
const maxMessage = 65 << 20

// connectionWindow holds no memory, because gRPC renews it as soon as data arrives.
const connectionWindow = 4 << 20

// processors lets two external processors share the socket. Without a firewall, its streams fail as invalid limits.
type processors struct {
	limits, firewall processv3.ExternalProcessorServer
}

// Process selects the processor by the stream's metadata.
func (p processors) Process(stream processv3.ExternalProcessor_ProcessServer) error {
	if p.firewall != nil && len(metadata.ValueFromIncomingContext(stream.Context(), firewall.SettingsKey)) > 0 {
		return p.firewall.Process(stream)
	}
	return p.limits.Process(stream)
}
