package standin

import (
	"encoding/json"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// podSpec is the spec of the stand-in for a policy that selects pods.
type podSpec struct {
	PodSelector configv1.PodSelector        `json:"podSelector"`
	Rules       []configv1.AccessPolicyRule `json:"rules,omitempty"`

	CheckServiceEndpoints bool `json:"checkServiceEndpoints,omitempty"`
}

// podSpecOf keeps the selector of a JSON manifest, or selects all pods if it does not decode. An AccessPolicy
// denies all calls if it may have had a Deny rule, because other policies may allow what that rule denied.
func podSpecOf(kind object.Kind, manifest []byte) (spec podSpec) {
	var root struct {
		Spec map[string]json.RawMessage `json:"spec"`
	}
	mayDeny := json.Unmarshal(manifest, &root) != nil
	if json.Unmarshal(root.Spec["podSelector"], &spec.PodSelector) != nil {
		spec.PodSelector = configv1.PodSelector{}
	}
	for name := range root.Spec {
		mayDeny = mayDeny || name != "podSelector" && name != "allow"
	}
	if mayDeny && kind == object.AccessPolicy {
		spec.Rules = []configv1.AccessPolicyRule{{Action: configv1.AccessDeny}}
	}
	check, isSet := root.Spec["checkServiceEndpoints"]
	spec.CheckServiceEndpoints = kind == object.EgressPolicy && isSet && string(check) != "false"
	return spec
}
