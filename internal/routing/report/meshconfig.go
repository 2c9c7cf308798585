package report

import (
	"fmt"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/routing/condition"
)

// MeshConfig returns the status of a MeshConfig, including its namespace's effective settings. The
// controller adds the conditions about projection and rollout.
func MeshConfig(o *configv1.MeshConfig, generation int64, e meshconfig.Effective) *configv1.MeshConfigStatus {
	unknown := condition.False(configv1.MeshConfigUnknownFields, configv1.MeshConfigReasonNone, "every field is known")
	if len(o.UnknownFields) > 0 {
		unknown = condition.True(configv1.MeshConfigUnknownFields, configv1.MeshConfigReasonUnknownFields,
			"this version ignores these unknown fields: "+strings.Join(o.UnknownFields, ", "))
	}
	return &configv1.MeshConfigStatus{
		ObservedGeneration: generation,
		Conditions:         condition.WithGeneration(generation, unknown),
		Effective:          e.Status(),
	}
}

// RejectedMeshConfig returns the status of an invalid MeshConfig, and a message that names the settings in effect
// instead. o is the last known good version, or nil.
func RejectedMeshConfig(o *configv1.MeshConfig, generation int64, e meshconfig.Effective, why string) (status *configv1.MeshConfigStatus, reason string) {
	instead := "the inherited settings are in effect"
	if o != nil {
		instead = fmt.Sprintf("generation %d stays in effect", o.Generation)
	}
	return &configv1.MeshConfigStatus{ObservedGeneration: generation, Effective: e.Status()}, fmt.Sprintf("the MeshConfig is invalid, so %s: %s", instead, why)
}
