package code

// AccessCheckBlocked is the code for an issuer or authorization service that a pod's EgressPolicies deny.
const AccessCheckBlocked ID = "AET3270"

func accessChecks() []Code {
	return []Code{{
		ID: AccessCheckBlocked, Severity: Warning, Title: "an EgressPolicy denies the issuer or authorization service of an AccessPolicy",
		Meaning: "The agent connects to these servers as the pod. If an enforced EgressPolicy denies that, the requests that need them get 503.",
		Fix:     "Allow the hostname in an EgressPolicy. If an issuer's metadata names another host for its keys, allow that host too.",
	}}
}
