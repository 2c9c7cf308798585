package auth

import (
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Secret encodes a value for SDS, which delivers it like a TLS key. Envoy redacts it in configuration dumps.
func Secret(name string, value []byte, origin ...object.Key) (*resource.Resource, error) {
	return resource.New(name, &tlsv3.Secret{
		Name: name,
		Type: &tlsv3.Secret_GenericSecret{GenericSecret: &tlsv3.GenericSecret{Secret: wire.Bytes(value)}},
	}, origin...)
}
