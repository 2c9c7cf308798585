package code

// The codes for the conditions of AccessPolicy rules.
const (
	AccessStartsParsing ID = "AET3260"
	AccessExcludesAll   ID = "AET3261"
	AccessPruned        ID = "AET3262"
)

func accessRules() []Code {
	return []Code{
		{
			ID: AccessStartsParsing, Severity: Warning, Title: "a rule makes the mesh parse a port that is carried as TCP",
			Meaning: "No Service makes the pods' node parse the port as HTTP, but a rule about requests does, even in audit mode. HTTP handling rejects or changes some messages that pass as TCP, and an audit does not report them.",
			Fix:     "Use a rule for the whole port. Or test the application with HTTP handling first: give its Service port the appProtocol http, and select the mode declared.",
		},
		{
			ID: AccessExcludesAll, Severity: Warning, Title: "an exclusion leaves nothing for a rule to match",
			Meaning: "notFrom covers all callers of the rule, or notMethods or notPaths covers all requests of an entry. The rule or the entry does not allow or deny what it lists.",
			Fix:     "Narrow or remove the exclusion.",
		},
		{
			ID: AccessPruned, Severity: Warning, Title: "a stored Allow rule has lost its conditions",
			Meaning: "The last kubectl apply gave the rule conditions that Aether 0.3.0 does not know, and the stored rule has none of them. The CRD of 0.3.0 drops those fields, so the rule allows more.",
			Fix:     "Upgrade the chart aether-crds, and apply the policy again.",
		},
	}
}
