package manifest

import (
	"fmt"
	"reflect"
	"regexp"

	"k8s.io/apimachinery/pkg/util/validation/field"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// The Gateway API's Go types cover both release channels, and the embedded CRDs only the standard one and
// the experimental fields that Aether implements. So a field that the Go type has and the CRD prunes is
// experimental and unsupported.

const experimentalMessage = "is in the Gateway API's experimental channel, and Aether does not support it"

// restrictsAccess matches the experimental fields of v1.7, which the Go types lack. Ignoring them would skip
// authentication or publish a private Gateway.
var restrictsAccess = regexp.MustCompile(`^spec\.(listeners\[\d+]\.filters|addresses\[\d+]\.routability)$`)

// gatewayType returns the Go type at a path, or nil if there is none or the kind is from another API.
func (k kind) gatewayType(path []string) reflect.Type {
	if k.Resource.Group != gatewayv1.GroupName {
		return nil
	}
	return typeAt(reflect.TypeOf(k.New()), path)
}

// experimentalField returns the finding for a pruned field, or false if the field is not experimental.
func (k kind) experimentalField(path string) (Finding, bool) {
	if restrictsAccess.MatchString(path) {
		return Finding{Severity: Refused, Path: path, Message: experimentalMessage, Experimental: true}, true
	}
	at := steps(path)
	if len(at) == 0 || k.gatewayType(at) == nil {
		return Finding{}, false
	}
	return Finding{Severity: Warning, Path: path, Message: experimentalMessage, Unknown: true, Experimental: true}, true
}

// experimentalValue returns the finding for a rejected enum value, or false if the value is not
// experimental. The experimental values select a member of a union, which has the same name in Go.
func (k kind) experimentalValue(e *field.Error) (Finding, bool) {
	at := steps(e.Field)
	value, ok := e.BadValue.(string)
	if !ok || e.Type != field.ErrorTypeNotSupported || len(at) == 0 || at[len(at)-1] != "type" {
		return Finding{}, false
	}
	union := k.gatewayType(at[:len(at)-1])
	if union == nil || union.Kind() != reflect.Struct {
		return Finding{}, false
	}
	if member, ok := union.FieldByName(value); !ok || pointedAt(member.Type).Kind() != reflect.Struct {
		return Finding{}, false
	}
	return Finding{Severity: Refused, Path: e.Field, Message: fmt.Sprintf("%q %s", value, experimentalMessage), Experimental: true}, true
}
