package bootstrap

import (
	"path/filepath"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/wire"
)

// LingerSocket returns the path at which aether-proxy or aether-agent takes requests for a lingering close.
func LingerSocket(adminSocket string) string {
	return filepath.Join(filepath.Dir(adminSocket), "close.sock")
}

// ShareSocket returns the path at which that process receives duplicates of Envoy's sockets. sockets.lua has the same name.
func ShareSocket(adminSocket string) string {
	return filepath.Join(filepath.Dir(adminSocket), "share.sock")
}

// lingerCluster keeps Envoy's default circuit breakers, so that a flood of early responses does not queue up.
func (c Config) lingerCluster() (*clusterv3.Cluster, error) {
	var p wire.Packer
	m, err := localServer(wire.LingerCluster, LingerSocket(c.AdminSocket))
	p.Check(err)
	m.Metadata = p.WithoutStats()
	m.TypedExtensionProtocolOptions[wire.HTTPProtocolOptions] = p.Pack(&upstreamv3.HttpProtocolOptions{
		CommonHttpProtocolOptions: &corev3.HttpProtocolOptions{IdleTimeout: durationpb.New(time.Second)},
		UpstreamProtocolOptions: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_{ExplicitHttpConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig{
			ProtocolConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_HttpProtocolOptions{HttpProtocolOptions: &corev3.Http1ProtocolOptions{}},
		}},
	})
	return m, p.Err()
}
