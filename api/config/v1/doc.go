// Package configv1 defines the config.aether.io/v1 API: MeshConfig, whose spec is a protobuf message,
// GatewayParameters and the policies. It provides the types, their JSON encoding and deep copies.
// MeshConfig validation and inheritance are implemented in internal/model/meshconfig.
//
// +groupName=config.aether.io
// +versionName=v1
package configv1
