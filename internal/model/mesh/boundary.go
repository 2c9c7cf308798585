package mesh

// Boundary holds the settings of a pod's EgressPolicies that change which destinations are inside the cluster.
type Boundary struct {
	// AllPods includes the pods that are neither enrolled nor behind a Service.
	AllPods bool `json:"allPods,omitempty"`
	// CheckEndpoints excludes the Service ports with an outside endpoint that no allowed CIDR has.
	CheckEndpoints bool `json:"checkEndpoints,omitempty"`
}

// With returns the settings that either value has.
func (b Boundary) With(o Boundary) Boundary {
	return Boundary{AllPods: b.AllPods || o.AllPods, CheckEndpoints: b.CheckEndpoints || o.CheckEndpoints}
}
