// Package report builds object statuses from the results of translation. A condition that depends on
// proxies is left Unknown, along with the requirements that the controller must check.
package report

import (
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
)

// Status is the part of an object's status that depends only on configuration.
type Status struct {
	Key        object.Key
	Generation int64 // the newest generation, even while an older one is in effect
	// UID distinguishes the object from earlier ones with the same name. It is empty if the object was
	// deleted or the source has no UIDs.
	UID types.UID
	// Value points to a GatewayClassStatus, GatewayStatus, ListenerSetStatus, RouteStatus, [IngressStatus],
	// PolicyStatus, MeshConfigStatus or AccessPolicyStatus. It lists only this controller's parents and
	// ancestors, has no lastTransitionTime, and must not be modified. It is nil if the object was deleted
	// or is no longer managed.
	Value any
	// Rejection explains why the newest version of a MeshConfig is not in effect. The requirements then
	// refer to the fallback settings. It is empty for other kinds.
	Rejection    string
	Requirements []Requirement // resources that proxies must apply
	Causes       []Cause       // the fields that cause failed conditions
	Attachments  []Attachment  // the parents that do not fully serve a route
}

// Attachment holds the details of a route's Accepted condition for one parent.
type Attachment struct {
	Parent   int // index in the status's parents
	Rejected condition.Problem
	Isolated string // describes the hostnames that a more specific listener takes, if any
}

// Cause attributes a failed condition to one field. A condition summarizes all of its causes.
type Cause struct {
	Path     string // field path within the object
	Type     string // condition type, or [NoEffect]
	Listener string // the listener that has the condition, if any
	condition.Problem
}

// Requirement lists the resources that proxies must apply for part of an object to take effect.
type Requirement struct {
	Scope      scope.Scope
	Section    string          // listener name; <namespace>/<listenerset>/<name> for a ListenerSet's listener in a Gateway status
	Parent     int             // for routes, the index in Value.Parents
	Resources  []resource.Name // sorted
	Port       uint32          // port that must be bound, or zero
	NeedsRules bool            // agents must know the rules of a Workload record
	// NeedsExtensions means that agents must also know the fields that 0.3.0 ignores.
	NeedsExtensions bool
}
