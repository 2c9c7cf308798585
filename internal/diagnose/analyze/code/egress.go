package code

// EgressPolicy codes that the analyzer refers to by name.
const (
	EgressWildcard  ID = "AET3240"
	EgressHostAlias ID = "AET3241"
)

// egressHostnames returns the codes for the hostnames of EgressPolicies.
func egressHostnames() []Code {
	return []Code{
		{
			ID: EgressWildcard, Severity: Warning, Title: "a wildcard of an EgressPolicy cannot match at a port",
			Meaning: "With match: Name, a wildcard matches only the SNI or the Host with which a connection starts. Envoy does not inspect this port, or its usual protocol sends neither.",
			Fix:     "Set match: Address in the rule. The pod then reaches the addresses that it has resolved under the wildcard.",
		},
		{
			ID: EgressHostAlias, Severity: Warning, Title: "hostAliases overrides a hostname of an EgressPolicy",
			Meaning: "A hostname allows only its addresses in the cluster's DNS. If the pod dials another address, match: Name sends TLS and HTTP to the server in DNS, and other connections are denied.",
			Fix:     "List the address from hostAliases in cidrs.",
		},
	}
}
