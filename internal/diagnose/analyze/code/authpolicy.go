package code

import "aether.io/aether/internal/model/object"

// AuthPolicyGap is the code for listeners that an AuthPolicy cannot protect.
const AuthPolicyGap ID = "AET3313"

// AuthPolicySkippedKeys is the code for unusable keys in a key set that also has a usable key.
const AuthPolicySkippedKeys ID = "AET3314"

// AuthPolicyPruned is the code for a check that an older CRD has dropped.
const AuthPolicyPruned ID = "AET3340"

// authPolicies returns the codes that only AuthPolicies have.
func authPolicies() []Code {
	return []Code{
		{
			ID: "AET3311", Severity: Error, Title: "an AuthPolicy is invalid or cannot apply to its target",
			Meaning: "If a field is invalid, requests to the policy's targets get 500 (UNAVAILABLE for a GRPCRoute). If the target carries no HTTP requests of a Gateway, the policy does not protect it.",
			Fix:     "Correct the field named in the message.",
			From:    []Condition{{object.AuthPolicy, "Accepted", ""}},
		},
		{
			ID: "AET3312", Severity: Error, Title: "a Secret, ConfigMap or Service of an AuthPolicy is missing or unusable",
			Meaning: "The policy cannot be enforced, so requests to its targets get 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Create or correct the object named in the message. A Service in another namespace needs a ReferenceGrant from AuthPolicy, and an https URL needs a BackendTLSPolicy.",
			From:    []Condition{{object.AuthPolicy, "ResolvedRefs", ""}},
		},
		{
			ID: AuthPolicyGap, Severity: Warning, Title: "a policy does not protect the TLS, TCP and UDP listeners of its target",
			Meaning: "An AuthPolicy or InspectionPolicy checks only HTTP and gRPC requests. Every client that reaches the Gateway can use its TLS, TCP and UDP listeners, even if the policy has clientIP.",
			Fix:     "If those listeners may be open, name each HTTP and HTTPS listener with sectionName. Otherwise move them to another Gateway, and restrict it with service.loadBalancerSourceRanges in GatewayParameters.",
		},
		{
			ID: AuthPolicySkippedKeys, Severity: Warning, Title: "a key set of an AuthPolicy has unusable keys",
			Meaning: "Proxies use only the other keys of the set. A token that is signed with a skipped key gets 401.",
			Fix:     "Correct or remove the keys named in the message. The first key has the number 0.",
		},
		{
			ID: AuthPolicyPruned, Severity: Error, Title: "a stored AuthPolicy has lost a field that restricts access",
			Meaning: "The last kubectl apply set apiKey, external.contextExtensions or the match of a claim, and the stored policy lacks that field. The CRD of 0.3.0 drops them, so the policy may allow more.",
			Fix:     "Upgrade the chart aether-crds, and apply the policy again.",
		},
	}
}
