package bootstrap

import (
	bootstrapv3 "github.com/envoyproxy/go-control-plane/envoy/config/bootstrap/v3"
	internalv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/bootstrap/internal_listener/v3"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// internalBufferKiB limits the data between two listeners, which a stalled connection holds in addition.
const internalBufferKiB = 64

// configureMesh adds the settings of a node's Envoy.
func (c Config) configureMesh(m *bootstrapv3.Bootstrap) error {
	// A node has a cluster for every Service port in the mesh, and never uses most of them.
	m.ClusterManager = &bootstrapv3.ClusterManager{EnableDeferredClusterCreation: true}
	m.DeferredStatOptions = &bootstrapv3.Bootstrap_DeferredStatOptions{EnableDeferredCreationStats: true}
	// Envoy 1.40 otherwise reports each close of an internal connection as a reset, and drops the last response.
	m.LayeredRuntime.Layers[0].GetStaticLayer().Fields["envoy.reloadable_features.enable_send_rst_on_user_space_socket"] = structpb.NewBoolValue(false)

	var p wire.Packer
	listener, clusters := hcm.MirrorRelay(&p)
	m.BootstrapExtensions = append(m.BootstrapExtensions, p.Extension("envoy.bootstrap.internal_listener", &internalv3.InternalListener{
		BufferSizeKb: wrapperspb.UInt32(internalBufferKiB),
	}))
	m.StaticResources.Listeners = append(m.StaticResources.Listeners, listener)
	m.StaticResources.Clusters = append(m.StaticResources.Clusters, clusters...)
	m.StaticResources.Clusters = append(m.StaticResources.Clusters, c.authCluster(&p))
	return p.Err()
}
