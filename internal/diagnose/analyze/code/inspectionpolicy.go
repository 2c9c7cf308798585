package code

import "aether.io/aether/internal/model/object"

// FirewallExcludesScoring is the code for a firewall that excludes a rule which computes the score.
const FirewallExcludesScoring ID = "AET3352"

// inspectionPolicies returns the codes that only InspectionPolicies have.
func inspectionPolicies() []Code {
	return []Code{
		{
			ID: "AET3350", Severity: Error, Title: "an InspectionPolicy is invalid or cannot apply to its target",
			Meaning: "If a field is invalid, or a binding policy sets another processor, requests to the policy's targets get 500 (UNAVAILABLE for a GRPCRoute). If the target carries no HTTP requests of a Gateway, the policy does not protect it.",
			Fix:     "Correct the field named in the message.",
			From:    []Condition{{object.InspectionPolicy, "Accepted", ""}},
		},
		{
			ID: "AET3351", Severity: Error, Title: "the Service of a processor is missing or unusable",
			Meaning: "Requests to the targets of the InspectionPolicy get 500 (UNAVAILABLE for a GRPCRoute). With failOpen, they pass without the processor.",
			Fix:     "Create or correct the Service. A Service in another namespace needs a ReferenceGrant from InspectionPolicy.",
			From:    []Condition{{object.InspectionPolicy, "ResolvedRefs", ""}},
		},
		{
			ID: FirewallExcludesScoring, Severity: Warning, Title: "a firewall excludes a rule that computes the score",
			Meaning: "Most rules only add to a score, and rule 949110 rejects the request. Without it, or without the rules that set up the score, attacks pass with the result allowed.",
			Fix:     "Exclude the rules that matched, which aetherctl tap and the access log name.",
			From:    []Condition{{Kind: object.Ingress, Reason: "ExcludesScoring"}},
		},
	}
}
