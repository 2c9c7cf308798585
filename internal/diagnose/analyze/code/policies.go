package code

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

// Codes for unused policies, ReferenceGrants and GatewayParameters, which no status condition reports.
const (
	PolicyUnused     ID = "AET3005"
	GrantUnused      ID = "AET3101"
	ParametersUnused ID = "AET3102"
)

func policies() []Code {
	const accepted, resolved = "Accepted", "ResolvedRefs"
	policy := object.BackendTLSPolicy
	return []Code{
		{
			ID: "AET3001", Severity: Error, Title: "the target of a BackendTLSPolicy does not exist",
			Meaning: "The Service does not exist in the policy's namespace, or has no port with the given name. The policy has no effect.",
			Fix:     "Correct the name or sectionName in targetRefs.",
			From:    []Condition{{policy, accepted, string(gatewayv1.PolicyReasonTargetNotFound)}},
		},
		{
			ID: "AET3002", Severity: Error, Title: "another BackendTLSPolicy has the same target",
			Meaning: "Only the older policy applies. If both have the same creation time, the first by name applies.",
			Fix:     "Remove one policy, or give each a different sectionName.",
			From:    []Condition{{policy, accepted, string(gatewayv1.PolicyReasonConflicted)}},
		},
		{
			ID: "AET3003", Severity: Error, Title: "a BackendTLSPolicy is invalid or unsupported",
			Meaning: "The policy sets options, has more than one target, has invalid subject alternative names, or has an unknown wellKnownCACertificates value. Aether never falls back to plaintext, so requests to the target get 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Correct the field named in the message.",
			From:    []Condition{{policy, accepted, string(gatewayv1.PolicyReasonInvalid)}, {policy, accepted, ""}},
		},
		{
			ID: "AET3004", Severity: Error, Title: "the CA certificates of a BackendTLSPolicy are missing or invalid",
			Meaning: "An entry in caCertificateRefs does not resolve to a ConfigMap or Secret with certificates in ca.crt. If no reference is valid, requests to the target get 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Reference a ConfigMap in the policy's namespace whose ca.crt key contains PEM certificates.",
			From: []Condition{
				{policy, accepted, string(gatewayv1.BackendTLSPolicyReasonNoValidCACertificate)}, {policy, resolved, ""},
			},
		},
		{
			ID: PolicyUnused, Severity: Info, Title: "no Gateway routes to the target of a BackendTLSPolicy",
			Meaning: "No attached route sends requests to the target. The controller does not evaluate the policy or write its status, even if it is invalid.",
			Fix:     "No action is needed, unless you expected a route to use the target.",
		},
		{
			ID: GrantUnused, Severity: Info, Title: "a ReferenceGrant is unused",
			Meaning: "No existing reference needs this grant. It still lets other namespaces start using objects in its namespace at any time.",
			Fix:     "Remove the grant unless you plan to use it. If a reference is being denied, check the names in the grant.",
			Scope:   Complete,
		},
		{
			ID: ParametersUnused, Severity: Info, Title: "a GatewayParameters object is unused",
			Meaning: "No Gateway or GatewayClass references the object, so it has no effect.",
			Fix:     "Reference the object in a parametersRef, or remove it.",
			Scope:   Complete,
		},
	}
}
