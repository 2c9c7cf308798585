// Package gatewayfields reads the fields that only older or newer Gateway API releases have. It takes an object
// and the JSON that it was decoded from, and stores those fields in the Go types of the linked release.
//
// An unsupported field that restricts access is stored as a marker, for which the routing graph rejects its
// listener or Gateway.
package gatewayfields

import (
	"encoding/json"
	"errors"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

// Unmarshal decodes an object of any supported release.
func Unmarshal(data []byte, into object.Object) error {
	if err := utiljson.Unmarshal(data, into); err != nil && !isLargeAuthBody(err) {
		return err
	}
	switch o := into.(type) {
	case *gatewayv1.Gateway:
		return readGateway(data, &o.Spec)
	case *gatewayv1.ListenerSet:
		return readListenerSet(data, &o.Spec)
	}
	return ReadSessions(data, into)
}

// isLargeAuthBody reports whether the size in an ExternalAuth filter exceeds the 16 bits of the linked type. The
// decoder still fills the other fields, and the routing graph rejects the filter.
func isLargeAuthBody(err error) bool {
	mismatch, is := errors.AsType[*json.UnmarshalTypeError](err)
	return is && strings.HasSuffix(mismatch.Field, ".externalAuth.forwardBody.maxSize")
}

func specOf[T any](data []byte) (T, error) {
	var o struct {
		Spec T `json:"spec"`
	}
	err := utiljson.Unmarshal(data, &o)
	return o.Spec, err
}
