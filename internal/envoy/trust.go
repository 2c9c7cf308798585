package envoy

import (
	"fmt"

	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

// Validate returns an *InvalidError if Envoy would reject the CA certificates.
func (t Trust) Validate() error {
	_, err := t.read()
	return err
}

func (t Trust) read() ([]byte, error) {
	field := "trust " + t.Name
	if err := check.Name(t.Name); err != nil {
		return nil, withOrigin(t.Origin, within(field+": name", err))
	}
	authorities, err := check.CABundle(t.CACerts)
	return authorities, withOrigin(t.Origin, within(field, err))
}

// CollectorCABundle returns the PEM certificates in r if r is the collector's CA bundle. The second
// result is false for any other resource.
func CollectorCABundle(r *resource.Resource) (pem []byte, ok bool, err error) {
	if r.Name != (resource.Name{TypeURL: SecretType, Name: CollectorName}) {
		return nil, false, nil
	}
	var s tlsv3.Secret
	if err := proto.Unmarshal(r.Payload, &s); err != nil {
		return nil, true, fmt.Errorf("decode %s: %w", r.Name, err)
	}
	return s.GetValidationContext().GetTrustedCa().GetInlineBytes(), true, nil
}

// Resource validates the CA certificates and encodes them as an SDS secret.
func (t Trust) Resource() (*resource.Resource, error) {
	authorities, err := t.read()
	if err != nil {
		return nil, err
	}
	return encode(t.Name, &tlsv3.Secret{
		Name: t.Name,
		Type: &tlsv3.Secret_ValidationContext{ValidationContext: &tlsv3.CertificateValidationContext{
			TrustedCa: wire.Bytes(authorities),
		}},
	}, t.Origin)
}
