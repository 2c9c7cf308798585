package auth

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// CallKey is the key of the gRPC metadata that describes a call to a pod, in [hcm.CallFormat].
const CallKey = "aether-call"

// The longest times for which the agent delays a request to a pod.
const (
	EnforcedWait = 50 * time.Second // covers an authorization service, an issuer's metadata and its keys
	AuditWait    = time.Second
)

// Pod tells the agent's auth service what to check for one pod (ADR 0093).
type Pod struct {
	Namespace string      `json:"namespace"`
	Name      string      `json:"name"`
	Identity  string      `json:"identity"`
	Netns     string      `json:"netns"` // path of the network namespace in which the service's connections start
	Rules     *mesh.Rules `json:"rules,omitempty"`
	Audit     *mesh.Rules `json:"audit,omitempty"`
}

// PodSettings is the Spec of a [mesh.SettingsCheck]. The Cluster of an [Endpoint] in it is a host and port to dial.
type PodSettings struct {
	Token    *Token    `json:"token,omitempty"`
	External *External `json:"external,omitempty"`
	GRPC     bool      `json:"grpc,omitempty"` // the protocol of External

	// TokenCAs and ExternalCAs are certificates in PEM. If they are empty, the public CAs apply.
	TokenCAs    string `json:"tokenCAs,omitempty"`
	ExternalCAs string `json:"externalCAs,omitempty"`
}

// TokenCondition is the Spec of a [mesh.TokenCheck].
type TokenCondition struct {
	With    *TokenMatch `json:"with,omitempty"`    // the request satisfies it
	Without *TokenMatch `json:"without,omitempty"` // the request does not satisfy it
}

// TokenMatch describes the requests that have a valid token with the required claims.
type TokenMatch struct {
	Required []RequiredClaim `json:"requiredClaims,omitempty"`
	Optional bool            `json:"optional,omitempty"` // a request without any token matches too
}

// Resource returns a secret that holds p. Its name has a hash of its content, so the agent always reads the same
// version of the rules as the route scope that asks.
func (p Pod) Resource() (*resource.Resource, error) {
	text, err := json.Marshal(p)
	if err != nil {
		return nil, fmt.Errorf("encode the checks of pod %s/%s: %w", p.Namespace, p.Name, err)
	}
	name := fmt.Sprintf("checks/%x", sha256.Sum256(text))
	return resource.New(name, &tlsv3.Secret{
		Name: name, Type: &tlsv3.Secret_GenericSecret{GenericSecret: &tlsv3.GenericSecret{Secret: wire.Bytes(text)}},
	})
}

// DecodePod reads the result of [Pod.Resource].
func DecodePod(r *resource.Resource) (Pod, error) { return decodeSecret[Pod](r) }

// PodFilter returns the filter that asks the agent about a request, and lets it set the mutable headers. If the agent
// does not answer, the request continues without having passed a check.
func PodFilter(check string, wait time.Duration, mutable []string) wire.Message {
	config := serviceFilter(check, wait+time.Second, mutable)
	config.FailureModeAllow = true
	config.EnableDynamicMetadataIngestion = wrapperspb.Bool(true)
	service := config.GetGrpcService()
	service.InitialMetadata = append(service.InitialMetadata, &corev3.HeaderValue{Key: CallKey, Value: hcm.CallFormat})
	return config
}

// RemoveIdentity returns the filter that removes a caller's values of identity headers, or nil if none is needed.
func RemoveIdentity(names []string) wire.Message {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == Authorization })
	if len(names) == 0 {
		return nil
	}
	return removeHeaders(names)
}
