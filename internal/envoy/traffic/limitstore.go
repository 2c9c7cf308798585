package traffic

import (
	"encoding/json"
	"fmt"
	"time"

	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/wire"
	modelobject "aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// LimitStoreName names the secret that holds a [LimitStore]. Only a scope with shared limits has it. No
// configuration refers to it, so Envoy never receives it.
const LimitStoreName = "aether-rate-limit-store"

// MaxStoreTimeout leaves aether-proxy the time to answer before Envoy stops waiting.
const MaxStoreTimeout = counterTimeout * 9 / 10

// LimitStore is the Valkey or Redis in which aether-proxy counts shared limits (ADR 0099).
type LimitStore struct {
	Address   string        `json:"address"`
	TLS       bool          `json:"tls"`
	Timeout   time.Duration `json:"timeout"`
	KeyPrefix string        `json:"keyPrefix"`

	Username string `json:"username,omitempty"`
	Password []byte `json:"password,omitempty"`
	// These three fields hold PEM. Without CACerts, the system's CA certificates apply.
	CACerts    []byte `json:"caCerts,omitempty"`
	ClientCert []byte `json:"clientCert,omitempty"`
	ClientKey  []byte `json:"clientKey,omitempty"`

	// Problem explains why the settings are incomplete. If it is set, the proxy does not connect.
	Problem string `json:"problem,omitempty"`
}

// Resource encodes the settings as a secret.
func (s LimitStore) Resource(origin ...modelobject.Key) (*resource.Resource, error) {
	text, err := json.Marshal(s) //nolint:gosec // The result is the content of a secret.
	if err != nil {
		return nil, fmt.Errorf("encode the rate limit store: %w", err)
	}
	content := &tlsv3.Secret_GenericSecret{GenericSecret: &tlsv3.GenericSecret{Secret: wire.Bytes(text)}}
	return resource.New(LimitStoreName, &tlsv3.Secret{Name: LimitStoreName, Type: content}, origin...)
}

// DecodeLimitStore reads the result of [LimitStore.Resource].
func DecodeLimitStore(r *resource.Resource) (s LimitStore, err error) {
	var secret tlsv3.Secret
	err = proto.Unmarshal(r.Payload, &secret)
	if err == nil {
		err = json.Unmarshal(secret.GetGenericSecret().GetSecret().GetInlineBytes(), &s)
	}
	if err != nil {
		return s, fmt.Errorf("decode %s: %w", r.Name, err)
	}
	return s, nil
}
