package infra

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// LastGoodKind is an internal kind that holds a Gateway's last known good parameters when there are no
// Services. Its objects are GatewayParameters named after the Gateway. Users cannot create them.
const LastGoodKind object.Kind = "KeptParameters"

// classAnnotation records the Gateway's class. The parameters no longer apply if the class changes.
const classAnnotation = "config.aether.io/gateway-class"

// LastGoodChange returns a change that records a Gateway's last known good parameters, given as the JSON from a
// [Spec]. It returns an error if the JSON is invalid.
func LastGoodChange(gw key.Name, class, parameters string) (object.Change, error) {
	o := &configv1.GatewayParameters{ObjectMeta: metav1.ObjectMeta{
		Namespace: gw.Namespace, Name: gw.Name, Annotations: map[string]string{classAnnotation: class},
	}}
	err := json.Unmarshal([]byte(parameters), &o.Spec)
	return object.Change{Key: gw.Object(LastGoodKind), Object: o, Implied: true}, err
}

// ReadLastGood returns the last known good parameters as JSON, or "" if o is nil or was recorded for
// another class.
func ReadLastGood(o *configv1.GatewayParameters, class string) string {
	if o == nil || o.Annotations[classAnnotation] != class {
		return ""
	}
	text, err := json.Marshal(o.Spec)
	if err != nil { // not expected: every field can be encoded
		return ""
	}
	return string(text)
}
