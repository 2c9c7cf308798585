package configv1

// Firewall configures the web application firewall.
//
// +kubebuilder:object:generate=true
type Firewall struct {
	// Enforce rejects attacks with 403, and Audit only reports them. Disabled exempts the targets from an
	// inherited firewall.
	// +required
	Mode FirewallMode `json:"mode"`

	// Higher levels add rules, which find more attacks and also match more legitimate requests. Default 1.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4
	ParanoiaLevel *int32 `json:"paranoiaLevel,omitempty"`

	// Rules that do not run.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	ExcludedRules []FirewallRules `json:"excludedRules,omitempty"`

	// Size up to which a request body is inspected, in KiB. With 0, no body is inspected. Default 128.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=1024
	BodyLimitKiB *int32 `json:"bodyLimitKiB,omitempty"`

	// For a body above the limit, InspectPrefix passes the rest without inspection, and Reject responds with 413.
	// Default InspectPrefix.
	// +optional
	LargerBodies FirewallLargerBodies `json:"largerBodies,omitempty"`
}

// FirewallMode selects the firewall's reaction to an attack.
//
// +kubebuilder:validation:Enum=Enforce;Audit;Disabled
type FirewallMode string

// Values of FirewallMode.
const (
	FirewallEnforce  FirewallMode = "Enforce"
	FirewallAudit    FirewallMode = "Audit"
	FirewallDisabled FirewallMode = "Disabled"
)

// FirewallLargerBodies selects the treatment of request bodies above the firewall's limit.
//
// +kubebuilder:validation:Enum=InspectPrefix;Reject
type FirewallLargerBodies string

// Values of FirewallLargerBodies.
const (
	FirewallInspectPrefix FirewallLargerBodies = "InspectPrefix"
	FirewallReject        FirewallLargerBodies = "Reject"
)

// FirewallRules selects one rule, or a range of rules.
//
// +kubebuilder:validation:XValidation:rule="!has(self.through) || self.through >= self.id",message="through must not be less than id"
type FirewallRules struct {
	// ID of the rule, or the first ID of the range.
	// +required
	// +kubebuilder:validation:Minimum=1
	ID int32 `json:"id"`

	// Last ID of the range.
	// +optional
	// +kubebuilder:validation:Minimum=1
	Through int32 `json:"through,omitempty"`
}
