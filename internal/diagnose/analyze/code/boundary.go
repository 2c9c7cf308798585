package code

// EgressThroughService is the code for a Service that leads around an EgressPolicy.
const EgressThroughService ID = "AET3250"

// egressBoundary returns the codes for the destinations that an EgressPolicy counts as inside the cluster.
func egressBoundary() []Code {
	return []Code{{
		ID: EgressThroughService, Severity: Warning, Title: "a Service without a selector leads around an EgressPolicy",
		Meaning: "The cluster IP of every Service counts as inside the cluster. The selected pods therefore reach the Service's outside endpoints, although the policy does not allow them.",
		Fix:     "Set spec.checkServiceEndpoints, first in audit mode. If the pods need the endpoints, list them in cidrs.",
	}}
}
