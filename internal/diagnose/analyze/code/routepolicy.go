package code

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// Codes for the precedence between policies.
const (
	PolicyDropsChecks ID = "AET3304"
	PolicyReplaces    ID = "AET3305"
	PolicyOverridden  ID = "AET3306"
)

// PoliciesDiffer is the code for an HTTPRoute and a GRPCRoute with one hostname and different access checks.
const PoliciesDiffer ID = "AET3307"

// LimitNotShared is the code for a shared rate limit that may count per proxy.
const LimitNotShared ID = "AET3370"

// routePolicies returns the codes for policies on Gateways and routes.
func routePolicies() []Code {
	return []Code{
		{
			ID: "AET3301", Severity: Error, Title: "the target of a policy does not exist",
			Meaning: "The Gateway, ListenerSet, route or Service does not exist in the policy's namespace, or has no listener, rule or port with the given name. The policy still applies to its other targets.",
			Fix:     "Correct the name or sectionName in targetRefs, or move the policy to the namespace of its target.",
			From:    ofRoutePolicies(gatewayv1.PolicyReasonTargetNotFound),
		},
		{
			ID: "AET3302", Severity: Error, Title: "another policy of the same kind has the same target",
			Meaning: "Neither policy is binding, so only the older one applies to that target. If both have the same creation time, the first by name applies.",
			Fix:     "Combine the two policies, or give each a different sectionName.",
			From:    ofRoutePolicies(gatewayv1.PolicyReasonConflicted),
		},
		{
			ID: "AET3303", Severity: Error, Title: "a TrafficPolicy is invalid or cannot apply to its target",
			Meaning: "The policy has a value that Aether cannot apply, or its target does not support the policy or one of its settings. The policy is ignored, and traffic is served without it. If it has backendTLS, directResponse, redirects or rewrites, requests to its targets get 500 instead. With proxyProtocol, their connections are closed.",
			Fix:     "Correct the field named in the message.",
			From:    []Condition{{configv1.KindTrafficPolicy, "Accepted", ""}},
		},
		{
			ID: PolicyDropsChecks, Severity: Warning, Title: "an AuthPolicy turns off checks of a less specific policy",
			Meaning: "By default, the most specific policy replaces the others completely. Clients that fail the named checks can therefore reach this policy's targets.",
			Fix:     "To keep the checks, set merge: true in this policy, or binding: true in the less specific one.",
		},
		{
			ID: PolicyReplaces, Severity: Info, Title: "a policy replaces settings of a less specific policy",
			Meaning: "The named settings of the less specific policy do not apply to this policy's targets.",
			Fix:     "If that is not intended, leave those settings out and, in an AuthPolicy or TrafficPolicy, set merge: true. Or set binding: true in the less specific policy.",
		},
		{
			ID: PolicyOverridden, Severity: Warning, Title: "a binding policy overrides a setting or an exemption",
			Meaning: "No other policy can replace or lift the settings of a policy with binding: true. This policy's other settings still apply.",
			Fix:     "Remove the setting or the exemption, or ask the owner of the binding policy to change it.",
		},
		{
			ID: PoliciesDiffer, Severity: Warning, Title: "an HTTPRoute and a GRPCRoute share a hostname, but not their access checks",
			Meaning: "Both routes are served, and a request passes only the policies of the route that it matches. This route lacks an AuthPolicy or an enforcing InspectionPolicy of the other, so any requests that it takes from that route skip those checks. Paths and backends are not compared. Releases up to 0.3 reject the newer route with HostnameConflict.",
			Fix:     "Add this route to the policy's targetRefs, attach the policy to the listener, or use separate hostnames. If the difference is intended, pass --ignore AET3307.",
		},
		{
			ID: LimitNotShared, Severity: Info, Title: "a shared rate limit may count per proxy",
			Meaning: "Proxies share a limit only through the installation's Valkey or Redis. Files do not show whether there is one. The finding is a warning if a cluster has none, or if a route has too many checks and limits to call it. Redirects and direct responses always count per proxy.",
			Fix:     "Set the Helm value rateLimitStore.address, or remove shared from the limit.",
		},
	}
}

// ofRoutePolicies returns the condition Accepted of each kind, with a reason.
func ofRoutePolicies(reason gatewayv1.PolicyConditionReason) []Condition {
	return []Condition{
		{configv1.KindTrafficPolicy, "Accepted", string(reason)},
		{configv1.KindAuthPolicy, "Accepted", string(reason)},
		{configv1.KindInspectionPolicy, "Accepted", string(reason)},
	}
}
