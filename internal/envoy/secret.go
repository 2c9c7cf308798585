package envoy

import (
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

// Validate returns an *InvalidError if Envoy would reject the secret. The error never contains key
// material.
func (s Secret) Validate() error {
	_, _, err := s.read()
	return err
}

func (s Secret) read() (chain, key []byte, err error) {
	field := "secret " + s.Name
	if err := check.Name(s.Name); err != nil {
		return nil, nil, withOrigin(s.Origin, within(field+": name", err))
	}
	chain, key, err = check.KeyPair(s.Chain, s.Key)
	return chain, key, withOrigin(s.Origin, within(field, err))
}

// Resource validates the secret and encodes it for SDS.
func (s Secret) Resource() (*resource.Resource, error) {
	chain, key, err := s.read()
	if err != nil {
		return nil, err
	}
	return encode(s.Name, &tlsv3.Secret{
		Name: s.Name,
		Type: &tlsv3.Secret_TlsCertificate{TlsCertificate: &tlsv3.TlsCertificate{
			CertificateChain: wire.Bytes(chain),
			PrivateKey:       wire.Bytes(key),
		}},
	}, s.Origin)
}
